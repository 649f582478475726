// How a place differs from a node, and the stored flag that records it.

/** The ways in which a renewal target, such as a hosted control plane, differs from a node. For a node, no field is set. */
export interface Capabilities {
  /** Its paths name objects of a Kubernetes API. */
  readonly storesObjects?: true;
  /** Its processes are workloads of another cluster. It has no host to run commands on, no kubelet and no peers. */
  readonly runsWorkloads?: true;
}

/** The capabilities of a control plane that runs as workloads in another cluster, such as a hosted mesh or Karmada. */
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

/** Returns the capabilities that every entry in `places` has. Returns none for an empty list. */
export function sharedCapabilities(places: readonly Capabilities[]): Capabilities {
  const have = (name: keyof Capabilities): boolean => places.length > 0 && places.every((one) => one[name]);
  return {
    ...(have("storesObjects") && { storesObjects: true }),
    ...(have("runsWorkloads") && { runsWorkloads: true }),
  };
}
