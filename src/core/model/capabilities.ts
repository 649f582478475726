// How a place differs from a node, and the stored flag that records it.

/** A node has none of these. */
export interface Capabilities {
  /** Its paths name objects of a Kubernetes API. */
  readonly storesObjects?: true;
  /** Its processes are workloads of another cluster. It has no host to run commands on, no kubelet and no peers. */
  readonly runsWorkloads?: true;
}

/** A control plane that runs in another cluster, such as a hosted mesh or Karmada. */
export const hostedControlPlane: Capabilities = { storesObjects: true, runsWorkloads: true };

/** The form of {@link Capabilities} in plans, refusals, errors and JSON output. Read it with {@link decodeCapabilities}. */
export interface StoredCapabilities {
  readonly isInApi?: true;
}

export function encodeCapabilities({ storesObjects }: Capabilities): StoredCapabilities {
  return storesObjects ? { isInApi: true } : {};
}

export function decodeCapabilities({ isInApi }: StoredCapabilities): Capabilities {
  return isInApi ? hostedControlPlane : {};
}

/** Returns the capabilities that all of these places have. */
export function sharedCapabilities(places: readonly Capabilities[]): Capabilities {
  const have = (name: keyof Capabilities): boolean => places.length > 0 && places.every((one) => one[name]);
  return {
    ...(have("storesObjects") && { storesObjects: true }),
    ...(have("runsWorkloads") && { runsWorkloads: true }),
  };
}
