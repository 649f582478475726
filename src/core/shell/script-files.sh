# shellcheck shell=sh
# File operations of the generated script: backups, staging, swapping by rename, and rollback.
# INPUTS: the plan's objects. OUTPUTS: dot files next to them, then the objects themselves.

# Checks a backup. cp sets the mode and owner last, so a copy without them is incomplete.
is_before_image() { [ -f "$1" ] && is_file "$1" "$sha" "$old_mode $ids"; }

back_up() {
  object "$1"
  is_before_image "$W/before-$1" && return 0
  drop "$W/before-$1"
  cp -a "$real" "$W/before-$1" && is_before_image "$W/before-$1"
}

# Runs rm -f, but only if one of the files exists, to save a process.
drop() {
  for dropped in "$@"; do
    if exists "$dropped"; then rm -f "$@"; return; fi
  done
}

# Copies a file to the temporary path next to the target, with the SELinux label of the target.
beside() {
  drop "$temporary"
  cp -a "$1" "$temporary" || return 1
  [ ! -e /sys/fs/selinux/enforce ] || chcon --reference="$real" "$temporary" 2>/dev/null || :
}

# Writes the new content next to the target. The mode is set first, so that a key is never readable by others.
put_beside() {
  read -r new <"$W/new-$1.sha" && beside "$real" && chmod "$new_mode" "$temporary" && cat "$W/new-$1" >"$temporary" &&
    is_file "$temporary" "$new" "$new_mode $ids"
}

stage() {
  object "$1"
  content "$1" >"$W/new-$1" && check_content "$1" "$W/new-$1" && sha "$W/new-$1" || return 1
  printf '%s\n' "$digest" >"$W/new-$1.sha" && put_beside "$1"
}

# has_certificate FILE pem INDEX|kubeconfig USER SLOT: checks that the file has the issued certificate and, in a kubeconfig, its
# key. The comparison is byte for byte; that the two match was verified when they were issued.
has_certificate() {
  case $2 in
  pem) certificate_of "$1" "$3" ;;
  *) kube_get "$1" "$3" key | cmp -s - "$W/slot-$4.key" && kube_get "$1" "$3" cert ;;
  esac | cmp -s - "$W/slot-$4.crt"
}

has_key() { key_of "$1" | cmp -s - "$W/slot-$2.key"; }

swap() {
  object "$1"
  read -r new <"$W/new-$1.sha" && sha "$real" || return 1
  [ "$digest" != "$new" ] || ! is_file "$real" "$new" "$new_mode $ids" || return 0
  [ "$digest" = "$sha" ] || { stop "$t_changed $path"; return 1; }
  fence || return 1
  [ -f "$temporary" ] && sha "$temporary" && [ "$digest" = "$new" ] || { put_beside "$1" && sync && fence; } || return 1
  mv -f "$temporary" "$real" && sha "$real" && [ "$digest" = "$new" ]
}

# prove FILE pem INDEX|kubeconfig USER SLOT: verifies the certificate by reading it back from disk.
prove() { has_certificate "$@" || stop "$t_not_in_place $1"; }

# Checks that a file can be restored, and counts a difference if something else has changed it since.
may_undo() {
  object "$1"
  sha "$real" || digest='?'
  [ "$digest" = "$sha" ] && return 0
  now=$digest
  [ -f "$W/new-$1.sha" ] && read -r new <"$W/new-$1.sha" && [ "$now" = "$new" ] && sha "$W/before-$1" && [ "$digest" = "$sha" ] && return 0
  differs "$path" sha256 "$sha" "$now"
}

# The copy is synced before the rename, or a power failure could leave the target empty.
put_back() {
  object "$1"
  drop "$temporary"
  is_file "$real" "$sha" "$old_mode $ids" && return 0
  fence && beside "$W/before-$1" && sync && fence && mv -f "$temporary" "$real" && is_file "$real" "$sha" "$old_mode $ids"
}

# Removes the working files and the temporary files next to the targets, because they may contain private keys.
sweep() {
  drop "$W"/slot-*.key "$W"/new-*[0-9] "$W/read" "$W/random"
  sweep_live
  for number in $OBJECTS; do
    object "$number"
    drop "$temporary"
  done
}
