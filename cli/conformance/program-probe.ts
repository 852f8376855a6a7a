import { spawn } from "node:child_process";
import { once } from "node:events";
import { errorText } from "../../provider/util/error-text";
import type { AccessResult, CredentialProbe } from "./credential-probe";
import { InconclusiveError } from "./inconclusive";
import type { CreatedBucket, Granted } from "./ledger";
import type { TestedContract } from "./tested-contract";

const results: ReadonlyMap<number | null, AccessResult> = new Map([
  [0, "allowed"],
  [1, "refused"],
]);

/** Leaves the program time to start even with a short --timeout. */
const minTimeoutMs = 30_000;

/**
 * Tests credentials with the `--try-credentials` program. It reads JSON from stdin and exits with 0 if they work or 1
 * if they are rejected. Its output is discarded, because it may contain secrets.
 */
export class ProgramProbe implements CredentialProbe {
  readonly what: string;
  readonly by: string;

  constructor(
    private readonly program: string,
    private readonly contract: TestedContract,
    private readonly granted: Granted,
    private readonly bucket: CreatedBucket,
    private readonly timeoutMs: number,
    private readonly interrupt: AbortSignal,
  ) {
    this.what = `${program} with the credentials of account ${granted.accountId}`;
    this.by = `the ${contract.backend}, according to the program`;
  }

  async attempt(): Promise<AccessResult> {
    const child = spawn(this.program, [], {
      stdio: ["pipe", "ignore", "ignore"],
      timeout: Math.max(this.timeoutMs, minTimeoutMs),
      killSignal: "SIGKILL",
      signal: this.interrupt,
    });
    // The program may exit without reading all input.
    child.stdin.on("error", () => undefined);
    child.stdin.end(this.#document());
    let end: unknown[];
    try {
      end = await once(child, "close");
    } catch (error) {
      if (this.interrupt.aborted) throw new InconclusiveError("the run was interrupted");
      throw new InconclusiveError(`${this.program} could not be started: ${errorText(error)}`);
    }
    const [code, signal] = end;
    const answer = typeof code === "number" ? results.get(code) : undefined;
    if (answer !== undefined) return answer;
    const how = typeof code === "number" ? `exit status ${code}` : `signal ${String(signal)}`;
    throw new InconclusiveError(`${this.program} failed for account ${this.granted.accountId} with ${how}`);
  }

  #document(): string {
    const { accountId, reply } = this.granted;
    const { bucketId, name } = this.bucket;
    const credentials = Object.fromEntries(
      [...reply.credentials].map(([entry, { secrets }]) => [entry, Object.fromEntries(secrets)]),
    );
    return JSON.stringify({ contract: this.contract.name, id: bucketId, name, accountId, credentials });
  }
}
