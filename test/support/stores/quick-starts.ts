// The stores as their own quick starts and charts run them, except that they listen on loopback and report nothing outside.
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { freePorts } from "../../../tools/local/free-ports";
import { startProcess, type ManagedProcess, type ProcessOptions } from "../../../tools/local/managed-process";
import { createRunFolder } from "../../../tools/local/run-folder";
import type { StoreAccess } from "../../../tools/local/store-access";
import { canWriteObjects } from "../../../tools/local/store-probe";
import { s3Client } from "../../../tools/local/stores/clients";
import { minio } from "../../../tools/local/stores/minio";
import type { StoreRecipe } from "../../../tools/local/stores/recipe";

type Process = Omit<ProcessOptions, "folder">;

export interface QuickStart extends StoreAccess {
  readonly folder: string;
  /** Restarts the process that serves S3, with a further flag. */
  restart(flag: string): Promise<void>;
  stop(): Promise<void>;
}

/** @param edit Returns the processes to start in place of the recipe's. The last one serves S3. */
async function start(
  recipe: StoreRecipe,
  key: Pick<StoreAccess, "accessKeyId" | "secretAccessKey">,
  edit: (process: Process, access: StoreAccess, folder: string) => Process[],
): Promise<QuickStart> {
  const [folder, ports] = [await createRunFolder("store"), await freePorts(recipe.ports)];
  const access = { ...key, endpoint: `http://127.0.0.1:${ports[0] ?? 0}`, region: "us-east-1" };
  const running: { options: Process; process: ManagedProcess }[] = [];
  const run = async (options: Process) => {
    const process = await startProcess({ ...options, folder: folder.path, stopSignal: "SIGKILL" });
    running.unshift({ options, process });
  };
  const stop = async () => {
    for (const { process } of running) await process.stop();
    await folder.remove();
  };
  try {
    await recipe.start({
      ...{ folder: folder.path, ports, access, report: () => undefined },
      async start(given) {
        for (const options of edit(given, access, folder.path)) await run(options);
      },
    });
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    ...access,
    stop,
    folder: folder.path,
    async restart(flag) {
      const { options, process } = running.shift() ?? {};
      await process?.stop();
      if (options === undefined) return;
      // After a kill, SeaweedFS 4.18 can refuse to create the bucket of the first readiness check again.
      const ready = async () => (await s3Client(access).listBuckets()).$metadata.httpStatusCode === 200;
      await run({ ...options, args: [...(options.args ?? []), flag], ready });
    },
  };
}

function without({ env = {} }: Process, prefix: string) {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith(prefix)));
}

export function minioQuickStart(): Promise<QuickStart> {
  const key = { accessKeyId: "minioadmin", secretAccessKey: "minioadmin" };
  return start(minio, key, (process) => [{ ...process, env: without(process, "MINIO_ROOT_") }]);
}

/** The flags of the other tests that change how S3 and IAM behave. */
const ourFlags = /^-s3\.(iam\.|autoCreateBucket)/;

const randomKey = () => ({ accessKeyId: "admin", secretAccessKey: randomBytes(20).toString("hex") });

/** One process with an administrator's key in its environment, as in SeaweedFS's quick start. */
export function seaweedfsQuickStart(recipe: StoreRecipe): Promise<QuickStart> {
  return start(recipe, randomKey(), (process) => [
    { ...process, args: (process.args ?? []).filter((flag) => !ourFlags.test(flag)) },
  ]);
}

/** A separate `weed s3` gateway without identities, as in SeaweedFS's chart. */
export function seaweedfsChart(recipe: StoreRecipe): Promise<QuickStart> {
  return start(recipe, randomKey(), (process, access, folder) => {
    const args = process.args ?? [];
    const value = (flag: string) => args.find((each) => each.startsWith(`-${flag}=`))?.split("=")[1] ?? "";
    const common = { ...process, env: without(process, "AWS_") };
    const listening = args.flatMap((flag) => (flag.startsWith("-s3.port") ? flag.replace("-s3.", "-") : []));
    const cluster = args.filter((flag) => /^-(dir|ip|master|volume|filer)\b/.test(flag));
    return [
      {
        ...common,
        args: ["server", "-filer", "-master.peers=none", "-volume.max=1000", ...cluster],
        ready: () => Promise.resolve(true),
      },
      {
        ...common,
        name: "weed-s3",
        args: [
          ...["s3", "-ip.bind=127.0.0.1", ...listening, `-localSocket=${join(folder, "s3.sock")}`],
          `-filer=127.0.0.1:${value("filer.port")}.${value("filer.port.grpc")}`,
        ],
        ready: () => canWriteObjects(access),
      },
    ];
  });
}
