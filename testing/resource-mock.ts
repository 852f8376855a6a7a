import type { FakeBackend } from "./fake-backend";

export interface MockedResource {
  /** The Pulumi resource name. */
  readonly name: string;
  /** The decoded inputs without secret wrappers, and the outputs that the test's own mocks override. */
  readonly given: Readonly<Record<string, unknown>>;
  readonly backend: FakeBackend;
  /** A UID for the object that the resource writes. */
  readonly uid: string;
}

/** Returns the ID and the outputs that a provider's `create` adds to the inputs. */
export type ResourceMock = (resource: MockedResource) => { id?: string } & Record<string, unknown>;
