import * as pulumi from "@pulumi/pulumi";
import { rememberCredentials } from "../../contracts/credentials/masking";
import { decoded, secretFormat } from "../../kubernetes/data-object-format";
import { identityChanges, isRecreated } from "../../kubernetes/identity";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import {
  configMapKind,
  describe,
  pathOf,
  secretKind,
  type KubernetesKind,
  type ObjectIdentity,
} from "../../kubernetes/object";
import { requireOwnedByUid } from "../../kubernetes/foreign-object";
import { diffResult } from "../../kubernetes/recorded";
import { targetOutput, type KubernetesTarget } from "../../kubernetes/target";
import { type ArgsOf, objectProvider } from "../../lifecycle/object-provider";
import { DynamicResource } from "../../pulumi/resource";
import { stateFormat } from "../../pulumi/state-format";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { pick } from "../../util/select";
import { secretOutput, readStringMap } from "../../util/values";
import { rejectAdoptedReplacement } from "./adoption";
import { objectBucketClaimKind, objectBucketKind } from "./kinds";
import { accountStateKey, adoptionProblem, belongsToClaim, cephUserKey, readObjectBucket } from "./records";

interface AdoptedInputs {
  kubernetes?: KubernetesTarget | null | undefined;
  claim: ObjectIdentity;
  objectBucketName: string;
  secretName: string;
  configMapName: string;
}

interface AdoptedOutputs extends AdoptedInputs {
  accountId: string;
  accessKeyId: string;
  secretAccessKey: string;
  secretData: Record<string, string>;
  configMapData: Record<string, string>;
  endpoint: {
    host: string;
    port: number;
    ssl: boolean;
    bucketName: string;
    region: string;
    subRegion: string;
  };
  additionalState: Record<string, string>;
}

/**
 * Reads the account, keys and connection details of an adopted claim once. As a separate resource, its outputs
 * remain known in previews that update the claim.
 */
export class AdoptedClaim extends DynamicResource {
  /** The account id that the ObjectBucket records. */
  declare readonly accountId: pulumi.Output<string>;
  declare readonly accessKeyId: pulumi.Output<string>;
  declare readonly secretAccessKey: pulumi.Output<string>;
  declare readonly secretData: pulumi.Output<Record<string, string>>;
  declare readonly configMapData: pulumi.Output<Record<string, string>>;
  declare readonly endpoint: pulumi.Output<AdoptedOutputs["endpoint"]>;
  declare readonly additionalState: pulumi.Output<Record<string, string>>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/objectbucket:AdoptedClaim";

  constructor(name: string, args: ArgsOf<AdoptedInputs>, opts?: pulumi.CustomResourceOptions) {
    const outputs = {
      accountId: undefined,
      accessKeyId: undefined,
      secretAccessKey: undefined,
      secretData: undefined,
      configMapData: undefined,
      endpoint: undefined,
      additionalState: undefined,
    };
    const file = "models/objectbucket/adopted-claim";
    const additionalSecretOutputs = ["accessKeyId", "secretAccessKey", "secretData"];
    const options = pulumi.mergeOptions({ deleteBeforeReplace: true, additionalSecretOutputs }, opts);
    super("cosi/objectbucket", "AdoptedClaim", file, name, { ...outputs, ...args }, options);
    this.markSecret(...additionalSecretOutputs);
  }
}

const inputKeys = [
  "kubernetes",
  "claim",
  "objectBucketName",
  "secretName",
  "configMapName",
] as const satisfies readonly (keyof AdoptedInputs)[];

export function createProvider(ctx: RunContext) {
  return objectProvider<AdoptedInputs, AdoptedOutputs>(ctx, {
    type: "AdoptedClaim",
    inputKeys,
    references: ["claim"],

    diff(_id, olds, news) {
      const replaces = identityChanges(olds, news, [
        "claim",
        "objectBucketName",
        "secretName",
        "configMapName",
      ]);
      // `--replace` skips the claim's diff, but diffs its dependents before deleting anything.
      if (replaces.includes("claim") || isRecreated(olds.claim, news.claim))
        rejectAdoptedReplacement(olds.claim, ["claim"]);
      return diffResult(olds, news, replaces, false);
    },

    async create(inputs) {
      return { id: pathOf(inputs.claim), outs: outputsOf({ ...inputs, ...(await readAll(ctx, inputs)) }) };
    },

    update(_id, olds, news) {
      return Promise.resolve({ outs: outputsOf({ ...olds, ...news }) });
    },

    refresh: outputsOf,
  });
}

