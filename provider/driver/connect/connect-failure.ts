import { status } from "@grpc/grpc-js";

export class ConnectFailure extends Error {
  readonly code: number;
  /** Overrides the default advice for the code. */
  readonly next: string | undefined;

  constructor(message: string, { code = status.UNAVAILABLE, next }: { code?: number; next?: string } = {}) {
    super(message);
    this.code = code;
    this.next = next;
  }
}
