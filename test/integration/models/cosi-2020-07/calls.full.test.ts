import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import {
  CreateBucketRequest,
  DeleteBucketRequest,
  GrantBucketAccessRequest,
  RevokeBucketAccessRequest,
} from "../../../../gen/cosi-2020-07/cosi/v1/cosi";
import { secretKind, type KubernetesKind } from "../../../../provider/kubernetes/object";
import { accessNameOf } from "../../../../provider/models/cosi-2020-07/names";
import {
  createResource,
  lifecycles,
  Steps202007,
  specOf,
  type AccessSteps,
  type RequestOptions,
  type RequestSteps,
} from "../../../support/models/cosi-2020-07/steps";
import { Workflow202007 } from "../../../support/models/cosi-2020-07/workflow";
import { controllerReference } from "../../../support/cosi-2020-07";
import { keysOf, StoringController } from "../../../support/models/cosi-2020-07/storing-controller";
import { errorWith } from "../../../support/errors";
import { failedResource, printed, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { TcpProxy } from "../../../support/tcp-proxy";
import { kinds } from "../../../support/models/cosi-2020-07/crds";
import { assertOpaqueOwners } from "../../../support/expected-owners";

describe("driver requests and responses (COSI proposal of 2020-07-08)", function () {
  this.timeout(120_000);
  let workflow: Workflow202007;
  let steps: Steps202007;
  let count = 0;

  before(async () => {
    workflow = await Workflow202007.start();
    steps = new Steps202007(workflow);
  });

  beforeEach(() => {
    count += 1;
    beginRun();
    workflow.driver.forget();
  });

  after(async () => {
    await closeConnections();
    await workflow.stop();
  });

  const find = (kind: KubernetesKind, name: string, namespace?: string) =>
    workflow.cluster.client.get(kind, { name, namespace });
  const statusOf = async (kind: KubernetesKind, name: string, namespace?: string): Promise<Properties> =>
    ((await find(kind, name, namespace))?.["status"] ?? {}) as Properties;

  async function secret(
    name: string,
    data: Record<string, string>,
    namespace = workflow.namespace,
  ): Promise<void> {
    const encoded = Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString("base64")]);
    await workflow.cluster.client.create(secretKind, {
      metadata: { namespace, name },
      data: Object.fromEntries(encoded) as Record<string, string>,
    });
  }

  /**
   * Creates and deletes a bucket with one access.
   * @returns `secrets` of all calls, by RPC.
   */
  async function secretsOf(
    options: RequestOptions,
    accessParameters: Record<string, string> = {},
  ): Promise<Record<string, Record<string, string>>> {
    const created = await steps.create(`keys-${count}`, options);
    const access = await steps.grant(`keys-${count}`, created, {
      accessClass: { parameters: accessParameters },
    });
    await steps.destroyAccess(access);
    await steps.destroyRequest(created);
    const requests = workflow.driver.requests();
    return Object.fromEntries(
      Object.entries(requests).map(([rpc, sent]) => [rpc, Object.fromEntries(sent[0]?.secrets ?? [])]),
    );
  }

  const named = (name: string, namespace = workflow.namespace): Record<string, string> => ({
    "cosi.io/provisioner-secret-name": name,
    "cosi.io/provisioner-secret-namespace": namespace,
  });

  describe("store credentials", () => {
    it("are not sent if the program names none [K07-115]", async () => {
      assert.deepEqual(await secretsOf({}), { create: {}, delete: {}, grant: {}, revoke: {} });
    });

    it("of the class are sent in every call, without the orchestrator's reserved keys [K07-116]", async () => {
      const keys = { AccessKeyId: "AKADMIN", SecretKey: "admin-s3cr3t", UserName: "root" };
      await secret(`class-${count}`, keys);
      const parameters = { tier: "gold", ...named(`class-${count}`) };
      assert.deepEqual(await secretsOf({ bucketClass: { parameters } }), {
        create: keys,
        delete: keys,
        grant: keys,
        revoke: keys,
      });
      const { create, grant } = workflow.driver.requests();
      assert.deepEqual([...(create[0]?.driverParameters ?? [])], [["tier", "gold"]]);
      assert.ok(![...(grant[0]?.permissions.keys() ?? [])].some((key) => key.includes("provisioner-secret")));
    });

    it("come from the access class, then the bucket class, then for bucket calls the request [K07-118] [K07-029]", async () => {
      for (const name of ["of-class", "of-access", "of-request"])
        await secret(`${name}-${count}`, { who: name });
      const who = (name: string) => ({ who: name });
      const parameters = named(`of-class-${count}`);
      const secretName = `of-request-${count}`;
      const all = { bucketClass: { parameters }, secretName };
      assert.deepEqual(await secretsOf(all, named(`of-access-${count}`)), {
        create: who("of-class"),
        delete: who("of-class"),
        grant: who("of-access"),
        revoke: who("of-access"),
      });
      count += 100;
      workflow.driver.forget();
      assert.deepEqual(await secretsOf({ secretName }), {
        create: who("of-request"),
        delete: who("of-request"),
        grant: {},
        revoke: {},
      });
      const kept = await find(secretKind, secretName, workflow.namespace);
      assert.equal(kept?.metadata.finalizers ?? kept?.metadata.ownerReferences, undefined);
      assert.deepEqual(kept?.["data"], { who: Buffer.from("of-request").toString("base64") });
      count += 100;
      workflow.driver.forget();
      await assert.rejects(
        steps.create(`keys-${count}`, { secretName: "nowhere" }),
        errorWith("ObjectMissing", /Secret \S*nowhere /),
      );
      assert.deepEqual(workflow.driver.rpcs(), []);
    });

    it("are resolved from the names of the Bucket and the request [K07-117]", async () => {
      await secret(`for-bucket-keys-${count}-${workflow.namespace}`, { per: "operation-s3cr3t" });
      const parameters = named("for-${bucket.name}", "${bucket.namespace}");
      const { create, delete: deleted } = await secretsOf({ bucketClass: { parameters } });
      assert.deepEqual([create, deleted], [{ per: "operation-s3cr3t" }, { per: "operation-s3cr3t" }]);
      count += 100;
      workflow.driver.forget();
      const other = { parameters: named("${pod.name}") };
      await assert.rejects(
        steps.create(`keys-${count}`, { bucketClass: other }),
        errorWith("InvalidArgument", "${pod.name}"),
      );
      assert.deepEqual(workflow.driver.rpcs(), []);
    });

    it("prevent the call if a key or the Secret is missing, or a value is not text [K07-119]", async () => {
      const { client } = workflow.cluster;
      const metadata = { namespace: workflow.namespace, name: `binary-${count}` };
      await client.create(secretKind, {
        metadata,
        data: { key: Buffer.from([0xff, 0xfe]).toString("base64") },
      });
      const cases: [Record<string, string>, RegExp][] = [
        [{ "cosi.io/provisioner-secret-name": "x" }, /provisioner-secret-namespace/],
        [{ "cosi.io/provisioner-secret-namespace": "x" }, /provisioner-secret-name/],
        [named("nowhere"), /nowhere/],
        [named(`binary-${count}`), /UTF-8/],
      ];
      for (const [parameters, reason] of cases) {
        count += 100;
        await assert.rejects(steps.create(`keys-${count}`, { bucketClass: { parameters } }), reason);
      }
      assert.deepEqual(workflow.driver.rpcs(), []);
    });

    it("are read from the Secret at call time and never stored in the state", async () => {
      await secret(`turning-${count}`, { key: "before-s3cr3t" });
      const parameters = named(`turning-${count}`);
      const created = await steps.create(`turning-${count}`, { bucketClass: { parameters } });
      const data = { key: Buffer.from("after-s3cr3t").toString("base64") };
      await workflow.cluster.client.patch(
        secretKind,
        { namespace: workflow.namespace, name: `turning-${count}` },
        { data },
      );
      const access = await steps.grant(`turning-${count}`, created);
      const { create, grant } = workflow.driver.requests();
      assert.deepEqual(
        [create[0]?.secrets.get("key"), grant[0]?.secrets.get("key")],
        ["before-s3cr3t", "after-s3cr3t"],
      );
      const states = JSON.stringify([
        created.bucket?.outputs,
        created.binding.outputs,
        access.access.outputs,
        access.bound.outputs,
      ]);
      assert.doesNotMatch(states, /before-s3cr3t|after-s3cr3t/);
      await steps.destroyAccess(access);
      await steps.destroyRequest(created);
    });
  });

  describe("bucket context", () => {
    const told: [
      "s3" | "gcs" | "azureBlob",
      RequestOptions,
      ReturnType<Workflow202007["driver"]["contextOf"]>,
      Properties,
    ][] = [
      ["s3", {}, { context: { $case: "s3Context", value: { location: "eu-9" } } }, { region: "eu-9" }],
      [
        "gcs",
        { bucketClass: { protocol: "gcs" }, inputs: { protocol: "gcs" } },
        { context: { $case: "gcsContext", value: { location: "eu", project: "p-1" } } },
        { projectId: "p-1" },
      ],
      [
        "azureBlob",
        {
          bucketClass: { protocol: "azureBlob", parameters: { storageAccount: "acc" } },
          inputs: { protocol: "azureBlob" },
        },
        { context: { $case: "azureContext", value: {} } },
        { storageAccount: "acc" },
      ],
      [
        "s3",
        {},
        {
          context: {
            $case: "genericContext",
            value: {
              bucketData: new Map(
                Object.entries({ endpoint: "https://s3.example.com", signatureVersion: "V2", zone: "a" }),
              ),
            },
          },
        },
        { endpoint: "https://s3.example.com", signatureVersion: "V2" },
      ],
    ];
    for (const [protocol, options, context, fields] of told) {
      it(`writes context ${context?.context?.$case ?? "none"} to the Bucket's ${protocol}, and sends it in every call from any stack [K07-020] [K07-048] [K07-049]`, async () => {
        workflow.driver.contextOf = () => context;
        workflow.driver.bucketNameOf = (name) => `${name}-real`;
        const guests = new Steps202007(workflow, workflow.namespace, "guest");
        const created = await steps.create(`context-${count}`, options);
        const bucket = specOf(await find(kinds.bucket, created.bucketName));
        const nameField = protocol === "azureBlob" ? "containerName" : "bucketName";
        const real = `${created.request.uid}-real`;
        assert.deepEqual(bucket["protocol"], {
          protocolSignature: protocol,
          [protocol]: { [nameField]: real, ...fields },
        });
        const accessClass = { protocol: options.bucketClass?.protocol ?? ("s3" as const) };
        const inputs = { protocol };
        const own = await steps.grant(`own-${count}`, created, { accessClass });
        const object = await workflow.cluster.client.get(kinds.bucket, { name: created.bucketName });
        assert.ok(object !== undefined);
        const joined = await guests.create(`guest-${count}`, {
          bucketInstanceName: created.bucketName,
          inputs,
        });
        const guest = await guests.grant(`guest-${count}`, joined, { accessClass });
        await guests.destroyAccess(guest);
        await guests.destroyRequest(joined);
        await steps.destroyAccess(own);
        await steps.destroyRequest(created);
        const { create, grant, revoke, delete: deletes } = workflow.driver.requests();
        const later = [...grant, ...revoke, ...deletes];
        assert.equal(later.length, 5);
        for (const { bucketName, providerContext } of later) {
          assert.deepEqual([bucketName, providerContext], [real, context]);
        }
        const number = { azureBlob: 1, gcs: 2, s3: 3 }[protocol];
        for (const { requestProtocol } of [...create, ...later]) assert.equal(requestProtocol, number);
        workflow.driver.contextOf = (request) => request.providerContext;
        workflow.driver.bucketNameOf = (name) => name;
      });
    }
  });

  it("sends each anonymous access mode by its number on create [K07-041]", async () => {
    for (const anonymousAccessMode of ["private", "ro", "wo", "rw"] as const) {
      count += 100;
      const created = await steps.create(`mode-${count}`, { bucketClass: { anonymousAccessMode } });
      await steps.destroyRequest(created);
    }
    assert.deepEqual(
      workflow.driver.requests().create.map(({ accessMode }) => accessMode),
      [0, 1, 2, 3],
    );
  });

  it("sends the contract's fields and ownership metadata, but no cluster data [K07-006]", async () => {
    const created = await steps.create(`plain-${count}`);
    const access = await steps.grant(`plain-${count}`, created);
    await steps.destroyAccess(access);
    await steps.destroyRequest(created);
    for (const call of workflow.driver.fake.calls) {
      const known = [
        "user-agent",
        "pulumi-cosi-owner",
        "pulumi-cosi-call",
        "pulumi-cosi-expected-owners-bin",
      ];
      const keys = Object.keys(call.metadata).filter((key) => !known.includes(key));
      assertOpaqueOwners(call);
      assert.deepEqual(keys, []);
    }
    const { create, grant, revoke, delete: deletes } = workflow.driver.requests();
    const again = [
      ...create.map((request) => CreateBucketRequest.encode(request).finish()),
      ...grant.map((request) => GrantBucketAccessRequest.encode(request).finish()),
      ...revoke.map((request) => RevokeBucketAccessRequest.encode(request).finish()),
      ...deletes.map((request) => DeleteBucketRequest.encode(request).finish()),
    ].map((bytes) => bytes.length);
    // Decoding loses nothing, so the request has no fields outside the contract.
    assert.deepEqual(
      again,
      workflow.driver.fake.calls.map(({ body }) => body.length),
    );
  });

  it("selects the driver by the Bucket's provisioner, over a socket or TCP, even if nothing else names it [K07-005]", async () => {
    const other = await new StoringController().start();
    const proxy = await new TcpProxy(other.fake.socket).start();
    try {
      const provisioner = workflow.provisioner.replace("rgw", "azure");
      const created = await steps.create(`socket-${count}`);
      const bound = await steps.bindRequest(`tcp-${count}`, {
        bucketClass: { provisioner },
        inputs: { provisioner },
      });
      const driver = controllerReference(`127.0.0.1:${proxy.port}`, { driverName: provisioner });
      const bucket = await createResource(lifecycles.bucket, { ...steps.bucketInputs(bound), driver });
      await steps.destroyRequest({ ...bound, bucket });
      await steps.destroyRequest(created);
      const names = (driver: StoringController) =>
        driver.requests().create.map(({ bucketName }) => bucketName);
      assert.deepEqual(names(workflow.driver), [created.request.uid]);
      assert.deepEqual(names(other), [bound.request.uid]);
      assert.deepEqual(
        [workflow.driver.rpcs(), other.rpcs()],
        [
          ["create", "delete"],
          ["create", "delete"],
        ],
      );
    } finally {
      await closeConnections();
      proxy.stop();
      other.fake.stop();
    }
  });

  describe("responses", () => {
    let created: RequestSteps;

    before(async () => {
      beginRun();
      created = await steps.create("answers");
    });

    afterEach(() => {
      workflow.driver.credentialsFor = (access) => [keysOf(access)];
    });

    after(async () => {
      await steps.destroyRequest(created);
    });

    it("records a permanent create error on the Bucket, and retries with the same name in the next run [K07-111]", async () => {
      workflow.driver.reject("create", { code: status.INVALID_ARGUMENT, message: "no such tier" });
      const bound = await steps.bindRequest(`refused-${count}`);
      const inputs = steps.bucketInputs(bound);
      await assert.rejects(
        lifecycles.bucket.create(inputs),
        errorWith("DriverCallFailed", "INVALID_ARGUMENT", "no such tier"),
      );
      const { phase, message } = await statusOf(kinds.bucket, bound.bucketName);
      assert.equal(phase, "Creating");
      assert.match(String(message), /no such tier/);
      beginRun();
      const bucket = await createResource(lifecycles.bucket, inputs);
      const [first, second] = workflow.driver.requests().create;
      assert.deepEqual(second, first);
      await steps.destroyRequest({ ...bound, bucket });
    });

    it("after a lost create response, destroy finds and deletes the bucket, or retains and reports it [K07-104]", async () => {
      const unknown = { code: status.UNKNOWN, message: "no idea" };
      for (const releasePolicy of ["Delete", "Retain"] as const) {
        count += 100;
        workflow.driver.forget();
        const bound = await steps.bindRequest(`lost-${count}`, { bucketClass: { releasePolicy } });
        const stop = workflow.driver.on("done", () => Promise.resolve(unknown));
        const { properties } = await failedResource(lifecycles.bucket.create(steps.bucketInputs(bound)));
        stop();
        beginRun();
        const lines = await printed(async () => {
          await steps.destroyRequest({ ...bound, bucket: { id: "", inputs: {}, outputs: properties } });
        });
        const rpcs = [
          "create",
          "create",
          "create",
          ...(releasePolicy === "Delete" ? ["create", "delete"] : []),
        ];
        assert.deepEqual(workflow.driver.rpcs(), rpcs);
        if (releasePolicy === "Retain")
          assert.match(lines.join("\n"), new RegExp(`${bound.request.uid}.*Check the backend`));
      }
    });

    it("accepts ALREADY_EXISTS only if an earlier create may have succeeded [K07-136]", async () => {
      const exists = { code: status.ALREADY_EXISTS, message: "CREATE_ALREADY_EXISTS" };
      const bound = await steps.bindRequest(`exists-${count}`);
      const inputs = steps.bucketInputs(bound);
      workflow.driver.reject("create", exists);
      await assert.rejects(lifecycles.bucket.create(inputs), /CREATE_ALREADY_EXISTS/);
      assert.equal((await statusOf(kinds.bucket, bound.bucketName))["phase"], "Creating");
      // A run killed after its call leaves the pending-operation annotation.
      beginRun();
      const stop = workflow.driver.on("done", () =>
        Promise.resolve({ code: status.UNKNOWN, message: "cut" }),
      );
      await failedResource(lifecycles.bucket.create(inputs));
      stop();
      beginRun();
      workflow.driver.reject("create", exists);
      const bucket = await createResource(lifecycles.bucket, inputs);
      assert.equal(bucket.outputs["bucketId"], bound.request.uid);
      await steps.destroyRequest({ ...bound, bucket });
    });

    it("reports Retrying then Bound if a grant fails twice, and Failed if it always fails [K07-110]", async () => {
      const busy = { code: status.INTERNAL, message: "GRANT_INTERNAL_ERROR" };
      workflow.driver.reject("grant", busy, busy);
      await workflow.timeline.restart();
      const access = await steps.grant(`retried-${count}`, created);
      const phases = (await workflow.timeline.texts())
        .filter((text) => text.startsWith("BucketAccess ") && text.includes(" status "))
        .map((text) => /"phase":"(\w+)"/.exec(text)?.[1]);
      assert.equal(phases[0], "Retrying");
      assert.equal(phases.at(-1), "Bound");
      await steps.destroyAccess(access);

      const failing = await steps.bindAccess(`failing-${count}`, created);
      workflow.driver.reject("grant", busy, busy, busy);
      const { properties } = await failedResource(lifecycles.access.create(steps.accessInputs(failing)));
      const { phase, message } = await statusOf(kinds.bucketAccess, accessNameOf(failing.request));
      assert.equal(phase, "Failed");
      assert.match(String(message), /GRANT_INTERNAL_ERROR/);
      assert.equal(
        (await statusOf(kinds.bucketAccessRequest, failing.request.name, workflow.namespace))["phase"],
        "Failed",
      );
      beginRun();
      await lifecycles.access.delete(properties);
      await lifecycles.accessRequest.delete(failing.binding.outputs);
    });

    it("leaves no Secret, binding or state after a permanent grant error [K07-138]", async () => {
      const names = [
        "GRANT_BUCKET_DOESNOT_EXIST",
        "GRANT_INVALID_CREDENTIALS",
        "GRANT_INVALID_ARGUMENT",
        "GRANT_INVALID_PRINCIPAL",
      ];
      for (const message of names) {
        count += 100;
        workflow.driver.forget();
        workflow.driver.reject("grant", { code: status.UNKNOWN, message });
        const access = await steps.bindAccess(`no-${count}`, created);
        await assert.rejects(lifecycles.access.create(steps.accessInputs(access)), new RegExp(message));
        assert.deepEqual(workflow.driver.rpcs(), ["grant"]);
        assert.equal(await find(secretKind, `no-${count}-creds`, workflow.namespace), undefined);
        assert.deepEqual(specOf(await find(kinds.bucket, created.bucketName))["bindings"] ?? [], []);
        const object = await find(kinds.bucketAccess, accessNameOf(access.request));
        assert.equal(object?.metadata.finalizers, undefined);
        await lifecycles.accessRequest.delete(access.binding.outputs);
      }
    });

    it("revokes a grant that lacks credentials for its Secret, or tracks it until it can be revoked [K07-131]", async () => {
      workflow.driver.credentialsFor = () => [];
      const access = await steps.bindAccess(`empty-${count}`, created);
      const inputs = steps.accessInputs(access);
      await assert.rejects(
        lifecycles.access.create(inputs),
        errorWith("UnusableCredentials", "no credentials", "was revoked"),
      );
      assert.deepEqual(workflow.driver.rpcs(), ["grant", "revoke"]);
      assert.equal((await statusOf(kinds.bucketAccess, accessNameOf(access.request)))["phase"], "Failed");
      workflow.driver.reject("revoke", { code: status.PERMISSION_DENIED, message: "not now" });
      beginRun();
      const { properties } = await failedResource(lifecycles.access.create(inputs));
      workflow.driver.forget();
      beginRun();
      await lifecycles.access.delete(properties);
      assert.deepEqual(workflow.driver.rpcs(), ["revoke"]);
      await lifecycles.accessRequest.delete(access.binding.outputs);
    });

    it("does not retry the delete of a non-empty bucket, and keeps it in the state [K07-101]", async () => {
      const full = await steps.create(`full-${count}`);
      beginRun();
      workflow.driver.forget();
      workflow.driver.reject("delete", { code: status.FAILED_PRECONDITION, message: "not empty" });
      await assert.rejects(
        lifecycles.bucket.delete(full.bucket?.outputs ?? {}),
        errorWith("DriverCallFailed", "not empty"),
      );
      assert.deepEqual(workflow.driver.rpcs(), ["delete"]);
      // An `up` after it finds a Bucket that can be bound.
      assert.equal((await statusOf(kinds.bucket, full.bucketName))["phase"], "Creating");
      await steps.destroyRequest(full);
      assert.deepEqual(workflow.driver.rpcs(), ["delete", "delete"]);
    });

    it("grants no access after a delete with an unknown outcome, and lets destroy resume", async () => {
      const lost = await steps.create(`gone-${count}`);
      const stop = workflow.driver.on("done", ({ rpc }) =>
        Promise.resolve(rpc === "delete" ? { code: status.UNKNOWN, message: "cut" } : undefined),
      );
      beginRun();
      await assert.rejects(
        lifecycles.bucket.delete(lost.bucket?.outputs ?? {}),
        errorWith("DriverCallFailed", "cut"),
      );
      stop();
      assert.equal((await statusOf(kinds.bucket, lost.bucketName))["phase"], "Deleting");
      await assert.rejects(
        steps.bindAccess(`gone-${count}`, lost),
        errorWith("ObjectTerminating", "phase Deleting"),
      );
      await steps.destroyRequest(lost);
      assert.equal(await find(kinds.bucket, lost.bucketName), undefined);
    });

    it("waits up to deleteTimeoutSeconds for a delete in progress [K07-102]", async () => {
      const going = { code: status.ABORTED, message: "DELETE_DELETE_INPROGRESS" };
      const slow = await steps.create(`slow-${count}`);
      workflow.driver.forget();
      workflow.driver.reject("delete", going, going, going);
      await steps.destroyRequest(slow);
      assert.deepEqual(workflow.driver.rpcs(), ["delete", "delete", "delete", "delete"]);
      const never = await steps.bindRequest(`never-${count}`);
      const inputs = { ...steps.bucketInputs(never), deleteTimeoutSeconds: 0.3 };
      const bucket = await createResource(lifecycles.bucket, inputs);
      const stop = workflow.driver.on("received", ({ rpc }) =>
        Promise.resolve(rpc === "delete" ? going : undefined),
      );
      beginRun();
      await assert.rejects(lifecycles.bucket.delete(bucket.outputs), /DELETE_DELETE_INPROGRESS/);
      stop();
      await steps.destroyRequest({ ...never, bucket });
    });

    it("revokes each credential separately, and does not repeat completed revokes [K07-132]", async () => {
      workflow.driver.credentialsFor = (access) => [
        keysOf(`${access}-1`),
        keysOf(`${access}-2`),
        keysOf(`${access}-3`),
      ];
      const access: AccessSteps = await steps.grant(`several-${count}`, created);
      await steps.deleteBindingAndSecrets(access);
      workflow.driver.forget();
      const refusal = { code: status.PERMISSION_DENIED, message: "not that one" };
      let calls = 0;
      const stop = workflow.driver.on("received", ({ rpc }) => {
        if (rpc === "revoke") calls += 1;
        return Promise.resolve(calls === 2 ? refusal : undefined);
      });
      await assert.rejects(
        lifecycles.access.delete(access.access.outputs),
        errorWith("DriverCallFailed", "not that one", "Revoked 1 of 3"),
      );
      stop();
      beginRun();
      workflow.driver.forget();
      await lifecycles.access.delete(access.access.outputs);
      const keys = workflow.driver
        .requests()
        .revoke.map(({ serviceAccount }) => serviceAccount?.credentials)
        .map((sent) =>
          sent?.$case === "genericCredentials" ? sent.value.credentials.get("accessKeyID") : undefined,
        );
      const name = accessNameOf(access.request);
      assert.deepEqual(keys, [`AK-${name}-2`, `AK-${name}-3`]);
      await lifecycles.accessRequest.delete(access.binding.outputs);
    });

    it("keeps the BucketAccess after a permanent revoke error, and treats a named not-found error as success [K07-139]", async () => {
      const names = ["REVOKE_INVALID_CREDENTIALS", "REVOKE_INVALID_ARGUMENT", "REVOKE_INVALID_PRINCIPAL"];
      const access = await steps.grant(`revoked-${count}`, created);
      await steps.deleteBindingAndSecrets(access);
      const cases = [
        ...names.map((message) => ({ code: status.UNKNOWN, message })),
        { code: status.NOT_FOUND, message: "what?" },
      ];
      for (const answer of cases) {
        workflow.driver.forget();
        beginRun();
        workflow.driver.reject("revoke", answer);
        await assert.rejects(
          lifecycles.access.delete(access.access.outputs),
          new RegExp(answer.message.replace("?", "\\?")),
        );
        assert.deepEqual(workflow.driver.rpcs(), ["revoke"]);
        assert.ok((await find(kinds.bucketAccess, accessNameOf(access.request))) !== undefined);
      }
      beginRun();
      const internal = { code: status.INTERNAL, message: "REVOKE_INTERNAL_ERROR" };
      workflow.driver.forget();
      workflow.driver.reject("revoke", internal, internal, {
        code: status.UNKNOWN,
        message: "REVOKE_BUCKET_DOESNOT_EXIST",
      });
      const lines = await printed(() => lifecycles.access.delete(access.access.outputs));
      assert.deepEqual(workflow.driver.rpcs(), ["revoke", "revoke", "revoke"]);
      assert.match(lines.join("\n"), /counts as revoked/);
      await lifecycles.accessRequest.delete(access.binding.outputs);

      const switched = await steps.grant(`switched-${count}`, created);
      await steps.deleteBindingAndSecrets(switched);
      workflow.driver.reject("revoke", { code: status.NOT_FOUND, message: "what?" });
      await lifecycles.access.delete({ ...switched.access.outputs, revokeNotFound: "ignore" });
      await lifecycles.accessRequest.delete(switched.binding.outputs);
    });
  });
});
