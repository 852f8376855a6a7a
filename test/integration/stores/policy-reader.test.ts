// Compares what `status` reads in a bucket policy with what the store then allows. To search further, set
// PULUMI_COSI_TEST_POLICIES to `<seed>:<count>`.
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { holdersIn } from "../../../cli/status/bucket-holders";
import { GetBucketReachResponse } from "../../../gen/extension.v1/pulumicosi/extension/v1/reach";
import { denialsIn } from "../../../provider/contracts/extension/policy-rights";
import { STORE_NAMES } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { generatePolicies, PolicyProbe, principalOf, type Outcome } from "../../support/stores/policy-probe";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const [seed = 1, count = 40] = process.env["PULUMI_COSI_TEST_POLICIES"]?.split(":").map(Number) ?? [];

function covers(pattern: string, object: string): boolean {
  return new RegExp(`^${pattern.replaceAll(".", "\\.").replaceAll("*", ".*")}$`).test(object);
}

/** The rights of others are an upper bound. On objects they are exact, unless the policy has a denial or an exception. */
function faultOfRights(
  policy: string,
  bucket: string,
  principal: string,
  outcome: Outcome,
): string | undefined {
  const { caller, right, object, isAllowed } = outcome;
  const isListed = holdersIn(GetBucketReachResponse.create({ policy }), bucket, [])
    .filter(({ kind, id }) => kind === "anonymous" || (caller !== "anonymous" && id === principal))
    .flatMap(({ permissions }) => permissions)
    .some(({ rights, objects }) => rights.includes(right) && covers(objects, object));
  if (isAllowed) return isListed ? undefined : "is allowed, but not listed";
  // The tests' SeaweedFS denies anonymous writes, whatever the bucket policy says.
  const isExact = (caller === "anonymous" ? ["read"] : ["read", "write", "delete"]).includes(right);
  return isListed && isExact && !/"(Deny|Not)/.test(policy) ? "is listed, but denied" : undefined;
}

/** A certain denial fails `status`, so the store must enforce it. Any other denial must at least be called unchecked. */
function faultOfDenials(
  policy: string,
  bucket: string,
  principal: string,
  outcome: Outcome,
): string | undefined {
  const { certain, possible, isPartial } = denialsIn(policy, bucket, outcome.right, {
    principal,
    prefix: "",
  });
  if (outcome.isAllowed) return certain.length > 0 ? "is allowed, but called denied" : undefined;
  return certain.length + possible.length > 0 || isPartial ? undefined : "is denied unnoticed";
}

for (const name of STORE_NAMES.filter((one) => /^(seaweedfs|ceph.*|minio)$/.test(one))) {
  describe(`the reader of bucket policies, against ${name}`, function () {
    this.timeout(Math.max(300_000, count * 6000));
    // MinIO applies a bucket policy only to anonymous requests.
    const users = name === "minio" ? [] : (["member", "stranger"] as const);
    let store: LocalStore;
    const stops: (() => Promise<void>)[] = [];

    before(async function () {
      store = await startStoreOrSkip(this, name);
      stops.push(() => store.stop());
    });
    after(() => Promise.all(stops.map((stop) => stop())));

    it(`agrees with real requests for ${count} generated policies of seed ${seed}`, async () => {
      const probe = await PolicyProbe.start(store, users);
      const faultsOf = (policy: string, outcomes: readonly Outcome[]) =>
        outcomes.flatMap((outcome) => {
          const { caller, right, object } = outcome;
          const check = caller === "member" && right !== "configure" ? faultOfDenials : faultOfRights;
          const fault = check(policy, probe.bucket, principalOf(store, caller), outcome);
          return fault === undefined ? [] : [`${caller}: ${right} /${object} ${fault}`];
        });
      const seen = new Set<string>();
      let accepted = 0;
      // A store rejects the policies that it does not understand, and MinIO rejects two in three.
      for (const statements of generatePolicies(
        users.map((user) => principalOf(store, user)),
        seed,
        count * 5,
      )) {
        const policy = accepted < count ? await probe.put(statements) : undefined;
        if (policy === undefined) continue;
        accepted++;
        let outcomes = await probe.tryAll();
        // A store may apply a new policy late.
        if (faultsOf(policy, outcomes).length > 0) outcomes = await pause(3000).then(() => probe.tryAll());
        assert.deepEqual(
          faultsOf(policy, outcomes),
          [],
          `${policy}\n${faultsOf(policy, outcomes).join("\n")}`,
        );
        for (const { caller, right, isAllowed } of outcomes) seen.add(`${caller} ${right} ${isAllowed}`);
      }
      assert.equal(accepted, count);
      // Otherwise the policies would have had no effect.
      for (const caller of ["anonymous", ...users])
        for (const right of caller === "anonymous" ? ["list", "read"] : ["list", "read", "write", "delete"])
          for (const result of [`${caller} ${right} true`, `${caller} ${right} false`])
            assert.ok(seen.has(result), result);
    });
  });
}
