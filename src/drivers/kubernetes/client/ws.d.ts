// The types of the frame encoder and decoder that ws exports. @types/ws does not declare them.
declare module "ws" {
  import { type Duplex, Writable } from "node:stream";

  export class Receiver extends Writable {
    constructor(options: {
      readonly isServer: boolean;
      readonly maxPayload: number;
      readonly skipUTF8Validation: boolean;
      readonly allowSynchronousEvents: boolean;
    });
  }

  export class Sender {
    constructor(socket: Duplex);
    send(
      data: Buffer,
      options: { readonly binary: boolean; readonly fin: boolean; readonly mask: boolean },
      done?: (error?: Error | null) => void,
    ): void;
    pong(data: Buffer, mask: boolean): void;
  }
}
