// The tests of a claim that moves to another namespace. Each follows a message as it is printed.
import assert from "node:assert/strict";
import { printedMove } from "../../leave-data";
import type { TestCluster } from "../../sequences/stores/test-cluster";
import { advised, type ScriptStack } from "./script-stack";
import { bucket, database, type Kind, type Secret } from "./servers";

interface ClaimModel {
  readonly title: string;
  readonly kind: Kind;
  /** A claim with its access. @param inputs The claim's policy and any others. */
  readonly program: (namespace: string, inputs: string) => string;
  readonly policyInput: string;
  /** Matches the whole advice. Its group has the inputs that name the bucket. */
  readonly advice: RegExp;
  /** The program after that advice. */
  readonly advisedProgram: (namespace: string, inputs: string) => string;
  /** What the application reads from its Secret. */
  readonly login: (secret: Secret) => Secret;
}

const cosiProgram = (claim: string, access = "") => `
  const { Bucket, BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
  const [protocols, settings] = [["S3"], { emptyOnDelete: true }];
  const bucketClass = new BucketClass("gold", { driver });
  const bucketAccessClass = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
  const bucketClaim = new BucketClaim("shop", { protocols, ${claim} });
  new BucketAccess("shop", {
    namespace: bucketClaim.namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "shop", ${access}
  });`;

export const bucketClaim: ClaimModel = {
  title: "BucketClaim",
  kind: bucket,
  program: (namespace, inputs) => cosiProgram(`namespace: "${namespace}", bucketClass, settings, ${inputs}`),
  policyInput: "deletionPolicy",
  advice:
    /declare a static Bucket with (existingBucketId: "\S+"), whose own name must differ from the bucket's\. Then pass it to the BucketClaim as existingBucket, without the class, and set bucketInfoName: "id" on the claim's accesses\. Move the claim's class .* repeat its protocols there\. Move any settings there too, and remove any deletionPolicy, bucketName/,
  advisedProgram: (namespace, inputs) =>
    cosiProgram(
      `namespace: "${namespace}", existingBucket: new Bucket("old", { bucketClass, protocols, settings, ${inputs} })`,
      'bucketInfoName: "id"',
    ),
  login({ BucketInfo = "" }) {
    const { bucketName, secretS3 } = (
      JSON.parse(BucketInfo) as { spec: { bucketName: string; secretS3: Record<string, string> } }
    ).spec;
    const { endpoint = "", region = "", accessKeyID = "", accessSecretKey = "" } = secretS3;
    return {
      BUCKET_NAME: bucketName,
      S3_ENDPOINT_URL: endpoint,
      AWS_REGION: region,
      AWS_ACCESS_KEY_ID: accessKeyID,
      AWS_SECRET_ACCESS_KEY: accessSecretKey,
    };
  },
};

const rookProgram = (namespace: string, inputs: string) => `
  const storageClass = new cosi.objectbucket.StorageClass("gold", { driver });
  new cosi.objectbucket.ObjectBucketClaim("shop", {
    namespace: "${namespace}", storageClass, emptyOnDelete: true,
    extraKeys: { secret: { S3_ENDPOINT_URL: "endpointUrl", AWS_REGION: "region", BUCKET_NAME: "bucketName" } }, ${inputs}
  });`;

export const objectBucketClaim: ClaimModel = {
  title: "ObjectBucketClaim",
  kind: bucket,
  program: (namespace, inputs) =>
    rookProgram(namespace, inputs.includes("bucketName") ? inputs : `generateBucketName: "shop", ${inputs}`),
  policyInput: "reclaimPolicy",
  advice:
    /set (bucketName: "\S+" and onExistingBucket: "adopt") on the claim, and remove any generateBucketName/,
  advisedProgram: (namespace, inputs) =>
    rookProgram(namespace, `reclaimPolicy: "Retain", ${inputs.replace(" and ", ", ")}`),
  login: (secret) => secret,
};

const deploymentProgram = (namespace: string, request: string) => `
  const { Deployment, DeploymentAccess, DeploymentAccessClass, DeploymentClass, DeploymentRequest } = cosi.deployment;
  const deploymentClass = new DeploymentClass("databases", { driver });
  const deploymentAccessClass = new DeploymentAccessClass("logins", { driver, authenticationType: "Key" });
  const deploymentRequest = new DeploymentRequest("shop", { namespace: "${namespace}", ${request} });
  new DeploymentAccess("shop", {
    namespace: "${namespace}", deploymentRequest, deploymentAccessClass, credentialsSecretName: "shop"
  });`;

