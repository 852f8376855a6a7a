import type * as pulumi from "@pulumi/pulumi";
import type { CredentialEntries } from "../../provider/contracts/credentials/reader";
import type { BucketAccessRotation } from "../../provider/resources/bucket-access/bucket-access";
import { LayoutError } from "../../provider/resources/bucket-access/secret-layouts";
import type { DeletionPolicy } from "../../provider/resources/bucket/state";
import { DeploymentAccess } from "../../provider/resources/deployment-access/deployment-access";
import { Deployment } from "../../provider/resources/deployment/deployment";
import type { Driver } from "../../provider/resources/driver/driver";
import { select } from "../../provider/util/select";
import { withoutNulls } from "../../provider/util/values";
import { ignoreChangesFor, sameNames } from "../kubernetes/ignored-changes";
import type { ClusterArgs } from "../kubernetes/installation";
import { direct } from "../kubernetes/public-outputs";
import { replaceableKey } from "../kubernetes/replaceable";
import { validateInput } from "../kubernetes/validation";
import { entryKeys } from "../secrets/driver-keys";
import { secretCustomizer, type SecretKeysArgs } from "../secrets/secret-content";
import { appSecret } from "./app-secret";
import { AppComponent } from "./app-workload";
import { createScope, requireArguments } from "./scope";
import { clusterTarget, secretTarget } from "./secret-target";
import { secretLocation } from "./storage";

/** Arguments of {@link AppDatabase}. */
export interface AppDatabaseArgs extends ClusterArgs, SecretKeysArgs {
  /** Namespace of the workload. It must exist. A change keeps the database and the password. */
  namespace: pulumi.Input<string>;
  /** `deployment-driver-postgres`, or a driver that also accepts `mode: admin` and returns `DATABASE_URL`. */
  driver: Driver;
  /**
   * Whether deleting the component deletes the database. The bundled driver deletes a database that has tables only if
   * it was created with `parameters: { onDelete: "drop" }`.
   *
   * @default "Retain"
   */
  deletionPolicy?: pulumi.Input<DeletionPolicy>;
  /**
   * Rejects a replacement that would delete the database. To allow one, first apply `false` in a separate update.
   *
   * @default true
   */
  protectData?: pulumi.Input<boolean>;
  /**
   * Adopts an existing database. It is never deleted.
   *
   * @default the driver creates a database
   */
  existingDeploymentId?: pulumi.Input<string>;
  /**
   * Driver-specific parameters of the database. A change replaces it with an empty one.
   *
   * @default the driver's defaults
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * When to rotate the role and its password. The old role is dropped after the Secret and its workloads are updated.
   *
   * @default no rotation
   */
  rotation?: BucketAccessRotation;
  /**
   * When the Secret's data changes, restarts the Deployments, StatefulSets and DaemonSets whose Pods use it, whoever
   * deployed them. Workloads that have `podAnnotations` are skipped. Setting this input restarts nothing.
   *
   * @default false
   */
  restartWorkloads?: pulumi.Input<boolean>;
  /**
   * Name of the Secret. A change keeps the database and the password.
   *
   * @default the component's name; renaming the component with an alias does not change it
   */
  secretName?: pulumi.Input<string>;
  /**
   * Adopts an existing Secret of that name in place, unless a controller or another component owns it. Its other keys
   * are kept, and removing the component restores the overwritten values. If a Pulumi resource declares the Secret,
   * first apply `retainOnDelete` to that resource.
   *
   * @default false
   */
  adoptSecret?: pulumi.Input<boolean>;
  /**
   * Adds keys of your choice to the Secret: `{ DB_PASSWORD: "PGPASSWORD" }`. The variables are `DATABASE_URL`, `PGHOST`,
   * `PGPORT`, `PGDATABASE`, `PGUSER`, `PGPASSWORD` and `PGSSLMODE`, and with a private CA `caBundle` and `caFile`.
   *
   * @default none
   */
  secretKeys?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * Maps keys to templates that use the variables of `secretKeys`: `{ "db.yaml": "url: {{ DATABASE_URL | yaml }}" }`.
   * The filters are `json`, `yaml`, `shell`, `url`, `xml` and `base64`.
   *
   * @default none
   */
  secretTemplates?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * Labels of the Secret.
   *
   * @default none
   */
  secretLabels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * Confirms that the Secret moves to another cluster. It is the UID of that cluster's `kube-system` namespace, and can
   * be removed after the update.
   *
   * @default the cluster that the state records
   */
  clusterUid?: pulumi.Input<string>;
}

