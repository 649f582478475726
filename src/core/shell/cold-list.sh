# shellcheck shell=sh
# Lists the names, sizes and hashes of the files that cold-copy.sh copied.

cd "$folder" || exit 1
for file in member/snap/*.snap member/snap/db member/wal/*.wal; do
  [ -f "$file" ] || continue
  sum=$(sha256sum <"$file") || exit 1
  printf 'file %s %s %s
' "${sum%% *}" "$(stat -c %s "$file")" "$file"
done
