// A program that boots the hosts of a fixture's lab. It is a separate process, so that it can run in the fixture's namespaces.
//   node start-hosts.cjs PERENNIAL
import { writeClusterFile, writeSsh } from "../../src/lab/hosts-ssh.ts";
import { prepareRootFileSystem } from "../../src/lab/hosts-tree.ts";
import { startNamespacedHosts } from "../../src/lab/hosts-up.ts";
import { readLab } from "../../src/lab/lab-file.ts";
import { mountPoint } from "./namespaces.ts";

// The lab starts its components with the script in argv[1].
process.argv.splice(1, 1);
const lab = readLab(mountPoint);
for (const host of lab.hosts) prepareRootFileSystem(lab, host);
writeSsh(lab);
writeClusterFile(lab);
void startNamespacedHosts(lab, lab.network!);
