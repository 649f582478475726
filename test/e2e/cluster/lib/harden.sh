# shellcheck shell=bash
# Configures the hosts as hardening guides recommend. Operators have only the user ops. The harness still logs in as root.

OPS_PASSWORD=night-shift-7

# harden [-password]: with -password, sudo asks for OPS_PASSWORD.
harden() {
  [[ ${1:--password} = -password ]] || usage
  each "$NODES" harden_host
  [ -z "${1:-}" ] || each "$NODES" require_sudo_password
  wait_for "ops can use sudo" 20 each "$NODES" can_use_sudo
}

can_use_sudo() { on -l ops "$1" sudo -S true <<<"$OPS_PASSWORD"; }

require_sudo_password() {
  local etc=$WORK/$1/etc
  sed -i 's/^ops:\*:/ops:x:/' "$etc/passwd"
  install -m 600 /dev/stdin "$etc/shadow" <<<"ops:$(openssl passwd -6 "$OPS_PASSWORD"):20000:0:99999:7:::"
  sed -i '/^auth /s/pam_permit/pam_unix/' "$etc"/pam.d/sudo{,-i}
  sed -i 's/NOPASSWD: //' "$etc/sudoers"
}

harden_host() {
  local root=$WORK/$1
  ! is_hardened "$1" || return 0
  echo 'ops:*:1500:1500::/home/ops:/bin/bash' >>"$root/etc/passwd"
  echo ops:x:1500: >>"$root/etc/group"
  mkdir -p "$root/home/ops" "$root/etc/pam.d"
  cp -a "$root/root/.ssh" "$root/home/ops/"
  rm "$root"/root/.ssh/{id_ed25519,known_hosts}
  printf '%s\n' 'umask 077' 'export TMOUT=300' 'echo "This session is recorded."' >"$root/home/ops/.bashrc"
  chown -R 1500:1500 "$root/home/ops"

  printf '%s required pam_permit.so\n' auth account session | tee "$root/etc/pam.d/sudo-i" >"$root/etc/pam.d/sudo"
  printf '%s\n' 'Defaults env_reset,use_pty,umask=0077,secure_path="/sbin:/bin:/usr/sbin:/usr/bin"' \
    'Defaults env_keep+="https_proxy HTTPS_PROXY no_proxy"' 'root,ops ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers"
  chmod 440 "$root/etc/sudoers"

  echo 'Authorized use only.' >"$root/etc/issue.net"
  printf '%s\n' 'Match User ops' 'AllowTcpForwarding no' 'AllowStreamLocalForwarding no' 'MaxSessions 4' 'MaxAuthTries 4' \
    'Banner /etc/issue.net' >>"$root/etc/ssh/sshd_config"
  on "$1" "systemctl restart ssh && mount -t tmpfs -o noexec,nosuid,nodev tmp /tmp"
}
