import type { IssuedCredential } from "../provider/contracts/contract";
import type { GrantedCredentials } from "../provider/contracts/credentials/reader";
import { computedName } from "../provider/contracts/fields/naming";
import { postgresRoleName } from "../provider/contracts/postgres-role-name";
import { hasTrait } from "../provider/contracts/traits";
import { s3Variables } from "../provider/driver/s3-settings";
import { fieldAt, stringAt } from "../provider/kubernetes/fields";
import { accountOutputs } from "../provider/lifecycle/bucket-account";
import type { CheckedInputs } from "../provider/resources/bucket-access/inputs";
import { newTokenFile, outputsOf } from "../provider/resources/bucket-access/state";
import type { BucketInputs } from "../provider/resources/bucket/state";
import { split } from "../provider/util/select";
import { withoutNulls } from "../provider/util/values";
import { store } from "./fake-backend";
import type { MockedResource, ResourceMock } from "./resource-mock";

export const grantedAt = "2026-01-01T00:00:00.000Z";

export const driver: ResourceMock = ({ name, given, uid }) => ({
  id: name,
  driverName: stringAt(given, "driverName") ?? defaultDriverName(given),
  seed: uid.replaceAll("-", ""),
  clusterUid: null,
});

function defaultDriverName(given: MockedResource["given"]): string {
  const bundled = ["s3", "postgres"].find((input) => given[input] !== undefined);
  return bundled === undefined ? "cosi.example.test" : `${bundled}.pulumi-cosi.dev`;
}

/** The name that is sent to the driver. */
function backendName({ name, given }: MockedResource): string {
  return (
    stringAt(given, "name") ?? computedName(stringAt(given, "driver", "seed") ?? "", name, given["parent"])
  );
}

/** What the program tells the bundled driver to hand out. The administrator's `endpoint` is never returned. */
function declaredAddress({ given }: MockedResource) {
  const setting = (name: "clientEndpoint" | "region") =>
    stringAt(given, "driver", "s3", name) ?? stringAt(given, "driver", "environment", s3Variables[name]);
  return { endpoint: setting("clientEndpoint"), region: setting("region") };
}

/** The outputs that buckets and deployments share. @param existing The input that adopts one. */
function storage(resource: MockedResource, existing: string) {
  const adopted = stringAt(resource.given, existing);
  const name = adopted ?? backendName(resource);
  const deletionPolicy = stringAt(resource.given, "deletionPolicy") ?? "Retain";
  const deletes = deletionPolicy === "Delete" && adopted === null;
  return {
    id: name,
    name,
    deletionPolicy,
    onDelete: deletes ? `DELETES ${name}` : `keeps ${name} and its data`,
  };
}

export const bucket: ResourceMock = (resource) => {
  const outputs = storage(resource, "existingBucketId");
  const { name: bucketName } = outputs;
  const { endpoint, region } = declaredAddress(resource);
  const values = {
    bucketName,
    endpoint: endpoint ?? store.endpoint,
    region: region ?? store.region,
    userName: bucketName,
    ...resource.backend.keyOf(bucketName),
  };
  const inputs = resource.given as Pick<BucketInputs, "driver">;
  const hasAccount = hasTrait(inputs.driver, "grantsAtCreate");
  return {
    ...outputs,
    bucketId: bucketName,
    bucketInfo: null,
    ...accountOutputs(inputs, { issued: hasAccount ? { kind: "s3", values } : null }),
  };
};

export const deployment: ResourceMock = (resource) => {
  const outputs = storage(resource, "existingDeploymentId");
  // The bundled driver reports its server.
  const __store = JSON.stringify({ address: "postgres.example.test:5432", principal: "" });
  return { ...outputs, deploymentId: outputs.name, deploymentInfo: null, __store };
};