export const deploymentRequest: ClaimModel = {
  title: "DeploymentRequest",
  kind: database,
  program: (namespace, inputs) => deploymentProgram(namespace, `deploymentClass, ${inputs}`),
  policyInput: "deletionPolicy",
  advice:
    /declare a static Deployment with (existingDeploymentId: "\S+"), whose own name must differ .* as existingDeployment, without the class\. Move the request's class .* Remove any deletionPolicy/,
  advisedProgram: (namespace, inputs) =>
    deploymentProgram(namespace, `existingDeployment: new Deployment("old", { deploymentClass, ${inputs} })`),
  login: (secret) => secret,
};

export interface Setting {
  stack(kind: Kind): Promise<ScriptStack>;
  cluster(): TestCluster;
}

const [from, to] = ["staging", "staging-other"];

export function describeMoves(model: ClaimModel, setting: Setting): void {
  const { kind, program, advice, advisedProgram } = model;
  const [deleting, retaining] = [`${model.policyInput}: "Delete"`, `${model.policyInput}: "Retain"`];
  const loginIn = async (namespace: string) =>
    model.login((await setting.cluster().secrets()).get(`${namespace}/shop`) ?? {});

  let stack: ScriptStack;

  async function deployWithData(inputs: string): Promise<void> {
    await stack.up(program(from, inputs));
    await kind.write(await loginIn(from));
  }

  async function assertKeepsData(moved: string): Promise<void> {
    assert.doesNotMatch(await stack.up(moved), /new, empty|To use it again/);
    assert.ok(await kind.hasData(await loginIn(to)));
  }

  describe(`the ${model.title} that moves to another namespace`, () => {
    beforeEach(async () => {
      stack = await setting.stack(kind);
    });
    afterEach(() => stack.destroy());

    it("is rejected under Delete with the changed input, and with the steps that take the data along", async () => {
      await deployWithData(deleting);
      const error = await stack.fails(program(to, deleting));
      assert.match(
        error,
        /\[DataProtected\].* because of namespace, and .* to "Retain" and run pulumi up before/,
      );
      await stack.up(program(from, retaining));
      await assertKeepsData(advisedProgram(to, advised(error, advice)));
    });

    it("gets an empty bucket under Retain only on purpose, and both messages lead back to the data [DATA-019]", async () => {
      await deployWithData(retaining);
      const error = await stack.fails(program(to, retaining));
      assert.ok(await kind.hasData(await loginIn(from)));
      const output = await stack.up(program(to, retaining), { leaveData: printedMove(error) });
      assert.equal(await kind.hasData(await loginIn(to)), false);
      const inputs = advised(advised(error, /new, empty.* To keep using the data, (.*)/), advice);
      assert.equal(advised(advised(output, /^Retained .* To use it again, (.*)/m), advice), inputs);
      await stack.up(advisedProgram(to, inputs));
      assert.ok(await kind.hasData(await loginIn(to)));
    });

    if (model === objectBucketClaim) {
      it("keeps a bucket that the claim names, without a stop", async () => {
        const named = 'bucketName: "orders"';
        await deployWithData(`${deleting}, ${named}`);
        assert.doesNotMatch(await stack.fails(program(to, `${deleting}, ${named}`)), advice);
        await stack.up(program(from, `${retaining}, ${named}`));
        await assertKeepsData(program(to, `${retaining}, ${named}`));
      });

      it("is rejected in the same way for a new name, before any step [OBC-077]", async () => {
        await stack.up(program(from, deleting));
        assert.match(
          // The fault would fail the first create, update or delete with another error.
          await stack.fails(program(from, `${deleting}, name: "renamed"`), { stepFault: { at: 1 } }),
          /\[DataProtected\].* because of name,.*reclaimPolicy Delete.*reclaimPolicy .*"Retain".*pulumi up/,
        );
      });
    }

    if (model === bucketClaim) {
      it("cannot request its bucketName again, and the error leads to the data", async () => {
        const inputs = `${retaining}, bucketName: "orders"`;
        await deployWithData(inputs);
        assert.match(
          await stack.fails(program(to, inputs)),
          /\[BucketNameInUse\].* because of namespace\. .* static Bucket with existingBucketId, .* remove any deletionPolicy, bucketName/,
        );
        await assertKeepsData(advisedProgram(to, 'existingBucketId: "orders"'));
      });

      it("names the changed input of its other replacements too", async () => {
        await stack.up(program(from, deleting));
        for (const [input, cause] of [
          ['name: "store"', "name"],
          ['bucketName: "orders"', "bucketName"],
          ['protocols: ["S3", "GCS"]', "a change to the claim's bucketClass, existingBucket or protocols"],
        ] as const)
          assert.equal(
            advised(await stack.fails(program(from, `${deleting}, ${input}`)), /because of (.*?), and its/),
            cause,
          );
      });
    }
  });
}