const reservedKeys = ["DATABASE_URL", "PGHOST", "PGPORT", "PGDATABASE", "PGUSER", "PGPASSWORD", "PGSSLMODE"];

/**
 * A database, a role for it, and a Secret that a workload reads with `envFrom`.
 *
 * The Secret has `DATABASE_URL`, `PGHOST`, `PGPORT`, `PGDATABASE`, `PGUSER`, `PGPASSWORD` and `PGSSLMODE`. The role can
 * run migrations, also on the tables that it created before a rotation.
 *
 * @example
 * ```ts
 * const orders = new cosi.AppDatabase("orders", { namespace: "shop", driver: postgres });
 * // In the Pod template: envFrom: orders.envFrom, and annotations: orders.podAnnotations
 * ```
 */
export class AppDatabase extends AppComponent {
  /** @internal */
  static readonly __pulumiType = "cosi:index:AppDatabase";

  /** The driver's id for the database, which `existingDeploymentId` takes. */
  readonly deploymentId: pulumi.Output<string>;

  constructor(name: string, args: AppDatabaseArgs, opts?: pulumi.ComponentResourceOptions) {
    super(AppDatabase.__pulumiType, name, opts);
    const named = { component: this, logicalName: name };
    requireArguments(named, "AppDatabase", args);
    const given = withoutNulls(args);
    const { driver, existingDeploymentId } = given;
    const place = { namespace: given.namespace, cluster: select(given, ["kubeconfig", "context"]) };
    const scope = createScope(named, place, opts, ["deletionPolicy", "protectData"]);
    const declareSecret = appSecret(scope, given);
    const customize = secretCustomizer(scope, given, { reservedKeys, driverDefined: true });
    const __secretTarget = secretTarget(scope);
    const deployment = new Deployment(
      name,
      {
        driver,
        __secretTarget,
        ...(existingDeploymentId === undefined ? {} : { existingDeploymentId: direct(existingDeploymentId) }),
        ...select(given, ["deletionPolicy", "protectData", "parameters"]),
      },
      { parent: this, ...ignoreChangesFor(scope, sameNames("deletionPolicy", "protectData")) },
    );
    const { credentials, checksum } = new DeploymentAccess(
      name,
      {
        deployment,
        // The tables of an `admin` account belong to a shared role, so its successor can alter them.
        parameters: { mode: "admin" },
        workloadSecret: secretLocation(scope, given),
        __secretTarget,
        ...select(given, ["rotation"]),
      },
      { parent: this, transformations: [replaceableKey], ...ignoreChangesFor(scope, sameNames("rotation")) },
    );
    const { data } = customize({ data: validateInput(scope, credentials, connectionVariables), checksum });
    const { outputs, publish } = declareSecret(clusterTarget(scope, driver), data);
    Object.assign(this, outputs);
    this.deploymentId = publish(deployment.deploymentId);
    this.registerOutputs({ deploymentId: this.deploymentId, secretName: this.secretName });
  }
}

/** The values stay as the driver returned them, which is how a revoke detects a Secret with the old password. */
function connectionVariables(credentials: CredentialEntries): Record<string, string> {
  const variables = entryKeys(credentials);
  if ((variables["DATABASE_URL"] ?? "") !== "") return variables;
  throw new LayoutError(
    "The driver did not return a single credential entry with DATABASE_URL. Use deployment-driver-postgres, or " +
      "declare a deployment.DeploymentRequest and a deployment.DeploymentAccess instead.",
  );
}
