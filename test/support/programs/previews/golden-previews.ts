import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { isInternal } from "../../../../provider/pulumi/internal-properties";
import type { Stack } from "../../stack";
import { normalizeText, shownResources } from "./preview-text";
import { classPreviewEnvironment, withoutClientSideLabel } from "../../models/objectbucket/class-preview";

const folder = path.join(__dirname, "../../../integration/programs/previews/golden");

/** The environment in which an API model is previewed. */
export interface PreviewEnvironment {
  /** Maps run-specific names to placeholders. */
  readonly names: Readonly<Record<string, string>>;
  stack(source: string): Promise<Stack>;
  /** RPCs so far. */
  calls(): readonly string[];
  forget(): void;
  stop(): Promise<void>;
}

/** An API model's programs. Each resource is named after its change from `before` to `after`. */
export interface PreviewedPrograms {
  /** A program previewed against an empty state. */
  readonly created: string;
  readonly before: string;
  readonly after: string;
}

/**
 * Compares `pulumi preview --diff` for an API model's main changes with golden files. `UPDATE_GOLDEN=1`
 * rewrites them.
 *
 * @param unchanged Resources that must not appear: they are only renamed with an alias, or the source they
 * were copied from is edited.
 * @param ids Optional tags of the requirements that the files cover.
 */
export function describePreviews<Place extends PreviewEnvironment>(
  model: string,
  start: () => Promise<Place>,
  programs: (place: Place) => PreviewedPrograms,
  unchanged: readonly string[],
  ids = "",
): void {
  describe(`previews of ${model}`, function () {
    this.timeout(600_000);
    let place: Place;
    const shown = new Map<string, string>();
    let called: readonly string[];

    before(async () => {
      place = await start();
      const { created, before: first, after: second } = programs(place);
      const stack = await place.stack(created);
      const keep = (file: string, resources: readonly { readonly text: string }[]): void => {
        shown.set(file, `${resources.map(({ text }) => normalizeText(text, place.names)).join("\n")}\n`);
      };
      keep("create", shownResources(await stack.succeed(["preview", "--diff"])));
      stack.write(first);
      await stack.up();
      place.forget();
      stack.write(second);
      const environment = model === "objectbucket" ? await classPreviewEnvironment() : {};
      const diff = await stack.succeed(["preview", "--diff"], environment);
      const resources = shownResources(
        Object.keys(environment).length > 0 ? withoutClientSideLabel(diff) : diff,
      );
      for (const [name, own] of Map.groupBy(resources, (resource) => resource.name)) keep(name, own);
      called = place.calls();
      if (process.env["UPDATE_GOLDEN"] === "1") write(model, shown);
    });
    after(() => place.stop());

    it("do not call the driver", () => {
      assert.deepEqual(called, []);
    });

    it("omit unchanged resources", () => {
      assert.deepEqual(
        unchanged.filter((name) => shown.has(name)),
        [],
      );
    });

    it(`match the golden files ${ids}`.trimEnd(), () => {
      assert.deepEqual(Object.fromEntries(shown), Object.fromEntries(goldenOf(model)));
    });

    it("show no internal properties", () => {
      for (const [file, text] of shown) assert.deepEqual(internalIn(text), [], file);
    });
  });
}

/**
 * Finds internal properties and the SDK's sentinel for unknown values. A Kubernetes object's `kind` is not
 * internal.
 */
function internalIn(text: string): string[] {
  const properties = [...text.matchAll(/^ {2}[ ~+-] (\w+) *:/gm)].map(([, name = ""]) => name);
  const named = properties.filter((name) => name.startsWith("__") || (name !== "kind" && isInternal(name)));
  return [...new Set([...named, ...(text.match(/04da6b54-\S+/g) ?? [])])];
}

function write(model: string, shown: ReadonlyMap<string, string>): void {
  const own = path.join(folder, model);
  fs.rmSync(own, { recursive: true, force: true });
  fs.mkdirSync(own, { recursive: true });
  for (const [name, text] of shown) fs.writeFileSync(path.join(own, `${name}.txt`), text);
}

function goldenOf(model: string): Map<string, string> {
  const own = path.join(folder, model);
  const files = fs.existsSync(own) ? fs.readdirSync(own) : [];
  return new Map(
    files.map(
      (file) => [path.basename(file, ".txt"), fs.readFileSync(path.join(own, file), "utf8")] as const,
    ),
  );
}
