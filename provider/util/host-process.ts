import { subscribe } from "node:diagnostics_channel";
import * as http2 from "node:http2";

let pluginEngineAddress: string | undefined;

/** Sets the engine address when this process runs as a plugin. */
export function serveEngine(address: string): void {
  pluginEngineAddress = address;
}

/** True in the plugin, which serves programs in YAML, Python and Go. */
export function runsAsPlugin(): boolean {
  return pluginEngineAddress !== undefined;
}

/** The engine's address is the last argument: Pulumi puts `-v=3` and `--tracing <endpoint>` before it. */
export function engineArgument(args: readonly string[] = process.argv.slice(2)): string | undefined {
  const last = args.at(-1) ?? "";
  return /^[^-].*:\d+$/.test(last) && args.at(-2) !== "--tracing" ? last : undefined;
}

/**
 * The engine's gRPC address, or `undefined` if this process is neither a plugin nor Pulumi's dynamic provider
 * host.
 */
export function engineAddress(): string | undefined {
  return pluginEngineAddress ?? hostEngineAddress();
}

/** The engine's gRPC address if this process is Pulumi's dynamic provider host. */
export function hostEngineAddress(): string | undefined {
  const [, script] = process.argv;
  return script !== undefined && /[\\/]cmd[\\/]dynamic-provider/.test(script) ? engineArgument() : undefined;
}

/**
 * Calls back when the engine exits. It sends no signal, and the parent process is a shell that outlives it, so
 * this watches a connection.
 */
export function watchEngine(address: string, onExit: () => void): void {
  const session = http2.connect(`http://${address}`);
  session.on("error", () => undefined);
  session.once("close", onExit);
  session.unref();
}

/**
 * Calls back when the engine cancels the run of a dynamic provider host, as it does on Ctrl-C. The host receives no
 * signal and answers the Cancel RPC without telling its providers, so this observes its HTTP/2 requests.
 */
export function onHostCancel(callback: () => void): void {
  if (engineAddress() === undefined) return;
  subscribe("http2.server.stream.start", (message) => {
    const { headers } = message as { readonly headers: http2.IncomingHttpHeaders };
    if (headers[":path"] === "/pulumirpc.ResourceProvider/Cancel") callback();
  });
}

let watching = false;

/** Exits when the engine does. Pulumi leaves provider processes running after the CLI is killed. */
export function exitWithEngine(): void {
  const address = engineAddress();
  if (address === undefined || watching) return;
  watching = true;
  watchEngine(address, () => process.exit(0));
}
