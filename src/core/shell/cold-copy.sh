# shellcheck shell=sh
# Copies the data of a stopped etcd member into a run's directory, with the hash of every file. Needs etcd-backup.sh.

# grew FILE COPY: checks that the copy differs only because etcd appended to this WAL file: it has only zeros after the first
# difference.
grew() {
  case $1 in *.wal) ;; *) return 1 ;; esac
  at=$(LC_ALL=C cmp "$1" "$2" 2>/dev/null)
  at=${at#*differ: }
  at=${at#* }
  at=${at%%,*}
  case $at in '' | *[!0-9]*) return 1 ;; esac
  [ "$(tail -c "+$at" "$2" | tr -d '\0' | head -c 1 | wc -c)" -eq 0 ]
}

is_same() {
  if command -v cmp >/dev/null 2>&1; then cmp -s "$1" "$2" || grew "$1" "$2"
  else [ "$(digest <"$1")" = "$(digest <"$2")" ]
  fi
}

# copy DIRECTORY FILE...: copies and compares the files that exist.
copy() {
  to=$new/$1
  shift
  for file; do
    [ -f "$file" ] || continue
    err=$(cp "$file" "$to/" 2>&1 && chmod 600 "$to/${file##*/}" 2>&1) || fail "$err"
    is_same "$file" "$to/${file##*/}" || fail 'the copy differs: etcd is still writing'
  done
}

list() {
  for file in "$new/$1"/*; do
    sum=$(digest <"$file") || return 1
    printf 'file %s %s %s\n' "$sum" "$(stat -c %s "$file")" "${file#"$new/"}"
  done
}

err=$(cd "$data" 2>&1) || fail "$err"
lacking=''
[ -f "$data/member/snap/db" ] || lacking=member/snap/db
set -- "$wal"/*.wal
[ -f "$1" ] || lacking="${lacking:+$lacking, }member/wal"
[ -z "$lacking" ] || { printf 'missing %s\n' "$lacking"; exit 0; }
make_run_directory
rm -rf "$folder".*new
err=$(mkdir -p "$new/member/snap" "$new/member/wal" 2>&1) || fail "$err"
# The log is copied last, because it must not be behind the database. Hashing takes longest, so it runs in the background.
copy member/snap "$data"/member/snap/*.snap "$data/member/snap/db"
list member/snap &
first=$!
copy member/wal "$wal"/*.wal
list member/wal &
second=$!
err=$(sync "$new"/member/*/* "$new"/member/* "$new/member" "$new" 2>&1) || fail "$err"
wait "$first" && wait "$second" || fail "$new cannot be read"
publish "$folder"
