import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";

interface Manifest {
  readonly version: string;
  readonly exports: Readonly<Record<string, unknown>>;
  readonly bin: Readonly<Record<string, string>>;
}

/** A built checkout of this repository: a release, or the code under test. */
export class Checkout {
  static readonly current = new Checkout(path.join(__dirname, "..", "..", ".."));

  readonly root: string;
  readonly manifest: Manifest;

  constructor(folder: string) {
    this.root = fs.realpathSync(folder);
    this.manifest = this.readJson("package.json") as Manifest;
  }

  readJson(file: string): unknown {
    return JSON.parse(fs.readFileSync(path.join(this.root, file), "utf8"));
  }

  /** Resolves a module specifier through the package's `exports`. */
  resolve(specifier: string): string {
    return createRequire(path.join(this.root, "package.json")).resolve(specifier);
  }

  /** Returns the path of one of the package's commands. */
  bin(name: string): string {
    const file = this.manifest.bin[name];
    if (file === undefined) throw new Error(`package.json in ${this.root} has no command ${name}`);
    return path.join(this.root, file);
  }
}
