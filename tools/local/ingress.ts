import { writeFile } from "node:fs/promises";
import { userInfo } from "node:os";
import { join } from "node:path";

import { provideTool } from "../toolchain/toolchain";
import { directFetch } from "./direct-fetch";
import { withFreePorts } from "./free-ports";
import { startProcess, type ManagedProcess } from "./managed-process";
import { createRunFolder } from "./run-folder";

export type IngressName = "traefik" | "nginx";

export interface IngressOptions {
  /** A certificate for 127.0.0.1, as PEM text. @default no TLS */
  readonly tls?: { readonly cert: string; readonly key: string };
  /** After this time, it closes an idle connection, and returns 504 for a silent server. @default its own defaults */
  readonly timeoutSeconds?: number | undefined;
}

/** The address of a server, or the status with which the ingress responds if it has no route, or no server for it. */
export type Target = string | 404 | 503;

/** A reverse proxy on loopback, with one port for each target. */
export interface Ingress {
  /** The address in front of a server that it was started with. */
  readonly urlOf: (server: string) => string;
  /** With TLS: a plain HTTP address that redirects to the first server's. */
  readonly redirectingUrl: string;
  /** Restarts it on the same ports. @default the servers that it was started with */
  readonly reroute: (target?: Target) => Promise<void>;
  readonly stop: () => Promise<void>;
}

interface Site extends IngressOptions {
  readonly folder: string;
  readonly routes: readonly { readonly port: number; readonly target: Target }[];
  readonly redirectPort: number;
}

/** @throws ToolUnavailableError when its program is not available on this platform. */
export async function startIngress(
  name: IngressName,
  servers: readonly string[],
  options: IngressOptions = {},
): Promise<Ingress> {
  const { path: command } = await provideTool(name);
  return withFreePorts(servers.length + 1, async ([redirectPort = 0, ...ports]) => {
    const { path: folder, remove } = await createRunFolder("ingress");
    const redirectingUrl = `http://127.0.0.1:${redirectPort}`;
    let running: ManagedProcess | undefined;
    const reroute = async (target?: Target) => {
      await running?.stop();
      const routes = servers.map((server, index) => ({ port: ports[index] ?? 0, target: target ?? server }));
      const site = { ...options, folder, routes, redirectPort };
      running = await startProcess({
        args: await (name === "traefik" ? traefik(site) : nginx(site)),
        name,
        command,
        folder,
        cwd: folder,
        env: { PATH: process.env["PATH"], HOME: folder },
        stopSignal: "SIGKILL",
        // Traefik listens before it has loaded its routes.
        ready: async () => (await directFetch(redirectingUrl)).headers.has("location"),
      });
    };
    const stop = async () => {
      await running?.stop();
      await remove();
    };
    try {
      await writeFile(join(folder, "tls.pem"), `${options.tls?.cert ?? ""}${options.tls?.key ?? ""}`);
      await reroute();
    } catch (error) {
      await stop();
      throw error;
    }
    const scheme = options.tls === undefined ? "http" : "https";
    const urlOf = (server: string) => `${scheme}://127.0.0.1:${ports[servers.indexOf(server)] ?? 0}`;
    return { urlOf, redirectingUrl, reroute, stop };
  });
}

/** Traefik reads JSON as YAML. The routes to the servers have no middleware, as in k3s. */
async function traefik({ folder, routes, redirectPort, tls, timeoutSeconds }: Site): Promise<string[]> {
  const pem = join(folder, "tls.pem");
  const timeout = timeoutSeconds === undefined ? undefined : `${timeoutSeconds}s`;
  const byPort = (entry: (route: Site["routes"][number]) => object) =>
    Object.fromEntries(routes.map((route) => [`port${route.port}`, entry(route)]));
  const routing = {
    http: {
      routers: {
        ...byPort(({ port, target }) => ({
          entryPoints: [`port${port}`],
          rule: target === 404 ? "Host(`other.localhost`)" : "PathPrefix(`/`)",
          service: `port${port}`,
          tls: tls && {},
        })),
        redirect: {
          entryPoints: ["redirect"],
          rule: "PathPrefix(`/`)",
          middlewares: ["https"],
          service: "noop@internal",
        },
      },
      services: byPort(({ target }) => ({
        loadBalancer: {
          servers: typeof target === "string" ? [{ url: target }] : [],
          serversTransport: timeout && "impatient",
        },
      })),
      middlewares: {
        https: { redirectScheme: { scheme: "https", port: `${routes[0]?.port}`, permanent: true } },
      },
      serversTransports: timeout && { impatient: { forwardingTimeouts: { responseHeaderTimeout: timeout } } },
    },
    tls: tls && { stores: { default: { defaultCertificate: { certFile: pem, keyFile: pem } } } },
  };
  const settings = {
    // These are the only requests that Traefik sends by itself.
    global: { checkNewVersion: false, sendAnonymousUsage: false },
    entryPoints: {
      ...byPort(({ port }) => ({
        address: `127.0.0.1:${port}`,
        transport: timeout && { respondingTimeouts: { idleTimeout: timeout } },
      })),
      redirect: { address: `127.0.0.1:${redirectPort}` },
    },
    providers: { file: { filename: join(folder, "routing.yaml"), watch: false } },
  };
  await writeFile(settings.providers.file.filename, JSON.stringify(routing));
  await writeFile(join(folder, "traefik.yaml"), JSON.stringify(settings));
  return [`--configFile=${join(folder, "traefik.yaml")}`];
}

/** The directives below `location` are those of the manual. */
async function nginx({ folder, routes, redirectPort, tls, timeoutSeconds }: Site): Promise<string[]> {
  const servers = routes.map(
    ({ port, target }) => `server {
      listen 127.0.0.1:${port} ${tls === undefined ? "" : "ssl"};
      location / {
        ${typeof target === "string" ? `proxy_pass ${target}` : `return ${target}`};
        proxy_set_header Host $http_host;
        client_max_body_size 0;
      }
    }`,
  );
  const config = `daemon off;
    master_process off;
    user ${userInfo().username};
    pid ${folder}/nginx.pid;
    error_log stderr;
    events {}
    http {
      access_log off;
      ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((use) => `${use}_temp_path ${folder}/${use};`).join(" ")}
      ${tls === undefined ? "" : `ssl_certificate ${folder}/tls.pem; ssl_certificate_key ${folder}/tls.pem;`}
      ${timeoutSeconds === undefined ? "" : `keepalive_timeout ${timeoutSeconds}s; proxy_read_timeout ${timeoutSeconds}s;`}
      ${servers.join("\n")}
      server {
        listen 127.0.0.1:${redirectPort};
        return 308 https://$host:${routes[0]?.port}$request_uri;
      }
    }`;
  await writeFile(join(folder, "nginx.conf"), config);
  return ["-e", "stderr", "-c", join(folder, "nginx.conf")];
}
