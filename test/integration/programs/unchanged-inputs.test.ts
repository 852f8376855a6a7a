// Pulumi writes a checkpoint for each resource whose checked inputs differ from the stored ones, even without a diff.
import assert from "node:assert/strict";
import { useMemoryStack } from "../../support/memory-stack";
import { programWith, type ResourceName } from "../../support/programs/every-model";
import type { Declaration } from "../../support/sequences/executors/executor";

interface Step {
  readonly urn: string;
  readonly oldState: { readonly inputs: object };
  readonly newState: { readonly inputs: object };
}

/**
 * The engine counts a null property as absent. `__replaces` marks an unfinished replacement until an update removes it, so
 * that checkpoint is needed.
 */
const comparable = (key: string, value: unknown) => (key === "__replaces" ? undefined : (value ?? undefined));

describe("the first unchanged update", () => {
  const stack = useMemoryStack();

  async function assertSameInputs(program: readonly Declaration[]): Promise<void> {
    await stack.up(program, { skipPreview: true });
    let steps: readonly Step[] = [];
    const onPreview = (json: string) => {
      ({ steps } = JSON.parse(json, comparable) as { steps: Step[] });
    };
    await stack.up(program, { previewOnly: true, onPreview });
    assert.ok(steps.length > program.length);
    for (const { urn, oldState, newState } of steps) assert.deepEqual(newState.inputs, oldState.inputs, urn);
  }

  const names: ResourceName[] = ["app", "app-key", "app-login", "key", "claim-key", "obc", "request-login"];
  for (const name of names) {
    it(`changes no stored input after the create of ${name}`, () => assertSameInputs(programWith(name)));
  }

  const edits: Record<string, object> = {
    "a rotation": { rotation: { trigger: 1 } },
    "a change of rights": { accessMode: "ro" },
    "a new endpoint": { endpointOverride: "https://s3.invalid" },
  };
  for (const [title, edit] of Object.entries(edits)) {
    it(`changes no stored input after ${title}`, async () => {
      await stack.up(programWith("app"), { skipPreview: true });
      await assertSameInputs(programWith("app", edit));
    });
  }
});
