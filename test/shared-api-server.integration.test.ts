// One API server for the suites that need only a namespace of their own. A test that scans or changes the whole cluster starts
// its own server. The suites run in one file, so that the server does not use CPU time while other files run.
import { afterAll } from "vitest";
import { describeWriteObjects } from "./app/write-objects-suite.ts";
import { describeClient } from "./drivers/kubernetes/client-suite.ts";
import { describeImpersonation } from "./drivers/kubernetes/impersonation-suite.ts";
import { shareApiServer } from "./support/shared-api-server.ts";

const shared = shareApiServer();
afterAll(() => shared.stop());

describeClient(shared);
describeImpersonation(shared);
describeWriteObjects(shared);
