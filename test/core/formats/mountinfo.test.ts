import { expect, it } from "vitest";
import { findBindSource, parseMountinfo } from "../../../src/core/formats/mountinfo.ts";

const mounts = parseMountinfo(String.raw`
20 1 8:1 /@ / rw shared:1 - btrfs /dev/sda1 rw
21 20 8:2 / /my\040data rw - ext4 /dev/sda2 rw
22 20 8:2 /app /mnt/app rw - ext4 /dev/sda2 rw
23 20 8:2 /app/tls /pod/a rw - ext4 /dev/sda2 rw
24 20 8:1 /@/opt/tls.crt//deleted /pod/b rw - btrfs /dev/sda1 rw
25 20 8:1 /@home/x /pod/c rw - btrfs /dev/sda1 rw
26 20 8:2 / /pod/whole rw - ext4 /dev/sda2 rw
`);

it.each([
  ["/pod/a", "/my data/app/tls"],
  ["/pod/b", "/opt/tls.crt"],
  ["/pod/whole", "/my data"],
  ["/pod/c", null],
  ["/pod/unmounted", null],
])("resolves the bind mount %s to %s", (point, source) => {
  expect(findBindSource(mounts, point)).toBe(source);
});
