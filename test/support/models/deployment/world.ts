import assert from "node:assert/strict";
import * as fs from "node:fs";
import {
  deploymentProvider,
  deploymentAccessProvider as accessProvider,
  driverProvider,
  customResourceDefinitionsProvider as definitions,
  secretProvider,
  deploymentRequestBindingProvider as bindingProvider,
} from "../../providers";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import {
  accountPrefix,
  defaultGroup,
  finalizers,
  kindsOf,
  modelNameOf,
} from "../../../../provider/models/deployment/kinds";
import { isRecord } from "../../../../provider/util/values";
import { cluster, newNamespace, stackId, type Cluster } from "../../kubernetes/shared-cluster";
import { owner } from "../objectstorage/objects";
import { contractsUnderTest } from "../../contracts-under-test";
import { driverName } from "../../cosi-v1alpha1";
import { FakeDriver } from "../../fake-driver";
import type { ApiProxy } from "../../faults/api-proxy";
import { ClusterProxy } from "../../faults/cluster-proxy";
import { programObject } from "../../faults/program-object";
import { SmallStack, type ProgramResource } from "../../faults/small-stack";
import type { Properties } from "../../lifecycle";
import { closeConnections } from "../../run";
import { quickSettings } from "../../settings";
import { StoringDriver } from "../objectstorage/storing-driver";

export type RequestCase = "greenfield" | "static";

/** A stack with one request and one access, and its namespace. */
export interface RequestStack {
  readonly requestCase: RequestCase;
  readonly stack: SmallStack;
  readonly namespace: string;
}

const kinds = kindsOf(defaultGroup);
const model = modelNameOf(defaultGroup);
const requestName = "orders";
const accessName = "rw";
const secretName = "rw-creds";

/** The pre-existing deployment of the static case. */
const existingId = "ledger-2019";

/**
 * A stateful fake driver and a real API server behind a fault proxy. Programs contain the resources of the
 * platform.plural.sh/v1alpha1 components. Writes that `@pulumi/kubernetes` would send bypass the proxy.
 */
export class RequestWorld {
  private constructor(
    readonly cluster: Cluster,
    readonly driver: StoringDriver,
    private readonly proxy: ClusterProxy,
  ) {}

  static async start(): Promise<RequestWorld> {
    const real = await cluster();
    await definitions.create({ kubernetes: real.target, model, owner });
    const fake = new FakeDriver(contractsUnderTest.deployment.onWire);
    const driver = await new StoringDriver(driverName, fake).start();
    return new RequestWorld(real, driver, await ClusterProxy.start(real));
  }

  get api(): ApiProxy {
    return this.proxy.api;
  }

  async stop(): Promise<void> {
    await closeConnections();
    this.driver.fake.stop();
    await this.proxy.stop();
  }

