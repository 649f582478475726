# shellcheck shell=bash
# Hosts made of namespaces. Each has its own root directory, systemd and sshd. network.sh connects them, without an uplink.
# Everything runs in one outer PID namespace, so killing the process in $WORK/pid stops it all.
#
# The calling script defines:
#   host_number HOST         the last byte of the host's address
#   start_network_services   starts programs that run next to the bridge
# and dispatches its commands `_network` and `_host` to run_network and boot_host.

CONTROLLERS="cpu cpuacct cpuset memory devices freezer blkio pids systemd"

# The name of a node is that of its directory. With HA_HOST=names, the host name differs, and only the host name resolves.
host_name() { if [[ $HOST_KIND = names && $1 != "$JUMP" ]]; then echo "vm-$(host_number "$1").corp.example"; else echo "$1"; fi; }

# The environment is compared as well, because a process id can be reused.
is_running() { [ -f "$WORK/pid" ] && grep -qszFx "HA_DIR=$WORK" "/proc/$(cat "$WORK/pid")/environ"; }
require_running() { is_running || die "no cluster is running in $WORK; run '${SELF##*/} up' first"; }

# on HOST COMMAND...
on() { ssh -F "$WORK/ssh_config" "$@"; }

# ---- Creating and destroying

# Creates the work directory, with the files that all hosts share, and changes into it.
create_work_directory() {
  local host
  enter_empty_work_directory
  mkdir -p local/bin
  write_base_units
  ssh-keygen -qt ed25519 -N '' -f key
  ssh-keygen -qt ed25519 -N '' -f hostkey
  for host in $NODES $SPARE; do echo "$(host_name "$host"),$(ssh_address "$host") $(cut -d' ' -f1,2 hostkey.pub)"; done >known_hosts
}

# Writes only the files that depend on the directory's path or on the caller.
enter_empty_work_directory() {
  local controller
  ! is_running || die "a cluster is already running in $WORK"
  [ "$EUID" = 0 ] || die "creating namespaces requires root"
  for controller in $CONTROLLERS; do
    [ -f "/sys/fs/cgroup/$controller/tasks" ] || die "cgroup v1 is required, but /sys/fs/cgroup/$controller is not mounted"
  done
  destroy_hosts
  mkdir -m 700 "$WORK"
  cd "$WORK" || exit
  save_settings
  # The hosts' cgroups are below the caller's, so the caller's limits apply.
  for controller in $CONTROLLERS; do
    echo "/sys/fs/cgroup/$controller$(sed -n "s/^.*[:=]$controller://p" /proc/self/cgroup)/perennial-e2e-$$"
  done >cgroups
  write_ssh_config
}

# The hosts see only the units in $WORK/units, none of this machine's.
write_base_units() {
  local target
  mkdir -p units
  for target in sysinit basic sockets shutdown; do printf '[Unit]\nDescription=%s\n' "$target" >"units/$target.target"; done
  printf '%s\n' '[Unit]' AllowIsolate=yes 'Wants=systemd-journald.socket systemd-journald.service ssh.service' >units/multi-user.target
  printf '%s\n' '[Unit]' DefaultDependencies=no '[Socket]' ListenStream=/run/systemd/journal/stdout \
    ListenDatagram=/run/systemd/journal/socket PassCredentials=yes >units/systemd-journald.socket
  printf '%s\n' '[Unit]' DefaultDependencies=no '[Service]' ExecStart=/lib/systemd/systemd-journald StandardOutput=null >units/systemd-journald.service
  printf '%s\n' '[Service]' 'ExecStart=/usr/sbin/sshd -D -e' KillMode=process >units/ssh.service
}

write_ssh_config() {
  local host
  for host in $NODES $SPARE; do printf 'Host %s\n  HostName %s\n' "$host" "$(ssh_address "$host")"; done >ssh_config
  cat >>ssh_config <<TEXT
Host *
  User root
  IdentityFile $WORK/key
  IdentitiesOnly yes
  UserKnownHostsFile $WORK/known_hosts
  StrictHostKeyChecking yes
  KexAlgorithms curve25519-sha256
  ConnectTimeout 20
  LogLevel ERROR
  ProxyCommand nsenter -t \$(cat $WORK/pid) -n socat - TCP:$(ssh_target),nodelay
TEXT
}

# Prints the address and port for a ProxyCommand.
ssh_target() { by_family '' %h:%p "'[%h]:%p'"; }

