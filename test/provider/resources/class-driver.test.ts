import assert from "node:assert/strict";
import { secretOutput } from "../../../provider/util/values";
import { controllerReference } from "../../support/cosi-2020-07";
import { assertCode } from "../../support/errors";
import { Lifecycle, type Properties } from "../../support/lifecycle";
import { beginRun, ctx } from "../../support/run";
import { driverReference } from "../../support/settings";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  driverProvider,
} from "../../support/providers";

const here = controllerReference("unix:///here.sock");
const elsewhere = controllerReference("unix:///elsewhere.sock", {
  driverName: "stores/other.example.com",
  seed: "ffeeddccbbaa99887766554433221100",
});

const common = {
  kubernetes: { kubeconfig: "kubeconfig" },
  bucket: { name: "bucket-photos-shop", uid: "" },
  claim: { namespace: "shop", name: "photos", uid: "uid-1" },
};
const proposal = { ...common, model: "cosi-2020-07:cosi.io" };

const bucket = {
  provider: new Lifecycle(bucketProvider),
  inputs: { logicalName: "photos", name: "uid-1", bucketClassName: "gold", objects: proposal },
  created: { bucketId: "uid-1", bucketInfo: null, adopted: false, drift: null },
};
const access = {
  provider: new Lifecycle(accessProvider),
  inputs: {
    logicalName: "web",
    name: "bucketaccess-web-shop",
    bucketName: "uid-1",
    bucketId: "uid-1",
    bucketAccessClassName: "keys",
    objects: {
      ...proposal,
      access: { namespace: "shop", name: "web", uid: "uid-2" },
      account: { name: "bucketaccess-web-shop", uid: "uid-3" },
      secretName: "keys",
    },
  },
  created: { accountId: "bucketaccess-web-shop", granted: { protocol: "S3", secrets: {} }, drift: null },
};

describe("a 2020-07-08 class whose driver changes", () => {
  beforeEach(beginRun);

  for (const [what, { provider, inputs, created }] of Object.entries({ bucket, access })) {
    it(`does not move an existing ${what} [K07-059]`, async () => {
      const { inputs: olds } = await provider.check({}, { ...inputs, driver: here });
      beginRun();
      const { inputs: news } = await provider.check(olds, { ...inputs, driver: elsewhere });
      assert.deepEqual(news["driver"], here);
      const { changes, replaces } = await provider.diff({ ...olds, ...created }, news);
      assert.deepEqual([changes, replaces], [false, []]);
    });

    it(`keeps the keys of the ${what}'s original driver secret in the state`, async () => {
      const keys = {
        environment: { AWS_SECRET_ACCESS_KEY: "hush" },
        tls: { key: "PEM", serverName: "here" },
      };
      const driver = {
        ...here,
        ...keys,
        endpoint: undefined,
        command: ["driver", "hush"],
        secretCommand: true,
      };
      const { inputs: olds } = await provider.check({}, { ...inputs, driver });
      beginRun();
      const host = what === "bucket" ? bucketProvider : accessProvider;
      const checked: unknown = await host.check(olds as never, { ...inputs, driver: elsewhere } as never);
      const { driver: kept } = (checked as { inputs: { driver: Properties } }).inputs;
      assert.deepEqual(kept["environment"], secretOutput(keys.environment));
      assert.deepEqual(kept["command"], secretOutput(driver.command));
      assert.deepEqual(kept["tls"], { key: secretOutput("PEM"), serverName: "here" });
    });

    it(`follows the ${what}'s original driver to a new endpoint without affecting others`, async () => {
      const { inputs: olds } = await provider.check({}, { ...inputs, driver: here });
      beginRun();
      const drivers = new Lifecycle(driverProvider);
      const moved = { ...here, endpoint: "unix:///moved.sock", callTimeoutSeconds: 7 };
      const ofDriver = { ...moved, logicalName: "here" };
      const state = { ...ofDriver, demandedDriverName: moved.driverName, schemaVersion: 1 };
      const unmoved = await drivers.diff(state, ofDriver);
      assert.equal(unmoved.changes, false);
      const { inputs: news } = await provider.check(olds, { ...inputs, driver: elsewhere });
      assert.deepEqual(news["driver"], moved);
      const { changes, replaces } = await provider.diff({ ...olds, ...created }, news);
      assert.deepEqual([changes, replaces], [true, []]);
      assert.equal(ctx.drivers.current(here).endpoint, moved.endpoint);
    });

    it(`moves the ${what} to the new driver if the class name changes too`, async () => {
      const { inputs: olds } = await provider.check({}, { ...inputs, driver: here });
      beginRun();
      const name = what === "bucket" ? "bucketClassName" : "bucketAccessClassName";
      const other = { ...inputs, [name]: "silver", driver: elsewhere };
      const { inputs: news } = await provider.check(olds, other);
      assert.equal((news["driver"] as Properties)["endpoint"], elsewhere.endpoint);
    });
  }

  it("does not affect the current API, where a bucket follows its class's driver", async () => {
    const inputs = { ...bucket.inputs, objects: { ...common, model: "objectstorage.k8s.io/v1alpha1" } };
    const { inputs: olds } = await bucket.provider.check(
      {},
      { ...inputs, driver: driverReference("unix:///a.sock") },
    );
    beginRun();
    const driver = driverReference("unix:///b.sock", {
      driverName: "other.example.com",
      seed: "ff".repeat(16),
    });
    const { inputs: news } = await bucket.provider.check(olds, { ...inputs, driver });
    assert.equal((news["driver"] as Properties)["endpoint"], "unix:///b.sock");
  });
});

