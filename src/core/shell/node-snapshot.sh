# shellcheck shell=sh
# Writes a snapshot of the running etcd member from its database $db. Needs etcd-backup.sh; see drivers/etcd/node-snapshot.ts.

# range OFFSET LENGTH: prints part of the database. The dd of early uutils drops bytes on its way to a pipe.
range() { tail -c "+$(($1 + 1))" "$db" 2>/dev/null | head -c "$2"; }

# Prints the identity of the database, and the start of its two meta pages for every page size of Linux.
describe() {
  stat -L -c 'database %d:%i' "$db" || return 1
  printf 'meta '
  for offset in 0 4096 8192 16384 65536; do range "$offset" 128; done | base64 | tr -d '\n'
  echo
}

checksum() { if command -v cksum >/dev/null 2>&1; then cksum; else digest; fi; }

unhex() {
  rest=$1
  while [ -n "$rest" ]; do
    printf '%b' "\\0$(printf %o "0x${rest%"${rest#??}"}")"
    rest=${rest#??}
  done
}

# Prints the copy and then its SHA-256, which it also appends to the copy. The reader can thus hash in parallel.
with_trailer() {
  { trailer=$(cat "$new" >&3 & digest <"$new" && wait "$!"); } 3>&1 && [ -f "$new" ] && unhex "$trailer" | tee -a "$new"
}

# Copies $pages pages of $page bytes, and replaces the two meta pages with standard input.
save() {
  meta=$(base64)
  make_run_directory
  rm -f "$file".*new
  written=$(head -c $((pages * page)) "$db" | tee "$new" | checksum)
  describe || fail "$db cannot be read"
  sync "$new" &
  syncing=$!
  [ "$written" = "$(checksum <"$new")" ] || fail "$new differs"
  echo "$meta" | base64 -d 1<>"$new"
  [ "$meta" = "$(head -c $((2 * page)) "$new" | base64)" ] || fail "$new differs"
  whole=$(with_trailer | digest) || fail "$new cannot be read"
  wait "$syncing" && sync "$new" || fail "$new cannot be synced"
  echo "saved $whole $(stat -c %s "$new")"
}
