import * as fs from "node:fs";
import * as path from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import type { DatabaseSnapshot } from "./database-server";
import type { StoreSnapshot } from "./object-store";
import type { StackSnapshot } from "./sandbox";

/** A stack, and what the release itself did with it. */
export interface StackFixture extends StackSnapshot {
  readonly expected: {
    readonly preview: readonly string[];
    readonly previewAfterRefresh: readonly string[];
    readonly afterUp: readonly string[];
    readonly afterDestroy: readonly string[];
  };
}

/** The stacks that have nothing left to do. Older releases lack some of them. */
const settledStacks = [
  "complete",
  "controller",
  "apps",
  "minio",
  "garage",
  "ceph",
  "histories",
  "moved",
] as const;

export type StackName = (typeof settledStacks)[number] | "interrupted" | "plugin";

interface Contents extends Record<StackName, StackFixture> {
  readonly drivers: {
    readonly store: StoreSnapshot;
    readonly databases: DatabaseSnapshot;
    /** What the calls of a sidecar of COSI v1alpha2 have written. Absent up to 0.12.0, like the next one. */
    readonly sidecar?: StoreSnapshot;
    /** An existing database with its logins. */
    readonly existing?: DatabaseSnapshot;
  };
}

const root = path.join(__dirname, "..", "fixtures");

const compareVersions = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });

/** The recordings of one release. They are compressed, which also keeps a search-and-replace from changing them. */
export class Fixtures {
  readonly folder: string;

  constructor(readonly version: string) {
    this.folder = path.join(root, version);
  }

  /** Oldest first. */
  static all(): Fixtures[] {
    const folders = fs.readdirSync(root, { withFileTypes: true }).filter((entry) => entry.isDirectory());
    const versions = folders.map(({ name }) => name).sort(compareVersions);
    return versions.map((version) => new Fixtures(version));
  }

  isBefore(version: string): boolean {
    return compareVersions(this.version, version) < 0;
  }

  read<Name extends keyof Contents>(name: Name): Contents[Name] {
    return JSON.parse(gunzipSync(fs.readFileSync(this.#file(name))).toString()) as Contents[Name];
  }

  write<Name extends keyof Contents>(name: Name, contents: Contents[Name]): void {
    // Stored error messages name the temporary socket of a driver.
    const text = JSON.stringify(contents).replace(/unix:\/\/[^\s"]+\/driver\.sock/g, "unix:///driver.sock");
    fs.writeFileSync(this.#file(name), gzipSync(text, { level: 9 }));
  }

  has(name: keyof Contents): boolean {
    return fs.existsSync(this.#file(name));
  }

  settledStacks(): (typeof settledStacks)[number][] {
    return settledStacks.filter((name) => this.has(name));
  }

  stacks(): StackName[] {
    return [
      ...this.settledStacks(),
      ...(["interrupted", "plugin"] as const).filter((name) => this.has(name)),
    ];
  }

  /** The modules that Pulumi loads to refresh or delete the recorded dynamic resources. */
  providers(): string[] {
    const specifiers = this.settledStacks()
      .flatMap((name) => this.read(name).state.deployment.resources)
      .flatMap(({ outputs }) => /require\("(.+)"\)/.exec(String(outputs?.["__provider"]))?.[1] ?? []);
    return [...new Set(specifiers)].sort();
  }

  #file(name: string): string {
    return path.join(this.folder, `${name}.json.gz`);
  }
}