describe("an input specific to the 2020-07-08 contract", () => {
  beforeEach(beginRun);

  const failuresOf = async (
    { provider, inputs }: typeof bucket | typeof access,
    changes: Properties,
  ): Promise<string[]> => {
    const bare = { ...inputs, objects: undefined, driver: here };
    return (await provider.check({}, { ...bare, ...changes })).failures;
  };
  const old = driverReference("unix:///old.sock");

  it("is rejected in the preview for another contract", async () => {
    const text = /^\[InvalidArgument\] (\w+) is not supported .*cosi\.v1alpha1/;
    const cases = [
      [bucket, { anonymousAccess: "ro" }],
      [access, { policyActions: { allow: ["read"] } }],
    ] as const;
    for (const [resource, given] of cases) {
      const [failure = "", ...others] = await failuresOf(resource, { ...given, driver: old });
      assert.equal(text.exec(failure)?.[1], Object.keys(given)[0]);
      assert.deepEqual(others, []);
      assert.deepEqual(await failuresOf(resource, given), []);
    }
    const serviceAccount = { namespace: "shop", name: "web" };
    assert.deepEqual(await failuresOf(access, { serviceAccount }), []);
    const failures = await failuresOf(access, { serviceAccount, driver: old });
    assert.match(failures.join(), /^\[InvalidArgument\] serviceAccount requires authenticationType "IAM"/);
  });

  it("has its value validated", async () => {
    assertCode(
      (await failuresOf(bucket, { anonymousAccess: "all" })).join(),
      "InvalidArgument",
      'anonymousAccess is "all"',
      "private, ro, wo, rw",
    );
    assertCode(
      (await failuresOf(access, { policyActions: { allow: ["a,b"] } })).join(),
      "InvalidArgument",
      "policyActions",
      '"a,b"',
      "comma",
    );
  });

  it("replaces an access when it changes", async () => {
    const { inputs: olds } = await access.provider.check({}, { ...access.inputs, driver: here });
    for (const change of [
      { policyActions: { deny: ["write"] }, bucketAccessClassName: "others" },
      { serviceAccount: { namespace: "shop", name: "web" } },
    ]) {
      beginRun();
      const { inputs: news } = await access.provider.check(olds, {
        ...access.inputs,
        driver: here,
        ...change,
      });
      const { replaces } = await access.provider.diff({ ...olds, ...access.created }, news);
      assert.deepEqual(replaces, [Object.keys(change)[0]]);
    }
  });
});
