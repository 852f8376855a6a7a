import * as pulumi from "@pulumi/pulumi";
import { ConfigMap } from "../../provider/resources/kubernetes/config-map";
import { Secret } from "../../provider/resources/kubernetes/secret-resource";
import { additionalStateOf } from "../../provider/models/objectbucket/records";
import type { AdoptedClaim } from "../../provider/models/objectbucket/adopted-claim";
import { labelsOf } from "../../provider/models/objectbucket/claim-object";
import {
  apiVersion,
  finalizer,
  modelName,
  objectBucketClaimKind,
} from "../../provider/models/objectbucket/kinds";
import { ObjectBucketBinding } from "../../provider/models/objectbucket/object-bucket-binding";
import type { ObjectScope } from "../kubernetes/custom-resource";
import { sameNames, ignoreChangesFor } from "../kubernetes/ignored-changes";
import {
  configMapKeys,
  extraConfigMapKeys,
  extraSecretKeys,
  noAccount,
  presentSecretKeys,
  secretKeys,
  type BucketConnection,
} from "../secrets/object-bucket-keys";
import type { ObjectBucketClaimArgs } from "./claim-args";
import type { Granted, DeclaredClaim } from "./declared-claim";
import { dataInputs, secretCustomizer } from "../secrets/secret-content";

/** Declares the Secret and ConfigMap, then the binding that writes the ObjectBucket and the claim's phase. */
export function bind(
  scope: ObjectScope,
  args: ObjectBucketClaimArgs,
  { claim, reference, copy, policy, options }: DeclaredClaim,
  {
    granted,
    connection,
    adopted,
  }: { granted: Granted; connection: pulumi.Output<BucketConnection>; adopted: AdoptedClaim | undefined },
): { bound: ObjectBucketBinding; written: [Secret, ConfigMap]; checksum: pulumi.Output<string | null> } {
  const { component, logicalName, resource, installation } = scope;
  const { target: kubernetes, owner } = installation;
  const metadata = ignoreChangesFor(scope, sameNames("annotations", "labels"));
  const plainClass = pulumi.unsecret(copy);
  const { labels = {}, annotations } = args;
  const common = {
    kubernetes,
    namespace: reference.namespace,
    owner: {
      apiVersion,
      kind: objectBucketClaimKind.kind,
      name: reference.name,
      uid: reference.uid,
      currentUid: reference.currentUid,
      blockOwnerDeletion: true,
    },
    // An adopted claim's objects keep their metadata.
    ...(adopted === undefined
      ? {
          labels: pulumi
            .all([labels, claim.provisioner])
            .apply(([own, provisioner]) => labelsOf(own, provisioner)),
          ...(annotations === undefined ? {} : { annotations }),
        }
      : {}),
    finalizer,
  };
  const sets = options.keySets;
  const { accessKeyId, secretAccessKey } = granted;
  const keys = pulumi.output({ accessKeyId, secretAccessKey });
  const { extraKeys = {}, secretAnnotations } = args;
  const reservedKeys = Object.keys({ ...secretKeys(sets, noAccount), ...extraKeys.secret });
  const customize = secretCustomizer(scope, args, { reservedKeys });
  const { data, checksum, additions } = customize({
    data: pulumi.all([keys, connection]).apply(([account, known]) => ({
      ...secretKeys(sets, account),
      ...extraSecretKeys(extraKeys.secret, account, known),
    })),
    checksum: granted.checksum,
    connection: () =>
      pulumi
        .all([keys, connection, granted.extra?.(), granted.prefix?.()])
        .apply(([account, known, extra, prefix]) => ({
          ...account,
          ...known,
          extra,
          prefix,
          endpoint: known.endpoint.url,
        })),
  });
  const secret = new Secret(
    logicalName,
    {
      ...common,
      name: claim.secretName,
      ...dataInputs({
        additions,
        data:
          adopted === undefined
            ? data
            : pulumi
                .all([adopted.secretData, keys, data])
                .apply(([found, account, own]) => ({ ...presentSecretKeys(found, account), ...own })),
      }),
      ...(secretAnnotations === undefined
        ? {}
        : {
            annotations: pulumi
              .all([common.annotations, secretAnnotations])
              .apply(([shared, own]) => ({ ...shared, ...own })),
          }),
      restartWorkloads: args.restartWorkloads,
      model: modelName,
    },
    { parent: component, dependsOn: [granted.resource], ...metadata },
  );
  const configMap = new ConfigMap(
    logicalName,
    {
      ...common,
      name: claim.configMapName,
      data: pulumi.all([connection, adopted?.configMapData]).apply(([known, found]) => ({
        ...found,
        ...configMapKeys(sets, known),
        ...extraConfigMapKeys(extraKeys.configMap, known),
      })),
    },
    { parent: component, dependsOn: [granted.resource], ...metadata },
  );
  const bound = new ObjectBucketBinding(
    logicalName,
    {
      kubernetes,
      owner,
      resource,
      claim: reference,
      name: claim.objectBucketName,
      ...scope.metadata,
      provisioner: claim.provisioner,
      storageClassName: claim.storageClassName,
      reclaimPolicy: policy ?? plainClass.apply(({ reclaimPolicy }) => reclaimPolicy),
      endpoint: pulumi
        .all([connection, claim.additionalConfig])
        .apply(([{ endpoint, ...known }, config]) => ({
          host: endpoint.host,
          port: endpoint.port,
          ssl: endpoint.ssl,
          bucketName: known.bucketName,
          region: known.region,
          subRegion: known.subRegion,
          additionalConfig: config ?? {},
        })),
      additionalState:
        adopted?.additionalState ??
        pulumi
          .all([options.driver.driverName, granted.bucketId, granted.accountId, plainClass])
          .apply(([driverName, bucketId, accountId, { parameters }]) =>
            additionalStateOf({ driverName, bucketId, accountId }, parameters),
          ),
      dialect: args.dialect ?? "rook",
      adopt: options.adopt,
    },
    {
      parent: component,
      dependsOn: [secret, configMap],
      ...ignoreChangesFor(scope, sameNames("annotations", "labels", "reclaimPolicy")),
    },
  );
  return { bound, written: [secret, configMap], checksum };
}
