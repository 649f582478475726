// A firewall's REJECT rule looks like a closed port.
import { afterAll, expect, it } from "vitest";
import type { Place } from "../../src/app/target/place.ts";
import { bad } from "../../src/core/model/observation.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { closeServers } from "../support/tls-server.ts";
import type { ClusterState } from "./cluster.ts";
import { openNodes, renew } from "./operations.ts";

afterAll(closeServers);

function rejectEtcdClients(place: Place): Place {
  const refused = bad(foreignText("ECONNREFUSED"));
  return {
    ...place,
    async live(...args) {
      const ports = (await place.live(...args))!;
      const { probes, etcd } = ports;
      return {
        ...ports,
        probes: { ...probes, served: async (one) => (one.port === 2379 ? refused : probes.served(one)) },
        etcd: { ...etcd, readStatus: async () => ({ unreachable: refused }) },
      };
    },
  };
}

async function planBehindFirewall(state: ClusterState) {
  const target = await openNodes(state);
  const places = target.places.map((place) => (place.nodeName === "m1" ? place : rejectEtcdClients(place)));
  return renew({ all: true })({ ...target, places });
}

it("refuses to plan if two running members reject connections while the third has a quorum", async () => {
  await expect(planBehindFirewall({})).rejects.toMatchObject({
    params: { refusals: ["m2", "m3"].map((node) => ({ code: "not-observed", slots: [`${node}/etcd`] })) },
  });
});

it("plans a recovery if their certificates have also expired", async () => {
  expect(await planBehindFirewall({ ageDays: 400 })).toContain("outage order");
});
