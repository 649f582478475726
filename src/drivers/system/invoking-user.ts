// Identifies the user who became root with sudo.

export interface InvokingUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
}

/** Returns null unless this process is root, and another user has started it or its shell with sudo. */
export function findInvokingUser(): InvokingUser | null {
  const { SUDO_USER: name, SUDO_UID: uid = "", SUDO_GID: gid = "" } = process.env;
  if (process.getuid?.() !== 0 || !name || !/^[1-9]\d*$/.test(uid) || !/^\d+$/.test(gid)) return null;
  return { name, uid: Number(uid), gid: Number(gid) };
}