# write_cluster_file NAME: writes the file for `perennial -f`. Hosts outside CONTROL are workers.
write_cluster_file() {
  local host address roles config=ssh_config
  [ ! -f ssh_config-latency ] || config=ssh_config-latency
  printf 'apiVersion: perennial/v1\nkind: Cluster\nname: %s\nssh: {config: %s}\nnodes:\n' "$1" "$config" >cluster.yaml
  for host in $NODES; do
    address=$(host_address "$host")
    if is_control_plane "$host"; then roles=; else roles='roles: [worker], '; fi
    echo "- {name: $host, address: $(by_family '' "$address" "'$address'"), ${roles}ssh: {host: $host}}" >>cluster.yaml
  done
}

is_hardened() { [ -d "$WORK/$1/home/ops" ]; }

is_control_plane() { [[ " $CONTROL " = *" $1 "* ]]; }

# create_root HOST UNIT...: creates the host's root directory and enables the units.
create_root() {
  local root=$WORK/$1 name
  mkdir -p "$root"/{usr,mnt,proc,sys,dev,run,old,home,root/.ssh,root/.kube,var/{log,tmp,lib}}
  mkdir -p "$root"/etc/{ssh,ssl/certs,systemd/system/multi-user.target.wants} "$WORK/usr/$1/lib/modules" "$WORK/usr/$1.work"
  mkdir -m 1777 "$root/tmp"
  ln -s /run "$root/var/run"
  for name in bin sbin lib lib64; do ln -s "usr/$name" "$root/$name"; done
  for name in "${@:2}"; do ln -s "/usr/lib/systemd/system/$name" "$root/etc/systemd/system/multi-user.target.wants/"; done
  touch "$root/var/log/lastlog" # sshd complains on every terminal without it

  cp -a /etc/{alternatives,ld.so.cache,os-release,protocols,services} "$root/etc/"
  cp /etc/ssl/openssl.cnf "$root/etc/ssl/"
  printf '%s\n' 'root:*:0:0::/root:/bin/bash' 'sshd:*:100:65534::/run/sshd:/bin/false' >"$root/etc/passwd"
  printf '%s\n' root:x:0: tty:x:5: >"$root/etc/group"
  printf '%s\n' '[Journal]' ReadKMsg=no Audit= RuntimeMaxUse=100M >"$root/etc/systemd/journald.conf"
  openssl rand -hex 16 >"$root/etc/machine-id"

  host_name "$1" >"$root/etc/hostname"
  if [ -f "$WORK/resolv.conf" ]; then cp "$WORK/resolv.conf" "$root/etc/"; else : >"$root/etc/resolv.conf"; fi
  echo 127.0.0.1 localhost >"$root/etc/hosts"
  [[ $(families) != *6 ]] || echo ::1 localhost >>"$root/etc/hosts"
  for name in $NODES $SPARE $JUMP; do echo "$(ssh_address "$name") $(host_name "$name")"; done >>"$root/etc/hosts"

  printf '%s\n' 'HostKey /etc/ssh/hostkey' 'PasswordAuthentication no' 'Subsystem sftp internal-sftp' >"$root/etc/ssh/sshd_config"
  # Every scenario with several nodes uses both routes to a listener: a forward and a relay.
  [ "$1" != m2 ] || echo 'DisableForwarding yes' >>"$root/etc/ssh/sshd_config"
  cp "$WORK/hostkey" "$root/etc/ssh/"
  cp "$WORK/key.pub" "$root/root/.ssh/authorized_keys"
  cp "$WORK/key" "$root/root/.ssh/id_ed25519"
  cp "$WORK/known_hosts" "$root/root/.ssh/"
}

start_hosts() {
  local group
  while read -r group; do create_cgroup "$group"; done <cgroups
  # Each host gets the CPU weight of one process of this machine.
  echo $((1024 * $(wc -w <<<"$NODES"))) >"$(head -1 cgroups)/cpu.shares"
  HA_DIR=$WORK setsid unshare -n -m -p -f --kill-child "$SELF" _network >network.log 2>&1 </dev/null &
  echo $! >pid
  wait_for "the network is up" 20 test -f network.ready
}

destroy_hosts() {
  [ -f "$WORK/settings" ] || return 0 # never remove a directory that `up` did not create
  ! is_running || kill -KILL "$(cat "$WORK/pid")"
  if [ -f "$WORK/cgroups" ]; then
    [ ! -f "$(freezer)" ] || echo THAWED >"$(freezer)" # frozen processes cannot exit
    retry 30 remove_cgroups '' 2>/dev/null || echo "warning: failed to remove the cgroup $(tail -1 "$WORK/cgroups")" >&2
  fi
  rm -rf --one-file-system "$WORK"
}

# Prints the path of the file that freezes and thaws all hosts.
freezer() { echo "$(grep /freezer "$WORK/cgroups")/freezer.state"; }

