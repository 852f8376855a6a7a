import * as fs from "node:fs";
import * as path from "node:path";
import { secretKey, s3Secrets } from "../cosi-v1alpha1";
import { ProcessWatch } from "../programs/process-watch";
import { SecretScanner, shortestSecret } from "./secret-scanner";
import { secretsOfState } from "./state-secrets";
import { textsOfCluster } from "./watched-clusters";

/** A Pulumi CLI command. */
export interface WatchedCommand {
  readonly args: readonly string[];
  /** The complete environment. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Where the commands of a stack run. */
export interface WatchedEnvironment {
  /** The HOME of every process in the run. */
  readonly home: string;
  readonly temporary: string;
  /** Folder of the state backend. */
  readonly backend: string;
  readonly passphrase: string;
}

interface KnownSecret {
  /** The label to use in findings. */
  readonly name: string;
  readonly secret: string;
  readonly scanner: SecretScanner;
}

/** Keys of encrypted values that are only names or addresses. */
const openKeys =
  /(?:endpoint|endpoint_url|region|^bucket|bucket_?name|^bucket_name_\w+|^bucket_prefix|account_?id|user_?name|pguser|host|port|database|^database_role|sslmode|protocol|expiry|expiryts|role_?arn|roleid|audience|token_file|endpoint_url_sts)$/i;
/** An account ID of the S3 driver. It is public, although MinIO also uses it as the access key ID. */
const accountId = /^cosi-[\w.-]+-[0-9a-f]{20}$/;
const openTexts = /^(?:https?:\/\/[^@]*|unix:\/\/.*|dns:\/\/.*|\/.*|[\d-]+T[\d:.]+Z|\d+)$/s;
/** The flag that prints secrets intentionally. */
const asked = "--show-secrets";

/**
 * Detects secrets leaked by a stack's commands. Searches their output, the state with its history and
 * backups, process arguments and environments, temporary files, and cluster objects other than Secret data.
 * It learns the passphrase, encrypted state values and Secret data itself, so tests need not list them.
 */
export class SecretWatch {
  readonly #secrets: KnownSecret[] = [];
  /** For each text, how many of the secrets it was searched for, and the findings. */
  readonly #searched = new Map<string, { text: string; count: number; found: readonly string[] }>();
  /** Secrets that a driver gets in its environment. */
  readonly #ofDrivers = new Set<string>();
  /** What commands have printed so far, by command. */
  readonly #printed: Record<string, () => string> = {};
  readonly #backend = new Map<string, string>();
  #objects: Readonly<Record<string, string>> = {};
  readonly #processes: ProcessWatch;
  /** The environment values passed to the commands. */
  readonly #given = new Set<string>();
  #commands = 0;

  constructor(private readonly place: WatchedEnvironment) {
    this.#processes = new ProcessWatch(`HOME=${place.home}`, place.temporary);
    this.registerSecret("the passphrase", place.passphrase);
    this.registerSecret("the fake driver's secret key", secretKey);
    this.registerSecret("the fake driver's access key", s3Secrets()["accessKeyID"] ?? "");
  }

