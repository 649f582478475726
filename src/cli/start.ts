// The module that the launcher loads. It only starts the command line.
import { run } from "./main.ts";

void run();
