#!/bin/sh
# sudo-site.sh NODES BUNDLE LAUNCHER NODE SUDO PASSWORD
# Turns new mount, network, PID and UTS namespaces into the hardened node m1, and starts sshd for m2 and m3. See sudo-site.ts.
set -eu
[ $$ = 1 ] || { echo "not in new namespaces" >&2; exit 1; }
umask 022
mount -t tmpfs -o mode=755 site /home
site=/home/.site package=/home/ops/perennial
mkdir -p $site/upper $site/work $package/bin $package/node /home/ops/.ssh
cp -a "$1" $site/nodes
cp -r "$2" $package/bundle
mkdir $package/dist
echo 'require("../bundle/start.cjs");' >$package/dist/loader.cjs
cp "$3" $package/bin/perennial
install -m 4755 "$5" $site/sudo
mount --bind $site/sudo /usr/bin/sudo
mount -t overlay -o lowerdir=/etc,upperdir=$site/upper,workdir=$site/work etc /etc

printf '%s\n' root:x:0:0::/root:/bin/sh sshd:x:100:65534::/run/sshd:/bin/false ops:x:1500:1500::/home/ops:/bin/bash >/etc/passwd
printf '%s\n' root:x:0: tty:x:5: ops:x:1500: admins:x:1600:ops >/etc/group
printf '%s:19000:0:99999:7:::\n' 'root:*' "ops:$(openssl passwd -6 "$6")" >/etc/shadow
printf '%s\n' 'auth required pam_unix.so nodelay' 'account required pam_permit.so' 'session required pam_permit.so' |
  tee /etc/pam.d/sudo-i >/etc/pam.d/sudo
printf '%s\n' 'Defaults env_reset,use_pty,secure_path="/sbin:/bin:/usr/sbin:/usr/bin"' 'root,ops ALL=(ALL) ALL' >/etc/sudoers
echo '127.0.0.1 localhost m1' >/etc/hosts
echo 'Authorized use only.' >/etc/issue.net
# The default algorithm takes a tenth of a second of CPU time for each connection.
echo 'KexAlgorithms curve25519-sha256' >/etc/ssh/ssh_config
printf '%s\n' 'umask 077' 'echo "This session is recorded."' >/home/ops/.bashrc
ssh-keygen -qt ed25519 -N '' -f /home/ops/key
install -m 644 /home/ops/key.pub /etc/ssh/authorized_keys
chown -R 1500:1500 /home/ops
touch $package/node/node
mount --bind "$4" $package/node/node

for directory in /root /usr/local /var/lib /var/log /var/tmp; do mount -t tmpfs -o mode=755 site $directory; done
mount -t tmpfs -o mode=755,noexec site /run
mount -t tmpfs -o noexec site /tmp
mkdir -p /run/sshd /etc/kubernetes /usr/local/bin
hostname m1
ip link set lo up

for n in 3 2 1; do
  ip address add 192.0.2.1$n/32 dev lo
  mount --bind $site/nodes/m$n/etc/kubernetes /etc/kubernetes
  mount --bind $site/nodes/m$n/var/lib /var/lib
  for type in ed25519 ecdsa; do ssh-keygen -qt $type -N '' -C '' -f /etc/ssh/m$n-$type; done
  printf '%s\n' 'Port 22' 'Port 2222' "ListenAddress 192.0.2.1$n" "HostKey /etc/ssh/m$n-ed25519" "HostKey /etc/ssh/m$n-ecdsa" \
    "PidFile /run/m$n.pid" 'AuthorizedKeysFile /etc/ssh/authorized_keys' 'MaxAuthTries 4' 'MaxSessions 4' 'Banner /etc/issue.net' \
    'KbdInteractiveAuthentication no' 'Match LocalPort 22' 'PasswordAuthentication no' >/etc/ssh/m$n.conf
  unshare --mount /usr/sbin/sshd -f /etc/ssh/m$n.conf -E /var/log/sshd
  until [ -s /run/m$n.pid ]; do sleep 0.05; done
done
echo ready
# The namespaces end when the test closes this input. Meanwhile, the shell reaps orphaned processes.
cat
