import { parseArgs, type ParseArgsConfig } from "node:util";
import { errorText } from "../provider/util/error-text";

/** Invalid command-line arguments. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** `parseArgs`, with its errors as usage errors. @throws UsageError */
export function parseFlags<Config extends ParseArgsConfig>(
  config: Config,
): ReturnType<typeof parseArgs<Config>> {
  try {
    return parseArgs(config);
  } catch (error) {
    throw new UsageError(errorText(error));
  }
}
