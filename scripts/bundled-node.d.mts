export interface NodeRelease {
  readonly version: string;
  /** `YYYY-MM-DD` */
  readonly endOfLife: string;
}

export const bundledNode: NodeRelease;
export const nodeChecksums: Readonly<Record<string, string>>;
export function checkNodeSupport(
  times: { readonly sourceTime: number; readonly now: number },
  release?: NodeRelease,
): string | null;