  /** Registers a secret that is in neither the state nor a Secret. */
  registerSecret(name: string, secret: string): void {
    if (secret.length < shortestSecret || this.#secrets.some((known) => known.secret === secret)) return;
    this.#secrets.push({ name, secret, scanner: new SecretScanner({ [name]: secret }) });
  }

  /** Includes a command's output in later searches, even if the command never finishes. */
  watchOutput(args: WatchedCommand["args"], printed: () => string): void {
    this.#commands += 1;
    if (args.includes(asked)) return;
    this.#printed[`output ${this.#commands} (${args.join(" ")})`] = printed;
  }

  /**
   * Runs a command, then searches everything collected so far.
   *
   * @throws Error that lists each leak and its location.
   */
  async during<Result extends { readonly text: string }>(
    command: WatchedCommand,
    run: () => Promise<Result>,
  ): Promise<Result> {
    for (const [name, value] of Object.entries(command.env)) {
      if (value !== undefined && name !== "PULUMI_CONFIG_PASSPHRASE") this.#given.add(value);
    }
    const result = await this.#processes.during(run);
    this.watchOutput(command.args, () => result.text);
    await this.#readBackend();
    await this.#readCluster(command.env["KUBECONFIG"]);
    const found = this.find();
    if (found.length > 0) throw new Error(`secrets where none may be:\n${found.join("\n")}`);
    return result;
  }

  /** One line per finding, without the secret itself. */
  find(): string[] {
    return [...this.#findInTexts(), ...this.#findInProcesses(), ...this.#findModes()];
  }

  #findInTexts(): string[] {
    const commands = this.#processes.processes.map(({ role, command }, index): [string, string] => [
      `arguments of process ${index} (${role})`,
      command,
    ]);
    const printed = Object.entries(this.#printed).map(([command, text]): [string, string] => [
      command,
      text(),
    ]);
    const texts = {
      ...Object.fromEntries(printed),
      ...Object.fromEntries(this.#backend),
      ...this.#objects,
      ...Object.fromEntries(commands),
      ...this.#processes.files,
    };
    return Object.entries(texts).flatMap(([place, text]) => this.#search(place, text));
  }

  /** Searches an unchanged text only for the secrets that are new since the last search. */
  #search(place: string, text: string): readonly string[] {
    const last = this.#searched.get(place);
    const { count, found: earlier } = last?.text === text ? last : { count: 0, found: [] };
    const found = [...earlier, ...findAll(this.#secrets.slice(count), place, text)];
    this.#searched.set(place, { text, count: this.#secrets.length, found });
    return found;
  }

  /** A secret is allowed in an environment if the user put it there, or if it is a driver's own. */
  #findInProcesses(): string[] {
    const granted = this.#secrets.filter(({ secret }) => !this.#given.has(secret));
    return this.#processes.processes.flatMap(({ role, command, environment }) => {
      const place = `the environment of a process (${role}: ${command.slice(0, 80)})`;
      const ofPulumi = environment.filter((variable) => variable.startsWith("PULUMI_"));
      const names = ofPulumi.map((variable) => variable.split("=")[0] ?? "");
      const own = role === "pulumi" ? [] : names.map((name) => `${name} in ${place}`);
      const kept = granted.filter(({ name, secret }) => {
        if (role === "pulumi") return name !== "the passphrase";
        return !(role === "driver" && this.#ofDrivers.has(secret));
      });
      return [...own, ...findAll(kept, place, environment.join("\n"))];
    });
  }

  #findModes(): string[] {
    return this.#processes.ownEntries
      .filter(({ mode, isFolder }) => isFolder && mode !== 0o700)
      .map(({ path: folder, mode }) => `${folder} has the mode ${mode.toString(8)}`);
  }

  async #readBackend(): Promise<void> {
    for (const entry of fs.readdirSync(this.place.backend, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue;
      const file = path.join(entry.parentPath, entry.name);
      const { mtimeMs, size } = fs.statSync(file);
      const id = `${file} of ${mtimeMs}, ${size} bytes`;
      if (this.#backend.has(id)) continue;
      const text = fs.readFileSync(file, "utf8");
      this.#backend.set(id, text);
      for (const { path: keys, text: secret } of await secretsOfState(text, this.place.passphrase)) {
        if (openKeys.test(keys.at(-1) ?? "") || openTexts.test(secret)) continue;
        if (/^(aws_)?access_?key_?id$/i.test(keys.at(-1) ?? "") && accountId.test(secret)) continue;
        // Owner IDs are public. In an exported access, they are encrypted with the store's address next to them.
        if (keys.join(".").endsWith(".bucketRecord.ownership.owners")) continue;
        // These copies are always encrypted. If their source is secret, it is learned from `settings` or `parameters`.
        if (["__declaredRules", "__grantedRights"].includes(keys.at(-1) ?? "")) continue;
        if (keys.includes("environment") || /(^|\.)(inputs|outputs|driver)\.s3\./.test(keys.join(".")))
          this.#ofDrivers.add(secret);
        this.registerSecret(`${keys.slice(-4).join(".")} of the state (${this.#secrets.length})`, secret);
      }
    }
  }

  async #readCluster(kubeconfig: string | undefined): Promise<void> {
    const texts = await textsOfCluster(kubeconfig);
    if (texts === undefined) return;
    this.#objects = texts.open;
    for (const secret of texts.hidden.filter((text) => !accountId.test(text)))
      this.registerSecret(`of a Secret (${this.#secrets.length})`, secret);
  }
}

function findAll(secrets: readonly KnownSecret[], place: string, text: string): string[] {
  return secrets.flatMap(({ scanner }) => scanner.find({ [place]: text }));
}
