// Gives the command line access to the invoking user, and to the files that are written for that user.
export { createOperatorDirectory, createOperatorFile } from "../../drivers/files/operator-files.ts";
export { findInvokingUser } from "../../drivers/system/invoking-user.ts";
