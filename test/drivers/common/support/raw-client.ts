import { Client, credentials } from "@grpc/grpc-js";
import { promised } from "./calls";

/** A client that sends raw bytes to method paths, like a third-party caller. */
export class RawClient extends Client {
  constructor(socket: string) {
    super(`unix://${socket}`, credentials.createInsecure());
  }

  /** Sends a message and returns the response, both in hexadecimal. */
  call(path: string, bytes: string): Promise<string | undefined> {
    return promised((done) =>
      this.makeUnaryRequest(
        path,
        (message: string) => Buffer.from(message, "hex"),
        (reply) => reply.toString("hex"),
        bytes,
        done,
      ),
    );
  }
}
