import { stringAt } from "../provider/kubernetes/fields";
import { split } from "../provider/util/select";
import { dynamicPrefix } from "../provider/util/type-token";
import * as claims from "./claim-mocks";
import * as core from "./core-mocks";
import { FakeBackend } from "./fake-backend";
import * as proposals from "./proposal-mocks";
import type { ResourceMock } from "./resource-mock";

/** For a resource whose outputs are its inputs. */
const inputsOnly: ResourceMock = () => ({});

/** Every mocked Secret is new, so that of a database has the TLS defaults. */
const secret: ResourceMock = ({ given }) =>
  given["tlsDefaults"] === undefined
    ? {}
    : {
        __caFolder: stringAt(given, "tlsDefaults", "caFolder") ?? "",
        __checksum: stringAt(given, "tlsDefaults", "checksum"),
      };

const definitions: ResourceMock = ({ given, backend, uid }) => ({
  clusterUid: stringAt(given, "clusterUid") ?? backend.uid("cluster", given["kubernetes"]),
  stackId: stringAt(given, "givenStackId") ?? uid,
  created: [],
});

/** The mock of each dynamic resource, by its type token after the prefix. */
export const resourceMocks: ReadonlyMap<string, ResourceMock> = new Map(
  Object.entries({
    "cosi:Driver": core.driver,
    "cosi:Bucket": core.bucket,
    "cosi:BucketAccess": core.bucketAccess,
    "cosi:RetainNotice": inputsOnly,
    "cosi:SettingsNotice": inputsOnly,
    "cosi:Stop": inputsOnly,
    "cosi:Deployment": core.deployment,
    "cosi:DeploymentAccess": core.deploymentAccess,
    "cosi/kubernetes:CustomResourceDefinitions": definitions,
    "cosi/kubernetes:ConfigMap": ({ uid }) => ({ uid }),
    "cosi/kubernetes:DeletionGuard": inputsOnly,
    "cosi/kubernetes:Lookup": claims.lookup,
    "cosi/kubernetes:NameGuard": inputsOnly,
    "cosi/kubernetes:Secret": secret,
    "cosi/kubernetes:WorkloadAnchor": inputsOnly,
    "cosi/controller:BucketClaim": claims.controlledClaim,
    "cosi/controller:BucketAccess": claims.controlledAccess,
    "cosi/controller:ObjectBucketClaim": claims.controlledObjectBucketClaim,
    "cosi/objectstorage:ClaimBinding": claims.claimBinding,
    "cosi/objectbucket:AdoptedClaim": claims.adoptedClaim,
    "cosi/objectbucket:Claim": claims.objectBucketClaim,
    "cosi/objectbucket:ObjectBucketBinding": () => ({ phase: "Bound" }),
    "cosi/deployment:RequestBinding": claims.requestBinding,
    "cosi/cosi20200227:BucketBinding": inputsOnly,
    "cosi/cosi20200227:ContentBinding": proposals.contentBinding,
    "cosi/cosi20200227:SourceSecret": inputsOnly,
    "cosi/cosi20200708:AccessRequestBinding": proposals.accessRequestBinding,
    "cosi/cosi20200708:AdminBucket": proposals.adminBucket,
    "cosi/cosi20200708:BucketBinding": inputsOnly,
    "cosi/cosi20200708:DefaultClassGuard": inputsOnly,
    "cosi/cosi20200708:RequestBinding": proposals.bucketRequestBinding,
  } satisfies Record<string, ResourceMock>),
);

const sharedBackend = new FakeBackend();

/** The outputs of a resource in a test that does not use `withMocks`. */
export function defaultOutputs(
  type: string,
  name: string,
  given: Record<string, unknown>,
): Record<string, unknown> {
  const uid = sharedBackend.uid(dynamicPrefix + type, name);
  const [, present] = split(given, (_key, value) => value === undefined);
  return resourceMocks.get(type)?.({ name, given: present, backend: sharedBackend, uid }) ?? {};
}
