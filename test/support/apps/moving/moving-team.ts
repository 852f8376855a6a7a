import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import ts from "typescript";
import type { HeldKey } from "../../../../cli/inventory/secrets/list";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import { driverEnvironment } from "../../../../tools/local/store-access";
import type { AccessKey } from "../../../../tools/local/stores/administrator";
import { withEnvironment } from "../../environment";
import { borrowCluster } from "../../kubernetes/borrowed-cluster";
import type { Declaration, Executor } from "../../sequences/executors/executor";
import { simulatedExecutor } from "../../sequences/executors/simulated";
import type { TestCluster } from "../../sequences/stores/test-cluster";
import { runInventory } from "../../stores/inventory";
import { startStoreOrSkip } from "../../stores/start-or-skip";
import { type Data, type Format, formats, helmRevision, otherSecrets } from "./formats";
import { HandMadeStore } from "./hand-made-store";

/** An application with a hand-made key. Its namespace, bucket and user have its name, and its Secret is `s3`. */
export interface Application {
  readonly name: string;
  readonly format: Format;
  readonly key: AccessKey;
}

const groups: Readonly<Record<string, string>> = {
  deployments: "apis/apps/v1",
  statefulsets: "apis/apps/v1",
  jobs: "apis/batch/v1",
  cronjobs: "apis/batch/v1",
};

/** A team with a real store and API server, which follows what `inventory` prints. Its updates run on the simulated engine. */
export class MovingTeam {
  readonly #namespaces = new Set<string>();
  #stacks = 0;

  private constructor(
    readonly store: HandMadeStore,
    readonly cluster: TestCluster,
    private readonly executor: Executor,
    private readonly folder: string,
  ) {}

  /** Starts the servers before the tests of a suite. @returns a function that returns the team. */
  static use(backend: "minio" | "garage"): () => MovingTeam {
    const stops = new AsyncDisposableStack();
    let team: MovingTeam;
    before(async function () {
      const server = stops.adopt(await startStoreOrSkip(this, backend), (one) => one.stop());
      const { cluster } = stops.adopt(await borrowCluster(), (loan) => loan.release());
      const executor = stops.adopt(await simulatedExecutor(), (one) => one.stop());
      const folder = stops.use(fs.mkdtempDisposableSync(path.join(os.tmpdir(), "moving-"))).path;
      team = new MovingTeam(new HandMadeStore(server), cluster, executor, folder);
    });
    after(() => stops.disposeAsync());
    return () => team;
  }

  get variables(): Record<string, string> {
    return { ...driverEnvironment(this.store.server), ...this.cluster.variables };
  }

  async create(namespace: string, plural: string, object: object): Promise<KubernetesObject> {
    if (!this.#namespaces.has(namespace)) {
      await this.cluster.issuer.send("POST", "/api/v1/namespaces", { metadata: { name: namespace } });
      this.#namespaces.add(namespace);
    }
    return (await this.cluster.issuer.send(
      "POST",
      this.pathOf(namespace, plural),
      object,
    )) as KubernetesObject;
  }

  pathOf(namespace: string, plural: string, name?: string): string {
    return `/${groups[plural] ?? "api/v1"}/namespaces/${namespace}/${plural}${name === undefined ? "" : `/${name}`}`;
  }

  createSecret(namespace: string, stringData: Data, metadata: object = {}): Promise<KubernetesObject> {
    return this.create(namespace, "secrets", { metadata: { name: "s3", ...metadata }, stringData });
  }

  async secret(namespace: string, name = "s3"): Promise<Data> {
    const found = await this.cluster.issuer.send("GET", this.pathOf(namespace, "secrets", name));
    return decoded(secretFormat, found as KubernetesObject);
  }

  /** Creates an application in each of the twelve formats. */
  async createApplications(): Promise<Application[]> {
    const applications: Application[] = [];
    for (const [index, [product, format]] of Object.entries<Format>(formats).entries()) {
      const name = `app${index + 1}-${product}`;
      const key = await this.store.user(name);
      const annotations = format.isOfHelm ? { "meta.helm.sh/release-name": name } : {};
      await this.createSecret(name, format.data(key, name), { annotations });
      if (format.isOfHelm) await this.create(name, "secrets", helmRevision(name, { config: { s3: key } }));
      applications.push({ name, format, key });
    }
    return applications;
  }

  /** Runs the command without a stack, and asserts that it prints no secret. */
  async inventory(...args: string[]) {
    const environment = this.variables;
    const result = await withEnvironment(this.cluster.variables, () => runInventory(args, { environment }));
    this.#assertNoSecret(result.out + result.err);
    return result;
  }

  /** The keys in the JSON of `--secrets`. */
  async keys(...args: string[]): Promise<Map<string | undefined, HeldKey>> {
    const { out, err } = await this.inventory("--secrets", "--json", ...args);
    assert.notEqual(out, "", err);
    return new Map((JSON.parse(out) as { keys: HeldKey[] }).keys.map((key) => [key.id, key]));
  }

