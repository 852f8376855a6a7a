import assert from "node:assert/strict";
import { expectedOwnersMetadata, recordedPolicies } from "../../provider/contracts/metadata";

/** Asserts that a call's expected owners hold only hashes, flags, a policy and the bucket ids and keys of its request. */
export function assertOpaqueOwners(call: {
  metadata: Readonly<Record<string, unknown>>;
  body: Uint8Array;
}): void {
  const header = call.metadata[expectedOwnersMetadata];
  assert.ok(Buffer.isBuffer(header));
  const {
    owners,
    buckets,
    policy,
    ownKeys = [],
    ...flags
  } = JSON.parse(header.toString()) as {
    owners: string[];
    buckets: string[];
    policy?: string;
    ownKeys?: string[];
  };
  for (const owner of owners) assert.match(owner, /^[0-9a-f]{32}$/);
  for (const id of [...buckets, ...ownKeys]) assert.ok(Buffer.from(call.body).includes(id), id);
  assert.ok(policy === undefined || recordedPolicies.some((known) => known === policy), policy);
  for (const [name, flag] of Object.entries(flags)) assert.equal(typeof flag, "boolean", name);
}
