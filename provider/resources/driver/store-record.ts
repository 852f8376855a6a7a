import type { IssuedCredential } from "../../contracts/contract";
import { contractTerms, identifyMethod } from "../../contracts/registry";
import { ownerOf, type ExpectedStore } from "../../contracts/metadata";
import { acceptStoreVariable, storeScope, type StoreScope } from "../../driver/call/store-scope";
import { withProperties } from "../../pulumi/failed";
import type { CompleteProvider } from "../../pulumi/hosted";
import { sameValue, secretOutput } from "../../util/values";
import { connect, driverNameOf } from "./driver-reference";
import type { DriverReference } from "../../driver/reference";
import type { RunContext } from "../../run/context";

/** The outputs of a bucket or an access that the store check uses. */
interface StoredResource {
  readonly driver: DriverReference;
  readonly name: string;
  readonly bucketId: string | null;
  readonly accountId?: string | null;
  readonly issued?: IssuedCredential | readonly IssuedCredential[] | null;
  readonly objects?: { readonly kubernetes: { readonly stackId?: string | null | undefined } };
  /** Absent if the driver reported no store. Secret, because the store's address can be. Previews hide the name. */
  readonly __store?: string;
}

/** Records the store in which a resource was created, and sends it with every later call for that resource. */
export function withStoreRecord<Inputs extends { driver: DriverReference }, Outputs extends StoredResource>(
  ctx: RunContext,
  provider: CompleteProvider<Inputs, Outputs>,
): CompleteProvider<Inputs, Outputs> {
  return {
    ...provider,
    create: (inputs) => recording(undefined, () => provider.create(inputs)),
    update: (id, olds, news) =>
      recording(expectedStore(olds), async () => {
        await verifyReconfigured(ctx, olds, news.driver);
        return provider.update(id, olds, news);
      }),
    read: async (id, olds) => {
      const result = await storeScope.run({ expected: olds && expectedStore(olds) }, () =>
        provider.read(id, olds),
      );
      return result.props === undefined
        ? result
        : { ...result, props: withStore(result.props, olds?.__store) };
    },
    delete: async (id, olds) => {
      await recording(expectedStore(olds), () => provider.delete(id, olds).then(() => ({})));
    },
  };
}

async function recording<Result extends { readonly outs?: object }>(
  expected: ExpectedStore | undefined,
  operation: () => Promise<Result>,
): Promise<Result> {
  const scope: StoreScope = { expected };
  const record = <T extends object>(outputs: T): T =>
    withStore(outputs, scope.reported ?? expected?.identity);
  try {
    const result = await storeScope.run(scope, operation);
    return result.outs === undefined ? result : { ...result, outs: record(result.outs) };
  } catch (error) {
    throw withProperties(error, record);
  }
}

function withStore<T extends object>(outputs: T, identity: string | undefined): T {
  return identity === undefined ? outputs : { ...outputs, __store: secretOutput(identity) };
}

function expectedStore(resource: StoredResource): ExpectedStore | undefined {
  const { __store: identity, driver, objects, bucketId, accountId, issued } = resource;
  if (identity === undefined) return undefined;
  return {
    identity,
    owner: ownerOf(driver, objects?.kubernetes.stackId),
    bucketId: bucketId ?? undefined,
    accountId: accountId ?? [issued].flat()[0]?.values["userName"],
    accepted: process.env[acceptStoreVariable],
  };
}

/** Checks changed store settings before they replace the working ones in the resource's state. */
async function verifyReconfigured(
  ctx: RunContext,
  olds: StoredResource,
  driver: DriverReference,
): Promise<void> {
  if (olds.__store === undefined) return;
  const identify = identifyMethod(driver);
  const [before, after] = [olds.driver, driver].map(({ s3, environment }) => [s3, environment]);
  if (identify === null || sameValue(before, after)) return;
  await connect(ctx, driver).call(identify, undefined, {
    bucket: olds.bucketId ?? olds.name,
    subject: `${olds.accountId === undefined ? contractTerms(driver).object : "access"} ${olds.name}`,
    driverName: driverNameOf(ctx, driver),
  });
}