  /** A stack in a new namespace: a request, either static or with policy Delete, and an access. */
  async stack(requestCase: RequestCase): Promise<RequestStack> {
    const namespace = await newNamespace(this.cluster);
    return { requestCase, namespace, stack: new SmallStack(this.#program(requestCase, namespace)) };
  }

  /**
   * Asserts one new deployment (none if static), one login that matches the state and the Secret, and
   * matching objects.
   */
  async assertBound({ stack, requestCase, namespace }: RequestStack): Promise<void> {
    const { deploymentName } = stack.outputs("binding");
    const created = requestCase === "greenfield" ? [deploymentName] : [];
    assert.deepEqual([...this.driver.buckets.keys()], created);
    const accountId = `${accountPrefix}${String(stack.outputs("DeploymentAccess")["uid"])}`;
    const credentials = credentialsOf(stack.outputs("access"));
    assert.deepEqual([...this.driver.accounts.keys()], [accountId]);
    assert.deepEqual(this.driver.liveKeys(), [credentials["accessKeyID"]]);

    const secret = await this.#object(secretKind, { namespace, name: secretName });
    assert.deepEqual(decoded(secretFormat, secret), credentials);
    const deployment = await this.#object(kinds.deployment, { name: String(deploymentName) });
    assert.deepEqual(deployment["status"], { ready: true, deploymentID: created[0] ?? existingId });
    const request = await this.#object(kinds.deploymentRequest, { namespace, name: requestName });
    assert.deepEqual(request["status"], { ready: true, deploymentName });
    const access = await this.#object(kinds.deploymentAccess, { namespace, name: accessName });
    assert.deepEqual(access["status"], { accountID: accountId, accessGranted: true });
    const held = [secret, request, access].map(({ metadata }) => metadata.finalizers);
    assert.deepEqual(held, [[finalizers.secret], [finalizers.claim], [finalizers.access]]);
    assert.deepEqual(
      [...(deployment.metadata.finalizers ?? [])].sort(),
      [finalizers.bucket, finalizers.bucketInUse].sort(),
    );
  }

  /**
   * Asserts that nothing remains in the state, the driver or the namespace. A custom resource blocked by a
   * finalizer would already have failed the run.
   */
  async assertNothingLeft({ stack, namespace }: RequestStack): Promise<void> {
    assert.deepEqual([...stack.state().keys()], []);
    assert.deepEqual([this.driver.buckets.size, this.driver.accounts.size], [0, 0]);
    assert.deepEqual(await this.cluster.client.list(secretKind, { namespace }), []);
  }

  /** Removes a test's hooks and leftovers. */
  reset(): void {
    this.api.at = () => undefined;
    this.api.atRead = () => undefined;
    this.driver.forget();
    this.driver.buckets.clear();
    this.driver.accounts.clear();
  }

  async #object(
    kind: KubernetesKind,
    reference: { namespace?: string; name: string },
  ): Promise<KubernetesObject> {
    const found = await this.cluster.client.get(kind, reference);
    return found ?? assert.fail(`there is no ${kind.kind}`);
  }

  #program(requestCase: RequestCase, namespace: string): readonly ProgramResource[] {
    const settings = quickSettings(this.driver.fake.endpoint, "deployment.v1alpha1");
    const kubernetes = { kubeconfig: fs.readFileSync(this.api.kubeconfig, "utf8"), stackId };
    const common = { kubernetes, owner, model };
    const parameters = { tier: "hot" };
    const staticName = `ledger-${namespace}`;
    const isStatic = requestCase === "static";
    type Outputs = (name: string) => Properties;
    const driver = (outputs: Outputs): Properties => ({
      ...settings,
      driverName,
      seed: outputs("driver")["seed"],
    });
    const request = (outputs: Outputs): Properties => ({
      namespace,
      name: requestName,
      uid: outputs("DeploymentRequest")["uid"],
    });
    const deploymentName = (outputs: Outputs): unknown =>
      isStatic ? staticName : outputs("binding")["deploymentName"];
    const deployment = (outputs: Outputs): Properties => ({
      name: deploymentName(outputs),
      uid: isStatic ? outputs("Deployment")["uid"] : outputs("binding")["deploymentUid"],
    });
    const requestResources: readonly ProgramResource[] = [
      programObject(this.cluster, "DeploymentRequest", kinds.deploymentRequest, () => ({
        namespace,
        name: requestName,
        spec: isStatic ? { existingDeploymentName: staticName } : { deploymentClassName: "gold" },
      })),
      {
        name: "binding",
        provider: bindingProvider,
        inputs: (outputs) => ({
          ...common,
          resource: requestName,
          request: request(outputs),
          ...(isStatic
            ? { existingDeploymentName: staticName }
            : {
                deploymentClass: { name: "gold", driverName, deletionPolicy: "Delete", parameters },
                deploymentFields: { deletionPolicy: "Delete" },
              }),
        }),
      },
    ];
    const staticObject = programObject(this.cluster, "Deployment", kinds.deployment, () => ({
      name: staticName,
      spec: {
        driverName,
        deploymentClassName: "gold",
        deletionPolicy: "Retain",
        parameters,
        existingDeploymentID: existingId,
      },
    }));
    const deploymentResources: readonly ProgramResource[] = [
      ...(isStatic ? [staticObject] : []),
      {
        name: "deployment",
        provider: deploymentProvider,
        inputs: (outputs) => ({
          driver: driver(outputs),
          logicalName: namespace,
          ...(isStatic
            ? { existingDeploymentId: existingId }
            : { name: deploymentName(outputs), deletionPolicy: "Delete" }),
          deploymentClassName: "gold",
          parameters,
          objects: {
            ...common,
            claim: isStatic ? null : request(outputs),
            bucket: deployment(outputs),
          },
        }),
      },
    ];
    return [
      { name: "driver", provider: driverProvider, inputs: () => ({ ...settings, logicalName: namespace }) },
      // A static Deployment exists before its request.
      ...(isStatic
        ? [...deploymentResources, ...requestResources]
        : [...requestResources, ...deploymentResources]),
      programObject(this.cluster, "DeploymentAccess", kinds.deploymentAccess, () => ({
        namespace,
        name: accessName,
        spec: {
          deploymentRequestName: requestName,
          deploymentAccessClassName: "keys",
          credentialsSecretName: secretName,
        },
      })),
      {
        name: "access",
        provider: accessProvider,
        inputs: (outputs) => ({
          driver: driver(outputs),
          logicalName: `${namespace}-rw`,
          name: `${accountPrefix}${String(outputs("DeploymentAccess")["uid"])}`,
          deploymentName: outputs("deployment")["name"],
          deploymentId: outputs("deployment")["deploymentId"],
          deploymentInfo: outputs("deployment")["deploymentInfo"],
          objects: {
            ...common,
            access: { namespace, name: accessName, uid: outputs("DeploymentAccess")["uid"] },
            bucket: deployment(outputs),
            claim: { namespace, name: requestName },
            secretName,
            staticBucket: isStatic,
          },
        }),
      },
      {
        name: "Secret",
        provider: secretProvider,
        inputs: (outputs) => ({
          kubernetes,
          namespace,
          name: secretName,
          owner: {
            apiVersion: kinds.apiVersion,
            kind: kinds.deploymentAccess.kind,
            name: accessName,
            uid: outputs("DeploymentAccess")["uid"],
          },
          data: credentialsOf(outputs("access")),
          finalizer: finalizers.secret,
          model,
          stack: owner,
        }),
      },
    ];
  }
}

/** The account's only credentials entry. */
function credentialsOf({ credentials }: Properties): Properties {
  const [entry] = Object.values(isRecord(credentials) ? credentials : {});
  return isRecord(entry) ? entry : {};
}