# Prints the process id of the host's systemd.
host_pid() { head -1 "$(tail -1 "$WORK/cgroups")/$1/init.scope/cgroup.procs"; }

# Kills the host's systemd, and with it all its processes. run_network boots the host again.
cut_power() { kill -KILL "$(host_pid "$1")"; }

create_cgroup() {
  local file
  mkdir -p "$1"
  for file in cpuset.cpus cpuset.mems; do [ ! -f "$1/$file" ] || cat "$1/../$file" >"$1/$file"; done
}

# remove_cgroups HOST; an empty HOST means all.
remove_cgroups() {
  local group
  while read -r group; do
    [ ! -d "$group/$1" ] || find "$group/$1" -depth -type d -delete || return 1
  done <"$WORK/cgroups"
}

# ---- Inside the namespaces

# PID 1 of the outer namespace: creates the bridge and keeps the hosts running.
run_network() {
  local host
  mount --make-rprivate /
  mount -t proc proc /proc
  mount -t tmpfs tmpfs /run
  create_bridges
  start_network_services
  for host in $NODES $SPARE $JUMP; do
    while :; do
      run_host "$host" || true
      sleep 1
    done >"$WORK/$host.log" 2>&1 &
  done
  touch "$WORK/network.ready"
  wait
}

# Runs a host from power on to power off.
run_host() {
  local host=$1 group
  connect_host "$host"
  (
    while read -r group; do
      create_cgroup "$group/$host"
      echo 0 >"$group/$host/cgroup.procs" || exit
    done <"$WORK/cgroups"
    exec ip netns exec "$host" unshare -m -p -u -i -C -f --kill-child "$SELF" _host "$host"
  )
  disconnect_host "$host"
  remove_cgroups "$host"
}

# Becomes the host's systemd, which sees no device, unit or writable kernel setting of this machine.
boot_host() {
  hostname "$(host_name "$1")"
  mount --make-rprivate /
  mount --bind "$WORK/$1" "$WORK/$1"
  cd "$WORK/$1" || exit
  mount -t overlay -o "lowerdir=/usr,upperdir=$WORK/usr/$1,workdir=$WORK/usr/$1.work" usr usr
  mount --bind "$WORK/local" usr/local
  [ -z "$SHARE" ] || mount -o bind,ro "$SHARE" mnt
  mount --bind "$WORK/units" usr/lib/systemd/system
  mount -t tmpfs none usr/lib/systemd/system-generators
  mount -t tmpfs -o mode=755 run run
  mkdir run/sshd
  ! is_hardened "$1" || mount -t tmpfs -o noexec,nosuid,nodev tmp tmp
  mount_dev
  mount_proc
  mount_sys
  pivot_root . old
  cd /
  umount -l /old
  mount --make-rshared /
  exec env -i container=e2e /lib/systemd/systemd --unit=multi-user.target
}

mount_dev() {
  local device name major minor
  mount -t tmpfs -o mode=755 dev dev
  mkdir dev/pts dev/shm
  for device in null:1:3 zero:1:5 full:1:7 random:1:8 urandom:1:9 tty:5:0 kmsg:1:3; do
    IFS=: read -r name major minor <<<"$device"
    mknod -m 666 "dev/$name" c "$major" "$minor"
  done
  mount -t devpts -o newinstance,ptmxmode=666 pts dev/pts
  ln -s pts/ptmx dev/ptmx
}

# /proc/sys is read-only, except for the network settings, which belong to the namespace.
mount_proc() {
  local setting
  mount -t proc proc proc
  echo 1 >proc/sys/net/ipv4/ip_forward
  mount --bind proc/sys/net proc/sys/net
  mount --rbind proc/sys proc/sys
  mount -o remount,bind,ro proc/sys
  # The kubelet insists on writing these, so it gets copies.
  for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
    cat "proc/sys/$setting" >"run/sysctl.${setting##*/}"
    mount --bind "run/sysctl.${setting##*/}" "proc/sys/$setting"
  done
  cat proc/sys/kernel/random/uuid >run/boot_id
  mount --bind run/boot_id proc/sys/kernel/random/boot_id
}

mount_sys() {
  local controller
  mount -t sysfs sys sys
  mount -o remount,bind,ro sys
  mount -t tmpfs cgroup sys/fs/cgroup
  for controller in $CONTROLLERS; do
    mkdir "sys/fs/cgroup/$controller"
    mount -t cgroup -o "${controller/systemd/none,name=systemd}" cgroup "sys/fs/cgroup/$controller"
  done
  mount -o remount,ro sys/fs/cgroup
}
