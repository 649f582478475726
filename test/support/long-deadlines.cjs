// The value of PERENNIAL_DEADLINES in tests: a busy machine must not make a server seem silent.
// Three deadlines stay, because labs in an outage wait for them to expire. Notices about long waits would make output depend on timing.
"use strict";

exports.longDeadlines =
  "min=10000,etcdRequest=5000,expiredProbe=500,remoteExpiredProbe=1500,waitNotice=86400000";
