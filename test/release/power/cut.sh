#!/bin/sh
# cut.sh LABEL: saves the images of a machine as a power failure would leave them, and appends "LABEL DIRECTORY" to
# the file `cuts`. An image has only what its file system has written to the loop device, so nothing here may sync.
set -eu
cd "${0%/*}"
exec 9>>cuts
flock 9

# Names the state of the disks by their numbers of written sectors (Documentation/block/stat.rst in Linux).
read_state() {
  state=sectors
  while read -r device; do
    read -r _ _ _ _ _ _ sectors _ <"/sys/dev/block/$device/stat"
    state=$state-$sectors
  done <devices
}

read_state
until [ -d "$state" ]; do
  copy=$state
  cp -r --sparse=always images "$copy"
  read_state
  # A concurrent write can make the copy inconsistent.
  [ "$state" = "$copy" ] || rm -r "$copy"
done
echo "$1 $state" >&9
