// Installs the dependencies and every program that a test needs. It changes the system, and needs root and micromamba.
import { installPrograms } from "../scripts/install-programs.mjs";
import { ensureDependencies } from "../scripts/setup.mjs";

ensureDependencies();
installPrograms({ isCi: true });