  /** @returns What the command has printed, and the program, which is empty if it has written none. */
  async adopt(pattern = "app*", ...args: string[]): Promise<{ out: string; program: string }> {
    const folder = fs.mkdtempSync(path.join(this.folder, "apps-"));
    const { code, out, err } = await this.inventory(
      "--adopt",
      pattern,
      "--secrets",
      "--out",
      folder,
      ...args,
    );
    assert.equal(code, 0, err);
    const file = path.join(folder, "index.ts");
    const program = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
    this.#assertNoSecret(program);
    return { out, program };
  }

  /** Deploys a generated program, or other resources, as a new stack. */
  async up(program: string | readonly Declaration[]): Promise<string> {
    const options = { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2025 };
    const declarations =
      typeof program === "string"
        ? [{ type: "Script", name: "program", args: { source: ts.transpile(program, options) } }]
        : program;
    const stack = await this.executor.createStack(`stack-${++this.#stacks}`);
    const { status, output } = await stack.run({
      command: "up",
      program: declarations,
      variables: this.variables,
    });
    assert.equal(status, "succeeded", output);
    return output;
  }

  /** Runs the commands that `--secrets` prints. @returns the IDs of their keys. */
  async disableOldKeys(): Promise<string[]> {
    const { code, out, err } = await this.inventory("--secrets");
    assert.equal(code, 0, err);
    assert.match(out, /Users outside this cluster are unseen/);
    const commands = disableCommandsIn(out);
    for (const command of commands) await this.store.run(command);
    return commands.map((command) => command.split(" ").at(-1) ?? "").sort();
  }

  /** The key that an application now reads. Asserts that nothing else in its Secret has changed. */
  async keyOf(namespace: string, data: (key: AccessKey) => Data, name = "s3"): Promise<AccessKey> {
    const live = await this.secret(namespace, name);
    const marked = data({ accessKeyId: "IDMARK", secretAccessKey: "SECRETMARK" });
    const read = (mark: string) => {
      const [entry = "", text = ""] = Object.entries(marked).find(([, value]) => value.includes(mark)) ?? [];
      const parts = text.split(/(IDMARK|SECRETMARK)/);
      const pattern = parts.map((part, at) =>
        at % 2 === 0 ? RegExp.escape(part) : part === mark ? "(.+)" : ".+",
      );
      return (
        new RegExp(`^${pattern.join("")}$`).exec(live[entry] ?? "")?.[1] ??
        assert.fail(`${namespace}: ${entry}`)
      );
    };
    const key = { accessKeyId: read("IDMARK"), secretAccessKey: read("SECRETMARK") };
    assert.deepEqual(live, data(key));
    this.store.secrets.push(key.secretAccessKey);
    return key;
  }

  #assertNoSecret(text: string): void {
    const spellings = (secret: string) => [secret, encodeURIComponent(secret), btoa(secret)];
    const secrets = [
      ...this.store.secrets,
      this.store.server.admin?.token ?? [],
      Object.values(otherSecrets),
    ].flat();
    assert.deepEqual(
      secrets.flatMap(spellings).filter((secret) => text.includes(secret)),
      [],
    );
  }
}

export function disableCommandsIn(out: string): string[] {
  return out.match(/(?<=^ {2})(?:mc|garage) .*/gm) ?? [];
}

/** The reason and the next step that `--adopt --secrets` prints for a holder, such as `Secret shop/s3`. */
export function reasonFor(out: string, holder: string): string {
  return (
    new RegExp(`^Not moved: ${RegExp.escape(holder)} .*\\n +(.*)`, "m").exec(out)?.[1] ??
    assert.fail(`${holder}\n${out}`)
  );
}

/** Moves applications of the twelve formats in, and disables their old keys, by following what the commands print. */
export async function moveApplications(team: MovingTeam): Promise<void> {
  const applications = await team.createApplications();
  const { listed = [], moved = [] } = Object.groupBy(applications, ({ format }) =>
    format.listed ? "listed" : "moved",
  );
  assert.deepEqual(await team.disableOldKeys(), []);

  const { out, program } = await team.adopt();
  for (const { name, format } of listed)
    assert.match(reasonFor(out, `Secret ${name}/s3`), format.listed ?? /^$/);
  assert.doesNotMatch(program, /settings/);
  assert.doesNotMatch(await team.up(program), /warning/);
  assert.deepEqual(await team.disableOldKeys(), moved.map(({ key }) => key.accessKeyId).sort());

  for (const { name, format, key: old } of applications) {
    const key = await team.keyOf(name, (one) => format.data(one, name));
    assert.deepEqual(await team.store.rights(key, name), ["list", "write", "read", "delete"], name);
    if (format.listed) assert.deepEqual(key, old);
    else assert.deepEqual(await team.store.rights(old, name), [], name);
  }
  assert.deepEqual(await team.disableOldKeys(), []);
  const second = await team.adopt();
  assert.equal(second.program, "");
  assert.match(
    second.out,
    new RegExp(`^0 Secret\\(s\\) move, .* ${moved.length} Secret\\(s\\) have a managed key`, "m"),
  );
}
