import { optional } from "../../drivers/common/environment";
import { s3Variables } from "../../provider/driver/s3-settings";
import type { Terminal } from "../command";
import { exportState, isInProject, readStateFile, stackArguments } from "../exported-state";
import { InputError } from "../input";
import type { InventoryArguments } from "./arguments";
import { isStoreGiven } from "./stack-driver";
import { States } from "./states";

/** Reads the given states, or else that of the project in the working directory. */
export async function readStates(options: InventoryArguments, terminal: Terminal): Promise<States> {
  const { states: files, stack, driver, claims } = options;
  const states = new States();
  for (const file of files) states.add(...(await readStateFile(file, terminal)));
  if (claims && states.hidesResources) {
    throw new InputError(
      "A state has encrypted values that identify its buckets or accounts, so --claims could report them as unclaimed. " +
        "Export it with pulumi stack export --show-secrets.",
    );
  }
  if (files.length > 0 || (stack === undefined && !isInProject(terminal.folder))) return states;
  try {
    // The kubeconfig of the stack's cluster is a secret.
    if (claims) return await exported([...stackArguments(stack), "--show-secrets"], terminal);
    const encrypted = await exported(stackArguments(stack), terminal);
    // Decrypting needs the stack's passphrase or key, which most stacks can do without.
    const decrypted = () => exported([...stackArguments(stack), "--show-secrets"], terminal);
    if (encrypted.needsSecrets) return await decrypted();
    if (!encrypted.serversNeedSecrets || options.adopt !== undefined) return encrypted;
    return await decrypted().catch((error: unknown) => {
      if (!(error instanceof InputError)) throw error;
      encrypted.warnings.push(
        `The stack's secrets are not available. ${error.message.replaceAll("\n", " ")}`,
      );
      return encrypted;
    });
  } catch (error) {
    const { environment } = terminal;
    const hasStore =
      options.postgres === true ||
      isStoreGiven(options, environment) ||
      optional(environment, s3Variables.region) !== undefined;
    if (!(error instanceof InputError) || !hasStore || (stack ?? driver ?? claims) !== undefined) throw error;
    states.warnings.push(`No state is compared with the store. ${error.message.replaceAll("\n", " ")}`);
    return states;
  }
}

async function exported(args: readonly string[], terminal: Terminal): Promise<States> {
  const states = new States();
  states.add(await exportState(args, terminal), "the stack");
  states.isFromPulumi = true;
  return states;
}
