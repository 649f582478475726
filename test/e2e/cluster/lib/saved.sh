# shellcheck shell=bash
# Saves the disks of a new cluster in HA_SAVED, so that later clusters of the same kind boot from a copy.

# Nothing writes to existing files in these directories, so the copies share them through hard links.
READ_ONLY_DIRECTORIES=('./local/bin' './*/var/lib/containerd/io.containerd.'{content.v1.content,snapshotter.v1.overlayfs/snapshots})

# saved_directory DESCRIPTION: prints nothing without HA_SAVED.
# The name changes with the harness, and with the date because the bootstrap token is valid for one day.
saved_directory() {
  [ "${HA_SAVED:-}" ] || return 0
  echo "$(readlink -m "$HA_SAVED")/$({ echo "$1 $(date +%F)" && find "$HERE" -type f ! -name '*.ts' ! -name '*.md' | sort | xargs cat; } | sha256sum | cut -c1-12)"
}

# save_hosts DIRECTORY: the hosts are frozen meanwhile, so the copy is what a power cut would leave.
save_hosts() {
  mkdir -p "${1%/*}"
  rm -rf "$1.partial"
  mkdir -m 700 "$1.partial"
  echo FROZEN >"$(freezer)"
  retry 10 grep -qx FROZEN "$(freezer)" || die "failed to freeze the hosts"
  copy_hosts "$WORK" "$1.partial"
  echo THAWED >"$(freezer)"
  mv "$1.partial" "$1"
  progress "the cluster is saved"
}

# restore_hosts DIRECTORY: boots the hosts from a copy.
restore_hosts() {
  enter_empty_work_directory
  copy_hosts "$1" "$WORK"
  # shellcheck source=/dev/null
  . <(sed 's/^declare \S*/declare -g/' "$WORK/settings")
  start_hosts
}

# copy_hosts SOURCE DESTINATION
copy_hosts() (
  set -o pipefail
  cd "$1" || exit
  tar -c --sparse --warning=no-file-ignored --anchored "${READ_ONLY_DIRECTORIES[@]/#/--exclude=}" \
    --exclude=./{pid,cgroups,ssh_config,network.ready,cache} . | tar -xp --numeric-owner -C "$2"
  # shellcheck disable=SC2068 # the names are patterns
  cp -al --parents ${READ_ONLY_DIRECTORIES[@]} "$2"
)
