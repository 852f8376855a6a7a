import type * as pulumi from "@pulumi/pulumi";
import type { Credentials } from "../../provider/contracts/credentials/credentials";
import { ComponentResource } from "../kubernetes/component-resource";
import type { TokenVolume, TokenVolumeMount } from "../secrets/token-volume";

/** A component that writes credentials to a Secret for a workload. */
export abstract class AppComponent extends ComponentResource {
  /** For the `envFrom` of a container. */
  declare readonly envFrom: pulumi.Output<{ secretRef: { name: string } }[]>;
  /** For the annotations of a Pod template. They change with the Secret, which restarts the Pods. */
  declare readonly podAnnotations: pulumi.Output<Record<string, string>>;
  /** Namespace of the Secret. */
  declare readonly namespace: pulumi.Output<string>;
  /** Name of the Secret. A preview knows it before the Secret exists, so `Secret.get` on it fails in the first preview. */
  declare readonly secretName: pulumi.Output<string>;
  /** The value in `podAnnotations`. */
  declare readonly checksum: pulumi.Output<string>;
}

/** A volume of a Pod with the CA of a database server. */
export interface CaVolume {
  /** Differs between Secrets, so that a Pod can have the volumes of several. */
  name: string;
  /** The key `ca.crt` of the Secret. With `secretMountPath`, all of its keys. */
  secret: { secretName: string; items?: { key: string; path: string }[] };
}

/** Mounts a {@link CaVolume} where `PGSSLROOTCERT` points. */
export interface CaVolumeMount {
  /** Name of the volume. */
  name: string;
  /** The folder of `ca.crt`. */
  mountPath: string;
  /** Always true. */
  readOnly: boolean;
}

/** The outputs with which a workload uses an `AppDatabase` or an `AppDatabaseAccess`. */
export abstract class AppLogin extends AppComponent {
  /** The login's name, as in `PGUSER`. It changes with every rotation. Empty if the driver returns none. */
  declare readonly username: pulumi.Output<string>;
  /** The server's host, as in `PGHOST`. Secret if the Driver's input is. Empty if the driver returns none. */
  declare readonly host: pulumi.Output<string>;
  /** The server's port, as in `PGPORT`. Secret if the Driver's input is. Empty if the driver returns none. */
  declare readonly port: pulumi.Output<string>;
  /** The database's name, as in `PGDATABASE`. Secret if its input is. Empty if the driver returns none. */
  declare readonly databaseName: pulumi.Output<string>;
  /** For the `volumes` of a Pod: the server's CA. Empty unless the Secret refers to its `ca.crt`. */
  declare readonly volumes: pulumi.Output<CaVolume[]>;
  /** For the `volumeMounts` of a container. Empty if `volumes` is. */
  declare readonly volumeMounts: pulumi.Output<CaVolumeMount[]>;
}

/** The outputs with which a workload uses an `AppBucket` or an `AppBucketAccess`. */
export abstract class AppWorkload extends AppComponent {
  /** Name of the bucket at the store. With `additionalBuckets`, of the main one. */
  declare readonly bucketName: pulumi.Output<string>;
  /** For the `volumes` of a Pod: the token of its ServiceAccount. Empty without `serviceAccountName`. */
  declare readonly volumes: pulumi.Output<TokenVolume[]>;
  /** For the `volumeMounts` of a container. Empty without `serviceAccountName`. */
  declare readonly volumeMounts: pulumi.Output<TokenVolumeMount[]>;
  /** URL of the store. */
  declare readonly endpoint: pulumi.Output<string>;
  /** Region of the store. */
  declare readonly region: pulumi.Output<string>;
  /** Empty with `serviceAccountName`. Secret. */
  declare readonly accessKeyId: pulumi.Output<string>;
  /** Empty with `serviceAccountName`. Secret. */
  declare readonly secretAccessKey: pulumi.Output<string>;
  /** Everything that the source returned. Secret. */
  declare readonly credentials: pulumi.Output<Credentials>;
}

/** The outputs that describe a workload's bucket, key and Secret. */
export type WorkloadOutputs = Omit<AppWorkload, keyof ComponentResource>;
