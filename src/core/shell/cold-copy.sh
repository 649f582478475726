# shellcheck shell=sh
# Copies the data of a stopped etcd member into a run's directory, with the hash of every file.

fail() {
  rm -rf "$new"
  printf 'failed %s\n' "$1"
  exit 0
}

# grew FILE: checks that the copy differs only because etcd appended to this WAL file: it has only zeros after the first
# difference.
grew() {
  case $1 in member/wal/*) ;; *) return 1 ;; esac
  at=$(LC_ALL=C cmp "$1" "$new/$1" 2>/dev/null)
  at=${at#*differ: }
  at=${at#* }
  at=${at%%,*}
  case $at in '' | *[!0-9]*) return 1 ;; esac
  [ "$(tail -c "+$at" "$new/$1" | tr -d '\0' | head -c 1 | wc -c)" -eq 0 ]
}

copy() {
  err=$(cp "$1" "$new/$1" 2>&1) || fail "$err"
  chmod 600 "$new/$1"
  err=$(sync "$new/$1" 2>&1) || fail "$err"
  one=$(sha256sum <"$1") || fail "$1 cannot be read"
  other=$(sha256sum <"$new/$1") || fail "$new/$1 cannot be read"
  [ "$one" = "$other" ] || grew "$1" || fail 'the copy differs: etcd is still writing'
  printf 'file %s %s %s\n' "${other%% *}" "$(stat -c %s "$new/$1")" "$1"
}

umask 077
[ ! -L "$state" ] || fail "$state is a link"
err=$(cd "$data" 2>&1) || fail "$err"
cd "$data" || exit 1
lacking=''
[ -f member/snap/db ] || lacking=member/snap/db
wal=''
for file in member/wal/*.wal; do [ ! -f "$file" ] || wal=yes; done
[ -n "$wal" ] || lacking="${lacking:+$lacking, }member/wal"
[ -z "$lacking" ] || { printf 'missing %s\n' "$lacking"; exit 0; }
rm -rf "$new"
err=$(mkdir -p "$new/member/snap" "$new/member/wal" 2>&1) || fail "$err"
for file in member/snap/*.snap member/snap/db member/wal/*.wal; do
  [ ! -f "$file" ] || copy "$file"
done
err=$(sync "$new/member/snap" "$new/member/wal" "$new/member" "$new" 2>&1) || fail "$err"
rm -rf "$folder"
err=$(mv "$new" "$folder" 2>&1) || fail "$err"
err=$(sync "${folder%/*}" 2>&1) || fail "$err"
echo done
