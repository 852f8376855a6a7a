import type { Reply } from "./response-case";
import type { Rpc } from "./response-bytes";
import { credentialsIn, idIn } from "./wire-decoder";

/** The outcome for a resource: succeeded, stored as failed, absent from the state, or unchanged. */
export type Outcome = "done" | "kept" | "dropped" | "stays";

/** The result required by the cosi.v1alpha1 requirement list, sections 1 and 9. */
export interface Expected {
  /** Attempts of the RPC. */
  readonly attempts: number;
  readonly ending: Outcome;
  /** The created resource's ID, if the driver returned it. */
  readonly id?: string;
}

const retried = [1, 4, 8, 10, 14];
const final = [3, 5, 6, 7, 9, 11, 12, 15, 16];
/** Status codes that leave the outcome unknown. Undefined codes do too. */
const unknown = [1, 2, 4, 13, 14];
const notFound = 5;
const alreadyExists = 6;
const internal = 13;
/** The attempt limit for status codes that are neither clearly transient nor final. */
const maximumFaults = 3;

/**
 * The required outcome for a sequence of responses whose last one is valid.
 *
 * @param sent The requested name. After ALREADY_EXISTS, a unique name is used as the ID.
 * @returns `undefined` if a response may be either accepted or rejected.
 */
export function expectedOutcome(
  rpc: Exclude<Rpc, "getInfo">,
  replies: readonly Reply[],
  sent: { readonly name: string; readonly named: boolean },
): Expected | undefined {
  let doubt = false;
  let faults = 0;
  for (const [index, reply] of replies.entries()) {
    const attempts = index + 1;
    if (reply.kind === "odd") return undefined;
    let code = internal;
    if (reply.kind === "status") code = reply.code;
    else if (reply.message.readable === "maybe") return undefined;
    else if (reply.message.readable === "yes") return { attempts, ...afterOk(rpc, reply.message.bytes) };
    doubt ||= unknown.includes(code) || code > 16;
    const repeated = !(rpc === "grant" && reply.kind === "message");
    if (!retried.includes(code) && !final.includes(code)) faults += 1;
    const goesOn = !final.includes(code) && repeated && faults < maximumFaults;
    if (!goesOn) return { attempts, ...afterCode(rpc, code, doubt, sent) };
  }
  return undefined;
}

function afterOk(rpc: Rpc, bytes: Buffer): Omit<Expected, "attempts"> {
  if (rpc === "delete" || rpc === "revoke") return { ending: "done" };
  const id = String(idIn(bytes));
  if (id === "") return { ending: "kept" };
  return rpc === "create" || isUsable(bytes) ? { ending: "done", id } : { ending: "dropped", id };
}

function afterCode(
  rpc: Rpc,
  code: number,
  doubt: boolean,
  { name, named }: { readonly name: string; readonly named: boolean },
): Omit<Expected, "attempts"> {
  if (rpc === "create" && code === alreadyExists && doubt && !named) return { ending: "done", id: name };
  if (rpc === "create" || rpc === "grant") return { ending: doubt ? "kept" : "dropped" };
  const gone = (code === notFound && (doubt || rpc === "delete")) || (code === alreadyExists && doubt);
  return { ending: gone ? "done" : "stays" };
}

/** Whether the credentials are for a single protocol and sufficient to log in. Source: GRPC-048, GRPC-125. */
function isUsable(bytes: Buffer): boolean {
  const granted = credentialsIn(bytes);
  const [protocol, ...others] = ["s3", "azure", "gcs"].filter((entry) => granted.has(entry));
  if (protocol === undefined || others.length > 0) return false;
  const given = granted.get(protocol) ?? new Map<string, string>();
  const has = (wanted: string): boolean => {
    if ((given.get(wanted) ?? "") !== "") return true;
    const last = [...given].findLast(([key]) => key.toLowerCase() === wanted.toLowerCase());
    return (last?.[1] ?? "") !== "";
  };
  if (protocol === "s3") return has("accessKeyID") && has("accessSecretKey");
  return protocol === "gcs" || has("accessToken");
}
