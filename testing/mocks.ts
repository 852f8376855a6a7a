import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { decodeState } from "../provider/pulumi/state-properties";
import { split } from "../provider/util/select";
import { dynamicPrefix } from "../provider/util/type-token";
import { isSecretOutput, plainProperties, readRecord } from "../provider/util/values";
import { FakeBackend } from "./fake-backend";
import { checkInputs } from "./input-checks";
import { resourceMocks } from "./resource-mocks";

/** A result of {@link OwnMocks.newResource}. */
export interface OwnMockResult {
  /** Ignored for this package's resources, which derive values from their IDs. @default `<name>-id` */
  id?: string | undefined;
  /** For this package's resources, the outputs to override. For others, all outputs. @default the inputs */
  state?: Record<string, unknown>;
}

/** Your own mocks. Existing `pulumi.runtime.Mocks` can be passed unchanged. */
export interface OwnMocks extends Partial<Omit<pulumi.runtime.Mocks, "newResource">> {
  /** Called for every resource. Return `undefined` to use the default. */
  newResource?(
    args: pulumi.runtime.MockResourceArgs,
  ): OwnMockResult | undefined | Promise<OwnMockResult | undefined>;
}

/**
 * Replaces `pulumi.runtime.setMocks` in unit tests. It supplies the outputs that a driver, a controller and a cluster
 * would return, and contacts none of them. It rejects the inputs that a preview rejects for one resource, such as an
 * invalid bucket name. Call it before the program creates a resource.
 *
 * @example
 * ```ts
 * await setMocks({
 *   newResource: ({ type }) => (type === "aws:sqs/queue:Queue" ? { state: { url: "https://queue" } } : undefined),
 * });
 * const program = await import("./index");
 * ```
 */
export function setMocks(
  own: OwnMocks = {},
  project = "project",
  stack = "stack",
  preview = false,
  organization = "organization",
): Promise<void> {
  return pulumi.runtime.setMocks(withMocks(own), project, stack, preview, organization);
}

/** The mocks that {@link setMocks} installs, for a test harness that calls `pulumi.runtime.setMocks` itself. */
export function withMocks(own: OwnMocks = {}): pulumi.runtime.Mocks {
  const backend = new FakeBackend();
  // Inheriting keeps the other methods of a class instance.
  const inherited = Object.create(own) as OwnMocks;
  return Object.assign(inherited, {
    call: (args: pulumi.runtime.MockCallArgs) => own.call?.(args) ?? readRecord(args.inputs),
    async newResource(args: pulumi.runtime.MockResourceArgs) {
      const { type, name } = args;
      const inputs = readRecord(args.inputs);
      const { id = (args.id ?? "") || `${name}-id`, state = inputs } = (await own.newResource?.(args)) ?? {};
      if (type.startsWith("kubernetes:")) {
        return { id, state: withMetadata(state, args, backend.uid(type, name)) };
      }
      const mock = type.startsWith(dynamicPrefix)
        ? resourceMocks.get(type.slice(dynamicPrefix.length))
        : undefined;
      if (mock === undefined) return { id, state };
      await checkInputs(inputs);
      // Ordinary mocks return every input, which overrides nothing.
      const [, overrides] = split(
        state,
        (key, value) => value === undefined || isDeepStrictEqual(value, inputs[key]),
      );
      const given = decodeState(plainProperties({ ...inputs, ...overrides }));
      const { id: ownId = `${name}-id`, ...outputs } = mock({
        name,
        given,
        backend,
        uid: backend.uid(type, name),
      });
      return { id: ownId, state: { ...inputs, ...outputs, ...overrides } };
    },
  });
}

/** The API server assigns a UID to every object, and the provider names those that have no name. */
function withMetadata(
  state: Record<string, unknown>,
  { name, id = "", inputs }: pulumi.runtime.MockResourceArgs,
  uid: string,
): Record<string, unknown> {
  const { metadata } = state;
  // Providers and Helm releases are not objects.
  if (metadata === undefined && id === "" && readRecord(inputs)["kind"] === undefined) return state;
  const filled = (given: unknown) => {
    const fields = readRecord(given);
    const { generateName } = fields;
    const generated =
      typeof generateName === "string" ? generateName + uid.slice(0, 5) : `${name}-${uid.slice(0, 8)}`;
    // An object that is read has the ID `[<namespace>/]<name>`.
    return { uid, name: id === "" ? generated : id.replace(/^.*\//, ""), ...fields };
  };
  return {
    ...state,
    metadata: isSecretOutput(metadata) ? { ...metadata, value: filled(metadata.value) } : filled(metadata),
  };
}
