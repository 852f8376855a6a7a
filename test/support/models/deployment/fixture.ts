import assert from "node:assert/strict";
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
import { contractsUnderTest } from "../../contracts-under-test";
import { driverName } from "../../cosi-v1alpha1";
import { FakeDriver } from "../../fake-driver";
import type { Properties } from "../../lifecycle";
import { customResourceDefinitionsProvider as definitions } from "../../providers";
import type { ProgramStack } from "../../program-stack";
import { newNamespace } from "../../kubernetes/shared-cluster";
import { ModelFixture } from "../model-fixture";
import { owner } from "../objectstorage/objects";
import { StoringDriver } from "../objectstorage/storing-driver";

export type RequestCase = "greenfield" | "static";

/** A stack with one request and one access, and its namespace. */
export interface RequestStack {
  readonly requestCase: RequestCase;
  readonly stack: ProgramStack;
  readonly namespace: string;
}

const kinds = kindsOf(defaultGroup);
const model = modelNameOf(defaultGroup);
const requestName = "orders";
const accessName = "rw";
const secretName = "rw-creds";

/** The pre-existing deployment of the static case. */
const existingId = "ledger-2019";

const programOf = (requestCase: RequestCase) => `
  const { Deployment, DeploymentAccess, DeploymentAccessClass, DeploymentClass, DeploymentRequest } = cosi.deployment;
  const deploymentClass = new DeploymentClass("gold", {
    driver, name: "gold-" + namespace, deletionPolicy: "Delete", parameters: { tier: "hot" },
  });
  const deploymentAccessClass = new DeploymentAccessClass("keys", {
    driver, name: "keys-" + namespace, authenticationType: "Key",
  });
  const source = ${requestCase === "greenfield"} ? { deploymentClass } : {
    existingDeployment: new Deployment("ledger", {
      name: "ledger-" + namespace, deploymentClass, existingDeploymentId: "${existingId}",
    }),
  };
  const deploymentRequest = new DeploymentRequest("${requestName}", { namespace, ...source });
  new DeploymentAccess("${accessName}", {
    namespace, deploymentRequest, deploymentAccessClass, credentialsSecretName: "${secretName}",
  });`;

const labelsOf = (requestCase: RequestCase) => ({
  driver: "cosi:Driver::store",
  Deployment: "v1alpha1:Deployment::ledger",
  DeploymentRequest: `v1alpha1:DeploymentRequest::${requestName}`,
  binding: `deployment:RequestBinding::${requestName}`,
  deployment: `cosi:Deployment::${requestCase === "static" ? "ledger" : requestName}`,
  DeploymentAccess: `v1alpha1:DeploymentAccess::${accessName}`,
  access: `cosi:DeploymentAccess::${accessName}`,
  Secret: `kubernetes:Secret::${accessName}`,
});

/** The components of platform.plural.sh/v1alpha1. */
export class DeploymentFixture extends ModelFixture<StoringDriver> {
  static async start(): Promise<DeploymentFixture> {
    const servers = await this.startServers(async ({ target }) => {
      await definitions.create({ kubernetes: target, model, owner });
    });
    const fake = new FakeDriver(contractsUnderTest.deployment.onWire);
    return new DeploymentFixture(servers, await new StoringDriver(driverName, fake).start());
  }

  /** A stack in a new namespace: a request, either static or with policy Delete, and an access. */
  async stack(requestCase: RequestCase = "greenfield"): Promise<RequestStack> {
    const namespace = await newNamespace(this.cluster);
    const program = this.programHead(namespace, { contract: "deployment.v1alpha1" }) + programOf(requestCase);
    return { requestCase, namespace, stack: await this.stackOf(program, labelsOf(requestCase)) };
  }

  /**
   * Asserts one new deployment (none if static), one login that matches the state and the Secret, and
   * matching objects.
   */
  async assertBound({ stack, requestCase, namespace }: RequestStack): Promise<void> {
    const { deploymentName } = stack.outputs("binding");
    const created = requestCase === "greenfield" ? [deploymentName] : [];
    assert.deepEqual([...this.driver.buckets.keys()], created);
    const access = await this.#object(kinds.deploymentAccess, { namespace, name: accessName });
    const accountId = `${accountPrefix}${access.metadata.uid}`;
    const credentials = credentialsOf(stack.outputs("access"));
    assert.deepEqual([...this.driver.accounts.keys()], [accountId]);
    assert.deepEqual(this.driver.liveKeys(), [credentials["accessKeyID"]]);

    const secret = await this.#object(secretKind, { namespace, name: secretName });
    assert.deepEqual(decoded(secretFormat, secret), credentials);
    const deployment = await this.#object(kinds.deployment, { name: String(deploymentName) });
    assert.deepEqual(deployment["status"], { ready: true, deploymentID: created[0] ?? existingId });
    const request = await this.#object(kinds.deploymentRequest, { namespace, name: requestName });
    assert.deepEqual(request["status"], { ready: true, deploymentName });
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

  async #object(
    kind: KubernetesKind,
    reference: { namespace?: string; name: string },
  ): Promise<KubernetesObject> {
    const found = await this.cluster.client.get(kind, reference);
    return found ?? assert.fail(`there is no ${kind.kind}`);
  }
}

/** The account's only credentials entry. */
function credentialsOf({ credentials }: Properties): Properties {
  const [entry] = Object.values(isRecord(credentials) ? credentials : {});
  return isRecord(entry) ? entry : {};
}
