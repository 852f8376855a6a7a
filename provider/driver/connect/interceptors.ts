import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { status, type Interceptor } from "@grpc/grpc-js";
import { errorText } from "../../util/error-text";
import { isRecord } from "../../util/values";
import { ConnectFailure } from "./connect-failure";

/** Absolute module paths, separated as in PATH. It is a variable because `destroy` runs no program. */
const variable = "PULUMI_COSI_INTERCEPTORS";

/**
 * Loads the user's interceptors, outermost first. Each module exports a grpc-js interceptor or an array of them.
 * Interceptors see raw messages, including credentials.
 *
 * @throws ConnectFailure if a module cannot be loaded.
 */
export async function loadInterceptors(): Promise<Interceptor[]> {
  const modules = (process.env[variable] ?? "").split(path.delimiter).filter((entry) => entry !== "");
  return (await Promise.all(modules.map(load))).flat();
}

async function load(module: string): Promise<Interceptor[]> {
  const fail = (reason: string): ConnectFailure =>
    new ConnectFailure("InvalidArgument", `the interceptor module ${JSON.stringify(module)} ${reason}`, {
      code: status.FAILED_PRECONDITION,
      hint: `Correct or unset ${variable}.`,
    });
  if (!path.isAbsolute(module)) throw fail("is not an absolute path");
  let exported: unknown;
  try {
    exported = defaultOf(defaultOf(await import(pathToFileURL(module).href)));
  } catch (error) {
    throw fail(`cannot be loaded: ${errorText(error)}`);
  }
  const interceptors: unknown[] = Array.isArray(exported) ? exported : [exported];
  if (!interceptors.every(isInterceptor)) {
    throw fail("must have a grpc-js interceptor as its default export");
  }
  return interceptors;
}

/** A compiled CommonJS module has its default export one level deeper. */
function defaultOf(exported: unknown): unknown {
  return isRecord(exported) && "default" in exported ? exported["default"] : exported;
}

function isInterceptor(value: unknown): value is Interceptor {
  return typeof value === "function";
}
