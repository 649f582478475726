# shellcheck shell=sh
# Checks whether the process that holds a lock is still running.

life() {
  boot=''
  read -r boot </proc/sys/kernel/random/boot_id
  gone=''
  [ -d "/proc/$1" ] || [ ! -d /proc/1 ] || gone=yes
  out life "$(uname -n)" "$boot" "$gone" "$(cat "/proc/$1/stat" 2>/dev/null)"
  printf '.\0'
}