/** Derives the outputs as the provider does, including Secret layouts and the checksum. */
function access(
  resource: MockedResource,
  grant: (account: string) => { granted: GrantedCredentials; issued?: IssuedCredential[] },
): ReturnType<ResourceMock> {
  const { given } = resource;
  const name = backendName(resource);
  const authenticationType = stringAt(given, "authenticationType")?.toUpperCase() === "IAM" ? "IAM" : "Key";
  const accountId = stringAt(given, "accountId") ?? stringAt(given, "existingAccount", "accountId") ?? name;
  const inputs = { ...withoutNulls(given), name, authenticationType } as CheckedInputs;
  const tokenFile = newTokenFile({ ...inputs, logicalName: resource.name }, withoutNulls(given));
  if (tokenFile !== undefined) inputs.tokenFile = tokenFile;
  // A rotation issues another key.
  const account = JSON.stringify([accountId, fieldAt(given, "rotation", "trigger")]);
  const all = outputsOf(inputs, { accountId, grantedAt, ...grant(account) });
  const [, outputs] = split(all, (key) => key in given);
  return { ...outputs, id: name, name, authenticationType };
}

export const bucketAccess: ResourceMock = (resource) =>
  access(resource, (account) => {
    const { given, backend } = resource;
    const { accessKeyId, secretKey } = backend.keyOf(account);
    const chosen = (key: string) => stringAt(given, key) ?? stringAt(given, "existingAccount", key);
    if (given["protocol"] === "Azure")
      return { granted: { protocol: "Azure", secrets: { accessToken: chosen("accessToken") ?? secretKey } } };
    const { endpoint, region } = declaredAddress(resource);
    const address = {
      endpoint:
        endpoint ?? stringAt(given, "endpoint") ?? stringAt(given, "defaultEndpoint") ?? store.endpoint,
      region: region ?? stringAt(given, "region") ?? stringAt(given, "defaultRegion") ?? store.region,
    };
    const secrets = {
      accessKeyID: chosen("accessKeyId") ?? accessKeyId,
      accessSecretKey: chosen("secretAccessKey") ?? chosen("accessSecretKey") ?? secretKey,
      ...address,
    };
    const protocol = given["protocol"] === "GCS" ? "GCS" : "S3";
    if (hasTrait({ contract: stringAt(given, "driver", "contract") }, "hidesAccountIds"))
      return { granted: { protocol, secrets }, issued: [{ kind: "generic", values: secrets }] };
    if (protocol === "GCS") return { granted: { protocol, secrets, extra: secrets } };
    if (!getsRole(given)) return { granted: { protocol, secrets } };
    const role = {
      roleArn: `arn:aws:iam::000000000000:role/${accessKeyId.toLowerCase()}`,
      stsEndpoint: address.endpoint,
      audience: stringAt(given, "driver", "s3", "oidc", "audience") ?? "sts.example.test",
    };
    return { granted: { protocol, secrets: { ...address, ...role } } };
  });

/** The ServiceAccount of a claim's access only reaches the bundled driver. */
function getsRole(given: MockedResource["given"]): boolean {
  const ofClaim = stringAt(given, "objects", "serviceAccountName") !== null;
  return given["serviceAccount"] !== undefined || (ofClaim && fieldAt(given, "driver", "s3") !== undefined);
}

/** Returns the keys of the bundled PostgreSQL driver. */
export const deploymentAccess: ResourceMock = (resource) =>
  access(resource, (account) => {
    const { accessKeyId, secretKey: PGPASSWORD } = resource.backend.keyOf(account);
    const PGUSER = accessKeyId.toLowerCase();
    const PGDATABASE = stringAt(resource.given, "deploymentId") ?? "";
    const [PGHOST, PGPORT, PGSSLMODE] = ["postgres.example.test", "5432", "require"];
    const DATABASE_URL = `postgresql://${PGUSER}:${PGPASSWORD}@${PGHOST}:${PGPORT}/${PGDATABASE}`;
    const postgres = { PGHOST, PGPORT, PGDATABASE, PGSSLMODE, PGUSER, PGPASSWORD, DATABASE_URL };
    const hasRole = stringAt(resource.given, "parameters", "stableRole") === "true";
    const driverName = stringAt(resource.given, "driver", "driverName")?.toLowerCase() ?? "";
    const isAdmin = stringAt(resource.given, "parameters", "mode") === "admin";
    const name = isAdmin
      ? postgresRoleName(driverName, PGDATABASE, "admin")
      : `role-${backendName(resource)}`;
    const role = hasRole ? { DATABASE_ROLE: name } : {};
    return { granted: { entries: { postgres: { ...postgres, ...role } } } };
  });
