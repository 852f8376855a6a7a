import { basename, dirname } from "node:path";

import type { StoreName } from "../local/store";
import { closureOf, type ImportGraph } from "./import-graph";

/** The repository, as far as the selection reads it. */
export interface Sources {
  readonly tests: readonly string[];
  /** Covers the tests and all other code. */
  readonly graph: ImportGraph;
  readonly textOf: (file: string) => string;
}

export interface Selection {
  readonly tests: readonly string[];
  /** The changed files that select every test: all tests depend on them, or nothing shows which do. */
  readonly selectingAll: readonly string[];
  /** Set if the changes are in the backends of these stores only. */
  readonly stores?: readonly StoreName[];
}

const AFFECTS_ALL =
  /^(package(-lock)?\.json|tsconfig.*\.json|\.mocharc\.json|proto\/.*|tools\/setup\/((build-package|bundle(-.*)?)\.ts|load-typescript\.cjs|preload\/.*)|test\/support\/(no-.*|child-preload\.ts))$/;

const PACKAGE = /^(index\.ts|core\.ts|provider\/|components\/)/;

/** A helper or test whose text matches the first pattern starts or compiles the files that match the second. */
const PROGRAMS: readonly (readonly [mention: RegExp, files: RegExp])[] = [
  [/DriverProcess\("s3"|cosi-driver-s3|drivers(\/|", ")s3(\/|", ")main|\bs3: \{/, /^drivers\/s3\/main\.ts$/],
  [/DriverProcess\("postgres"|deployment-driver-postgres|\bpostgres: \{/, /^drivers\/postgres\/main\.ts$/],
  [/dist(\/|", ")cli/, /^cli\/main\.ts$/],
  [/plugin(\/|", ")main|pulumi-resource-cosi/, /^components\/plugin\/main\.ts$/],
  [/(from |require\()["'`]pulumi-cosi|createPulumiEnvironment|typedoc|createProgram/, PACKAGE],
  [/pulumi-cosi\/policy|--policy-pack|typedoc|createProgram/, /^policy\/index\.ts$/],
  [/pulumi-cosi\/testing|typedoc|createProgram/, /^testing\/index\.ts$/],
];

/** The package's own modules that load others by a computed name. */
const LOADERS: Readonly<Record<string, RegExp>> = {
  "provider/resources/model-registry.ts": /^provider\/models\/[^/]+\/model\.ts$/,
  "provider/plugin/forwarded-calls.ts": /^provider\/(resources|models)\//,
  "provider/driver/process/supervised-driver.ts": /^provider\/driver\/process\/(supervisor|watchdog)\.ts$/,
  "cli/commands.ts": /^cli\/run-command\.ts$/,
  "cli/run-command.ts": /^cli\/[^/]+\/command\.ts$/,
  "cli/conformance/driver-process.ts": /^provider\/driver\/process\/watchdog\.ts$/,
};

/** A folder that a dispatcher always loads, but runs only for the test files that name it. */
interface Branch {
  readonly dispatcher: string;
  readonly folder: string;
  readonly mention: RegExp;
  readonly stores?: readonly StoreName[];
}

const backend = (name: string, mention: RegExp, stores?: readonly StoreName[]): Branch => ({
  dispatcher: "drivers/s3/backends/select.ts",
  folder: `drivers/s3/backends/${name}/`,
  mention,
  ...(stores === undefined ? {} : { stores }),
});

/** `iam` is absent, because it serves the default store. */
const BRANCHES: readonly Branch[] = [
  backend("minio", /minio|rustfs|STORE_NAMES/i, ["minio"]),
  backend("garage", /garage|STORE_NAMES/i, ["garage"]),
  backend("ceph", /ceph|STORE_NAMES/i, ["ceph"]),
  backend("plain", /backend"?\]?(:| =) "s3"/i),
  ...["conformance", "graph", "import-claims", "inventory", "repair-provider", "review"].map((name) => ({
    dispatcher: "cli/run-command.ts",
    folder: `cli/${name}/`,
    mention: new RegExp(`["/]${name}["/.]`),
  })),
];

/** Selects the tests that load or start a changed file, or that name it if nothing loads it. */
export class TestSelector {
  readonly #loaded: ReadonlyMap<string, ReadonlySet<string>>;

  constructor(private readonly sources: Sources) {
    const graph = withPrograms(sources);
    this.#loaded = new Map(sources.tests.map((test) => [test, filesOf(test, graph, sources)]));
  }

  select(changed: readonly string[]): Selection {
    const found = new Map(changed.map((file) => [file, this.#affectedBy(file)]));
    const selectingAll = changed.filter((file) => found.get(file)?.length === 0);
    const tests =
      selectingAll.length > 0 ? this.sources.tests : [...new Set([...found.values()].flat())].sort();
    const stores = changed
      .filter((file) => !file.endsWith(".md"))
      .map((file) => BRANCHES.find(({ folder }) => file.startsWith(folder))?.stores);
    const isNarrow = stores.length > 0 && stores.every((names) => names !== undefined);
    return { tests, selectingAll, ...(isNarrow ? { stores: [...new Set(stores.flat())] } : {}) };
  }

  /** Empty if the tests cannot be narrowed down. */
  #affectedBy(file: string): string[] {
    if (AFFECTS_ALL.test(file)) return [];
    const named = (path: string) => naming(basename(path).replace(/\.[cm]?[jt]s$/, ""), this.sources);
    if (file.endsWith(".md")) {
      const readers = [...named(file), ...named(dirname(file))].filter((each) =>
        /^(test|tools)\//.test(each),
      );
      return [
        ...this.sources.tests.filter((test) => test.startsWith("test/docs/")),
        ...this.#loading(readers),
      ];
    }
    const loading = this.#loading([file]);
    if (loading.length > 0) return loading;
    // A fixture or a data file. Code names it or one of its folders.
    const readers = named(file);
    for (let folder = dirname(file); folder !== "."; folder = dirname(folder)) {
      readers.push(...named(folder));
      if (readers.length > 0) break;
    }
    return this.#loading(readers);
  }

  #loading(files: readonly string[]): string[] {
    return this.sources.tests.filter((test) => files.some((file) => this.#loaded.get(test)?.has(file)));
  }
}

/** Adds the files that each file starts or loads without an import. */
function withPrograms({ graph, textOf }: Sources): ImportGraph {
  const files = [...graph.keys()];
  return new Map(
    [...graph].map(([file, imports]) => {
      const patterns = /^(test|tools)\//.test(file)
        ? PROGRAMS.flatMap(([mention, started]) => (mention.test(textOf(file)) ? [started] : []))
        : [LOADERS[file] ?? []].flat();
      return [
        file,
        [...imports, ...patterns.flatMap((pattern) => files.filter((each) => pattern.test(each)))],
      ];
    }),
  );
}

function filesOf(test: string, graph: ImportGraph, { textOf }: Sources): Set<string> {
  const unused = BRANCHES.filter(({ mention }) => !mention.test(`${test}\n${textOf(test)}`));
  return closureOf(test, (file) => {
    const skipped = unused.filter(({ dispatcher }) => dispatcher === file);
    return graph.get(file)?.filter((each) => !skipped.some(({ folder }) => each.startsWith(folder)));
  });
}

/** The files that have a name as part of a path in a string, other than in an import. */
function naming(name: string, { graph, textOf }: Sources): string[] {
  const literal = RegExp.escape(name);
  const mention = new RegExp(`^(?!import |\\} from ).*["'\`/]${literal}(\\.[cm]?[jt]s)?["'\`/]`, "m");
  return name === "." ? [] : [...graph.keys()].filter((file) => mention.test(textOf(file)));
}
