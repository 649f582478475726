// Makes the error messages of OpenSSL readable.

/** Returns the cause in `C0...:error:0A000412:SSL routines:ssl3_read_bytes:sslv3 alert bad certificate:../deps/...`, or all of another message. */
export function shortenTlsMessage(message: string): string {
  return /error:[0-9A-F]+:[^:]*:[^:]*:([^:]+):/.exec(message)?.[1] ?? message.trim();
}
