import assert from "node:assert/strict";
import type { Review } from "../../../cli/review/review";
import { reviewOf } from "../cli/review";
import { printedMove, withoutConfiguration } from "../leave-data";
import { bucket, database, type Kind, type Server } from "../recovery/advice/servers";
import type { Declaration, Invocation } from "../sequences/executors/executor";
import { useSimulatedStack } from "../simulated-stack";

/** The resource that has the data. */
export interface Source {
  readonly name: string;
  readonly args?: object;
  readonly options?: object;
}

/** A way to give a workload a bucket or a database under `Retain`, in the Secret `shop`. */
export interface Consumer {
  readonly kind: Kind;
  program(source: Source): Declaration[];
  /** Arguments that replace the data. */
  readonly replacing: object;
  /** The program that uses existing data, as the messages describe it. */
  adopting(source: Source, id: string): Declaration[];
}

const namespace = "staging";
const [s3, postgres] = [{ $resource: "driver" }, { $resource: "postgres" }];
const declare = (type: string, name: string, args: object): Declaration => ({ type, name, args });

function declareSource(type: string, { name, args, options = {} }: Source, own: object): Declaration {
  return { type, id: "source", name, args: { namespace, ...own, ...args }, options };
}

function app(kind: Kind, driver: object): Consumer {
  const program = (source: Source) => [declareSource(kind.type, source, { driver, secretName: "shop" })];
  return {
    kind,
    program,
    replacing: kind.replacing,
    adopting: (source, id) => program({ ...source, args: { [kind.existingId]: id } }),
  };
}

function claim(module: "objectstorage" | "deployment"): Consumer {
  const isCosi = module === "objectstorage";
  const [Data, data, Claim] = isCosi
    ? ["Bucket", "bucket", "Claim"]
    : ["Deployment", "deployment", "Request"];
  const [driver, protocols] = isCosi ? [s3, { protocols: ["S3"] }] : [postgres, {}];
  const ofClass = { [`${data}Class`]: { $resource: "class" } };
  const program = (source: Source, ...existing: Declaration[]) => [
    declare(`${module}.${Data}Class`, "class", { driver, deletionPolicy: "Retain" }),
    declare(`${module}.${Data}AccessClass`, "keys", { driver, authenticationType: "Key" }),
    ...existing,
    declareSource(`${module}.${Data}${Claim}`, source, {
      ...protocols,
      ...(existing.length === 0 ? ofClass : { [`existing${Data}`]: { $resource: "static" } }),
    }),
    declare(`${module}.${Data}Access`, "access", {
      namespace,
      [`${data}${Claim}`]: { $resource: "source" },
      [`${data}AccessClass`]: { $resource: "keys" },
      credentialsSecretName: "shop",
      ...(isCosi && { extraKeys: ["aws-environment"] }),
    }),
  ];
  return {
    kind: isCosi ? bucket : database,
    program,
    replacing: { name: "replacement" },
    adopting: (source, id) =>
      program(
        source,
        declare(`${module}.${Data}`, "static", {
          ...ofClass,
          ...protocols,
          name: id,
          [`existing${Data}Id`]: id,
        }),
      ),
  };
}

export const consumers = {
  AppBucket: app(bucket, s3),
  AppDatabase: app(database, postgres),
  BucketClaim: claim("objectstorage"),
  DeploymentRequest: claim("deployment"),
} satisfies Record<string, Consumer>;

/** A simulated stack on MinIO and PostgreSQL that reviews the preview of each update, without `cosi:leaveData`. */
export function useReviewedStack() {
  const stack = useSimulatedStack("minio");
  let server: Server;
  before(async () => {
    server = await database.start();
  });
  // Each test has a new stack of the same name, which would find the retained databases of the earlier ones.
  beforeEach(async () => {
    for (const id of await server.ids()) await server.delete(id);
  });
  after(() => server.stop());
  const withDriver = (program: readonly Declaration[]) => [
    declare("Driver", "postgres", { ...database.driver, environment: server.variables }),
    ...program,
  ];
  async function up(program: readonly Declaration[], options: Partial<Invocation> = {}) {
    let preview = "";
    const output = await stack.up(withDriver(program), { ...options, onPreview: (json) => (preview = json) });
    const review = (...args: string[]) => reviewOf(["-", ...args], withoutConfiguration(preview));
    const findings = async () => (JSON.parse((await review("--json")).out) as Review).findings;
    return {
      output,
      review,
      /** The findings about workloads that move away from their data. */
      moves: async () => (await findings()).filter(({ leavesData }) => leavesData),
    };
  }
  /** Expects the preview to stop with `DataLeftBehind`, and returns the move that it prints. */
  const stoppedMove = async (program: readonly Declaration[]) =>
    printedMove(await stack.failingUp(withDriver(program), { previewOnly: true }));
  return {
    up,
    stoppedMove,
    /** Runs an update that stops unless its move is configured. */
    leave: async (program: readonly Declaration[]) => up(program, { leaveData: await stoppedMove(program) }),
    preview: (program: readonly Declaration[]) => up(program, { previewOnly: true }),
    failingUp: (program: readonly Declaration[], options: Partial<Invocation> = {}) =>
      stack.failingUp(withDriver(program), options),
    secret: async (name = "shop") =>
      (await stack.secrets()).get(`${namespace}/${name}`) ?? assert.fail(`There is no Secret ${name}.`),
  };
}
