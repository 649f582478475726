// Lets the command line observe what the drivers are waiting for.
export { subscribeToActivities } from "../../drivers/system/activities.ts";
export { getDeadlineMs } from "../../drivers/system/deadlines.ts";
