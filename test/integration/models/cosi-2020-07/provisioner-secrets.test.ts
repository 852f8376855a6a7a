import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import {
  provisionerSecrets,
  type SecretSource,
} from "../../../../provider/models/cosi-2020-07/provisioner-secrets";
import { assertCode, errorWith } from "../../../support/errors";
import { asNobody, cluster, newNamespace, type Cluster } from "../../../support/kubernetes/shared-cluster";
import { ctx } from "../../../support/run";

const secretParameters = (name: string, namespace: string) => ({
  "cosi.io/provisioner-secret-name": name,
  "cosi.io/provisioner-secret-namespace": namespace,
});

describe("the Secret sent to a provisioner", function () {
  this.timeout(120_000);
  let kube: Cluster;
  let namespace: string;

  before(async () => {
    kube = await cluster();
  });

  beforeEach(async () => {
    namespace = await newNamespace(kube);
  });

  const makeSecret = (name: string, data: Record<string, string | Uint8Array>) =>
    kube.client.create(secretKind, {
      metadata: { name, namespace },
      data: Object.fromEntries(
        Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString("base64")]),
      ),
    });

  const source = (parameters: Record<string, string>, bucketName = "bucket-photos-team-a"): SecretSource => ({
    parameters,
    bucketName,
    namespace,
  });

  it("is omitted unless one is named, regardless of other parameters", async () => {
    assert.deepEqual(await provisionerSecrets(ctx, kube.client, [source({ tier: "hot" }), source({})]), {});
  });

  it("is sent with unchanged keys and its content at the time of the call", async () => {
    const planted = {
      AccessKeyId: "AKIA-planted",
      SecretKey: "s3cr3t/planted=",
      empty: "",
      bom: "\ufeffmark",
    };
    await makeSecret("admin", planted);
    const sources = [source(secretParameters("admin", namespace))];
    assert.deepEqual(await provisionerSecrets(ctx, kube.client, sources), planted);
    const rotated = Buffer.from("rotated-key").toString("base64");
    await kube.client.patch(secretKind, { namespace, name: "admin" }, { data: { SecretKey: rotated } });
    assert.equal((await provisionerSecrets(ctx, kube.client, sources))["SecretKey"], "rotated-key");
  });

  it("has placeholders in its name and namespace expanded, alone or within a string", async () => {
    await makeSecret("bucket-photos-team-a", { which: "alone" });
    await makeSecret(`of-bucket-photos-team-a-${namespace}`, { which: "within" });
    const asked = (name: string, where: string) =>
      provisionerSecrets(ctx, kube.client, [source(secretParameters(name, where))]);
    assert.deepEqual(await asked("${bucket.name}", "${bucket.namespace}"), { which: "alone" });
    assert.deepEqual(await asked("of-${bucket.name}-${bucket.namespace}", namespace), { which: "within" });
    const prefix = namespace.slice(0, 5);
    await assert.rejects(
      provisionerSecrets(ctx, kube.client, [
        { ...source(secretParameters("a", `${prefix}\${bucket.namespace}`)), namespace: namespace.slice(5) },
      ]),
      errorWith("ObjectMissing", `Secret ${namespace}/a `),
    );
  });

  it("comes from the first source that names one, otherwise from the request, and is never merged", async () => {
    await makeSecret("of-access", { a: "from the access" });
    await makeSecret("of-bucket", { b: "from the bucket" });
    await makeSecret("of-request", { c: "from the request" });
    const access = source(secretParameters("of-access", namespace));
    const bucket = source(secretParameters("of-bucket", namespace));
    const own = { namespace, name: "of-request" };
    const none = source({ tier: "hot" });
    const keys = async (sources: SecretSource[]) =>
      Object.keys(await provisionerSecrets(ctx, kube.client, sources, own)).join();
    assert.equal(await keys([access, bucket]), "a");
    assert.equal(await keys([none, bucket]), "b");
    assert.equal(await keys([none, none]), "c");
  });

  it("is rejected if it does not exist, naming the source that references it", async () => {
    await assert.rejects(
      provisionerSecrets(ctx, kube.client, [source(secretParameters("absent", namespace))]),
      new RegExp(`ObjectMissing.* Secret ${namespace}/absent .* cosi\\.io/provisioner-secret-name`),
    );
    await assert.rejects(
      provisionerSecrets(ctx, kube.client, [], { namespace, name: "absent" }),
      errorWith("ObjectMissing", `${namespace}/absent`, "secretName"),
    );
  });

  it("is rejected if it is not text, without revealing its content", async () => {
    const bytes = Uint8Array.from([0x70, 0x6c, 0x61, 0x6e, 0x74, 0xff]);
    await makeSecret("binary", { AccessKeyId: "AKIA-of-binary", token: bytes });
    await assert.rejects(
      provisionerSecrets(ctx, kube.client, [source(secretParameters("binary", namespace))]),
      (error: Error) => {
        assertCode(error.message, "InvalidArgument", `Secret ${namespace}/binary `, '"token"', "UTF-8");
        assert.doesNotMatch(error.message, /plant|AKIA/);
        return true;
      },
    );
  });

  it("is rejected before the lookup if the parameters do not form a valid name", async () => {
    const nobody = await ctx.clusters.connect({ kubeconfig: asNobody(kube) });
    const refused: [Record<string, string>, RegExp][] = [
      [{ "cosi.io/provisioner-secret-name": "a" }, /have .*secret-name without .*secret-namespace/],
      [{ "cosi.io/provisioner-secret-namespace": "a" }, /have .*secret-namespace without .*secret-name/],
      [
        secretParameters("${pod.name}", namespace),
        /have \$\{pod\.name\} in cosi\.io\/provisioner-secret-name/,
      ],
      [secretParameters("${bucket.name}", "${bucket.namespace"), /have \$\{bucket\.namespace in/],
    ];
    for (const [parameters, problem] of refused) {
      await assert.rejects(provisionerSecrets(ctx, nobody, [source(parameters)]), problem);
    }
    await assert.rejects(
      provisionerSecrets(ctx, nobody, [source(secretParameters("${bucket.name}", namespace), "Not a name")]),
      errorWith("InvalidArgument", '"${bucket.name}"', "cosi.io/provisioner-secret-name", '"Not a name"'),
    );
    await assert.rejects(
      provisionerSecrets(ctx, nobody, [source(secretParameters("admin", namespace))]),
      errorWith("KubernetesRejected", /get Secret .*\/admin: 403 Forbidden/),
    );
  });

  it("is masked in all later output", async () => {
    await makeSecret("masked", {
      UserName: "planted-user",
      SecretKey: "planted-key",
      endpoint: "https://s3.planted",
    });
    await provisionerSecrets(ctx, kube.client, [source(secretParameters("masked", namespace))]);
    const message = "planted-user planted-key " + Buffer.from("planted-key").toString("base64");
    assert.equal(ctx.log.secrets.apply(message), "[secret] [secret] [secret]");
  });
});
