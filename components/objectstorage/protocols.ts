import * as pulumi from "@pulumi/pulumi";
import type { CredentialProtocol } from "../../provider/contracts/credentials/credentials";
import { normalised, ProblemError, quoted, type Normalised } from "../kubernetes/validation";

/** The API's constant is `GCP`, although its documentation uses GCS. */
const protocols: readonly string[] = ["S3", "Azure", "GCP"];

/** OS1-017: a claim needs at least one protocol, and its spelling is corrected with a warning. */
export function claimProtocols(texts: unknown): Normalised<string[]> {
  // An untyped program can pass a single protocol or none.
  if (!Array.isArray(texts) || texts.length === 0) {
    const found = texts === undefined ? "missing" : JSON.stringify(texts);
    throw new ProblemError(`protocols is ${found}. Use a list with at least one of ${quoted(protocols)}.`);
  }
  const all = texts.map((text) => protocol("protocols", String(text)));
  return {
    value: [...new Set(all.map(({ value }) => value))],
    warnings: all.flatMap(({ warnings }) => warnings),
  };
}

/** OS1-027: an access has one of its claim's protocols, or none. */
export function accessProtocol(
  text: string | undefined,
  supported: readonly string[],
): Normalised<string | undefined> {
  if (text === undefined || text === "") return { value: undefined, warnings: [] };
  const result = protocol("protocol", text);
  if (supported.includes(result.value)) return result;
  throw new ProblemError(
    `protocol is ${JSON.stringify(text)}, but the claim has ${quoted(supported)}. Use one of these or remove protocol.`,
  );
}

/** The protocols that the credentials of an access can have. */
export function possibleProtocols(
  requested: pulumi.Output<string | undefined>,
  supported: pulumi.Output<string[]>,
): pulumi.Output<string[]> {
  return pulumi.all([requested, supported]).apply(([one, all]) => (one === undefined ? all : [one]));
}

/** Maps an API protocol to its name in the driver's credentials. */
export function credentialProtocol(apiProtocol: string | undefined): CredentialProtocol | undefined {
  switch (apiProtocol) {
    case "S3":
    case "Azure":
      return apiProtocol;
    case "GCP":
      return "GCS";
    default:
      return undefined;
  }
}

function protocol(argument: string, text: string): Normalised<string> {
  const wanted = text.toUpperCase() === "GCS" ? "GCP" : text;
  const known = protocols.find((entry) => entry.toLowerCase() === wanted.toLowerCase());
  if (known === undefined) {
    throw new ProblemError(`${argument} has ${JSON.stringify(text)}. Use one of ${quoted(protocols)}.`);
  }
  return normalised(argument, text, known);
}