export const provider = createProvider(processContext);

type Adopted = Omit<AdoptedOutputs, keyof AdoptedInputs>;

/** @throws RejectedError if an object is missing, terminating, foreign or incomplete. */
async function readAll(ctx: RunContext, inputs: AdoptedInputs): Promise<Adopted> {
  const { claim, objectBucketName } = inputs;
  const client = await ctx.clusters.connect(inputs.kubernetes ?? {});
  const owned = async (kind: KubernetesKind, name: string) => {
    const reference = { namespace: claim.namespace, name };
    const found = await client.get(kind, reference);
    if (found === undefined) throw cannotAdopt(inputs, `${describe(kind, reference)} does not exist`);
    // Nothing could recreate the object, so the advice must not be to delete it.
    const advice = "If a restore from a backup has dropped that ownerReference, add it again.";
    await requireOwnedByUid(client, kind, found, { ...claim, ...objectBucketClaimKind }, advice);
    const { deletionTimestamp } = found.metadata;
    if (deletionTimestamp === undefined) return found;
    throw cannotAdopt(inputs, `${describe(kind, reference)} has been terminating since ${deletionTimestamp}`);
  };
  const secretData = decoded(secretFormat, await owned(secretKind, inputs.secretName));
  rememberCredentials(ctx.log, secretData);
  const configMapData = readStringMap((await owned(configMapKind, inputs.configMapName))["data"]);
  const object = await client.get(objectBucketKind, { name: objectBucketName });
  const record = object === undefined ? undefined : readObjectBucket(object);
  if (record === undefined || !belongsToClaim(record, claim.uid)) {
    throw cannotAdopt(inputs, `${describe(objectBucketKind, { name: objectBucketName })} does not exist`);
  }
  const problem = adoptionProblem(record);
  if (problem !== undefined) {
    throw cannotAdopt(inputs, `${describe(objectBucketKind, { name: objectBucketName })} ${problem}`);
  }
  const accessKeyId = secretData["AWS_ACCESS_KEY_ID"] ?? secretData["ACCESS_KEY_ID"] ?? "";
  const secretAccessKey = secretData["AWS_SECRET_ACCESS_KEY"] ?? secretData["SECRET_ACCESS_KEY"] ?? "";
  if (accessKeyId === "" || secretAccessKey === "") {
    const where = describe(secretKind, { namespace: claim.namespace, name: inputs.secretName });
    throw cannotAdopt(inputs, `${where} has no AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`);
  }
  const { host, port, bucketName, region, subRegion } = record.endpoint;
  const { additionalState } = record;
  return {
    // Some operators record no account. No RPC uses this id, so any stable value works.
    accountId: additionalState[accountStateKey] ?? additionalState[cephUserKey] ?? objectBucketName,
    accessKeyId,
    secretAccessKey,
    secretData,
    configMapData,
    endpoint: { host, port: port ?? 80, ssl: isSecure(configMapData, port), bucketName, region, subRegion },
    additionalState,
  };
}

/** Operators do not record TLS, so infer it from the port. */
function isSecure({ S3_BUCKET_SSL: ssl }: Record<string, string>, port: number | undefined): boolean {
  return ssl === undefined ? port === 443 : ssl === "yes";
}

function cannotAdopt({ claim }: AdoptedInputs, text: string): RejectedError {
  return new RejectedError(
    "AdoptionFailed",
    `Cannot adopt ${describe(objectBucketClaimKind, claim)}: ${text}. Repair it, or remove the claim from ` +
      "the program.",
  );
}

function outputsOf(outputs: AdoptedOutputs): AdoptedOutputs {
  const all = {
    ...pick(outputs, [...inputKeys, "accountId", "configMapData", "endpoint", "additionalState"]),
    kubernetes: targetOutput(outputs.kubernetes),
    accessKeyId: secretOutput(outputs.accessKeyId),
    secretAccessKey: secretOutput(outputs.secretAccessKey),
    secretData: secretOutput(outputs.secretData),
    schemaVersion: stateFormat,
  };
  return all;
}
