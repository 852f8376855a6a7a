import { status } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { Calls } from "../../../../../drivers/common/calls/calls";
import { cosiV1alpha1 } from "../../../../../drivers/s3/contracts/cosi-v1alpha1/services";
import { toDriverError } from "../../../../../drivers/s3/core/store-error";
import { createDriver } from "../../../../../drivers/s3/core/driver";
import { RecentWrites } from "../../../../../drivers/s3/core/recent-writes";
import { createLog } from "../../../../../drivers/common/log";
import { type DriverServer, startServer } from "../../../../../drivers/common/server/driver-server";
import { DriverClient, refusal } from "../../support/driver-client";
import { makeFolders } from "../../support/driver-process";
import {
  type Answer,
  type FakeStore,
  iamOk,
  startFakeStore,
  storeError,
  type StoreRequest,
} from "../../support/fake-store";
import { fakeStoreConfig } from "../../support/fake-store-config";

const LIFECYCLE = JSON.stringify({
  Rules: [{ ID: "old", Status: "Enabled", Filter: {}, Expiration: { Days: 7 } }],
});

/** Overrides responses of a store that otherwise accepts all requests. */
type Rules = (request: StoreRequest) => Answer | undefined;

describe("ObjectBucketClaim settings, on a fake store", () => {
  const folders = makeFolders();
  let store: FakeStore;
  let server: DriverServer;
  let client: DriverClient;

  before(async () => {
    store = await startFakeStore();
    const log = createLog("error", () => undefined);
    const driver = createDriver("s3.test.dev", fakeStoreConfig(store.endpoint), log, new RecentWrites(0));
    server = await startServer(
      { path: folders.socket, mode: 0o600, variable: "COSI_ENDPOINT" },
      cosiV1alpha1(driver, new Calls(log, toDriverError)),
    );
    client = new DriverClient(folders.socket);
  });

  after(async () => {
    client.close();
    await server.stop(Promise.resolve());
    await store.stop();
    folders.remove();
  });

  /** Simulates at most one bucket, and users without tags or policies, unless the rules override it. */
  function answerWith(rules: Rules = () => undefined, { isCreated = false, tags = "" } = {}): void {
    let isMade = isCreated;
    let tagSet = tags;
    store.answer = (request) => {
      const { method, url, action } = request;
      const response = rules(request);
      if (response !== undefined) return response;
      if (action === "GetUserPolicy") return storeError(404, "NoSuchEntity");
      if (action !== undefined) return iamOk(action);
      if (!isMade && !(method === "PUT" && /^\/photos\/?$/.test(url))) return storeError(404, "NoSuchBucket");
      if (/^\/photos\/?$/.test(url)) isMade = method === "PUT";
      if (method === "PUT" && url.includes("?tagging"))
        tagSet = /<TagSet>(.*)<\/TagSet>/.exec(request.body)?.[1] ?? "";
      if (method === "GET" && url.includes("?tagging")) {
        return tagSet === ""
          ? storeError(404, "NoSuchTagSet")
          : ok(`<Tagging><TagSet>${tagSet}</TagSet></Tagging>`);
      }
      return ok(url.includes("?versions") ? "<ListVersionsResult/>" : "<ListMultipartUploadsResult/>");
    };
  }

  /** Records the store requests during a call: actions, and methods with the URL after the bucket name. */
  async function asked(call: () => Promise<unknown>): Promise<string[]> {
    const { length } = store.requests;
    await call();
    return store.requests
      .slice(length)
      .map(({ method, url, action }) => action ?? `${method} ${url.replace(/&.*|^\/photos\/?/g, "")}`);
  }

  const ours = { isCreated: true, tags: tag("cosi-driver", "s3.test.dev") + tag("cosi-parameters", "") };
  const writes = (requests: readonly string[]) => requests.filter((line) => !/^(GET|Get|List)/.test(line));

  for (const key of ["maxObjects", "bucketMaxObjects"]) {
    it(`rejects ${key}, which neither S3 nor IAM supports, without contacting the store [GRPC-033]`, async () => {
      answerWith();
      const requests = await asked(async () => {
        for (const call of [
          () => client.create("photos", { [key]: "1000" }),
          () => client.grant("photos", "reader", { [key]: "1000" }),
        ]) {
          const { details } = await refusal(call(), status.INVALID_ARGUMENT);
          assert.match(details, new RegExp(`key "${key}": .*no object quota`));
        }
      });
      assert.deepEqual(requests, []);
    });
  }

  it("removes the policy although the lifecycle rules are rejected", async () => {
    answerWith(({ method, url }) => {
      if (method === "GET" && url.includes("?policy")) return storeError(404, "NoSuchBucketPolicy");
      return url.includes("?lifecycle") ? storeError(501, "NotImplemented") : undefined;
    }, ours);
    const parameters = { bucketPolicy: "", bucketLifecycle: LIFECYCLE };
    const requests = await asked(() =>
      refusal(client.create("photos", parameters), status.FAILED_PRECONDITION),
    );
    assert.match(requests.join("\n"), /^DELETE \?policy/m);
  });

  describe("that the store does not support", () => {
    for (const [key, value, fits, response] of [
      [
        "bucketPolicy",
        "{}",
        ({ url }: StoreRequest) => url.includes("?policy"),
        storeError(501, "NotImplemented"),
      ],
      [
        "bucketLifecycle",
        LIFECYCLE,
        ({ url }: StoreRequest) => url.includes("?lifecycle"),
        storeError(405, "MethodNotAllowed"),
      ],
      [
        "bucketLifecycle",
        LIFECYCLE,
        ({ url }: StoreRequest) => url.includes("?lifecycle"),
        storeError(400, "MalformedXML"),
      ],
      [
        "bucketOwner",
        "olaf",
        ({ action }: StoreRequest) => action === "PutUserPolicy",
        storeError(400, "InvalidAction"),
      ],
    ] as const) {
      const code = /<Code>(\w+)/.exec(response.body)?.[1] ?? "";
      it(`are rejected with the key and the store's error, and rolled back: ${key}, ${code} [CASE-P10]`, async () => {
        answerWith((request) => (fits(request) ? response : undefined));
        const requests = await asked(async () => {
          const { details } = await refusal(
            client.create("photos", { [key]: value }),
            status.INVALID_ARGUMENT,
          );
          assert.match(
            details,
            new RegExp(
              `"photos": parameters: key "${key}": the store returned \\d+ ${code}: .*; change or remove`,
            ),
          );
        });
        const undone = writes(requests).slice(-2);
        assert.deepEqual(undone, ["DELETE ", "DeleteUser"]);
      });
    }

    for (const [what, response] of [
      ["lists objects instead", { status: 200, body: "<ListBucketResult></ListBucketResult>" }],
      ["rejects the request", storeError(501, "NotImplemented")],
    ] as const) {
      it(`are never sent as a quota to a store that ${what}`, async () => {
        answerWith(({ url }) => (url.includes("seaweedfs-quota") ? response : undefined));
        for (const key of ["maxSize", "bucketMaxSize"]) {
          const requests = await asked(async () => {
            const { details } = await refusal(
              client.create("photos", { [key]: "2G" }),
              status.INVALID_ARGUMENT,
            );
            assert.match(details, new RegExp(`key "${key}": .*has no quotas`));
          });
          assert.deepEqual(
            new Set(requests.filter((line) => line.includes("quota"))),
            new Set(["GET ?seaweedfs-quota="]),
          );
          assert.deepEqual(writes(requests).slice(-2), ["DELETE ", "DeleteUser"]);
        }
        await client.create("photos", { maxSize: "" });
      });
    }
  });

  it("stay pending after a transient store error, so that a retry can complete them", async () => {
    answerWith(({ url }) => (url.includes("?policy") ? storeError(500, "InternalError") : undefined));
    const requests = await asked(() =>
      refusal(client.create("photos", { bucketPolicy: "{}" }), status.UNAVAILABLE),
    );
    assert.ok(!requests.includes("DELETE "), requests.join());
  });

  describe("on an existing bucket", () => {
    for (const [what, settings, fits, response, reason] of [
      [
        "the store does not have them",
        { bucketPolicy: "{}" },
        ({ url }: StoreRequest) => url.includes("?policy"),
        storeError(501, "NotImplemented"),
        /key "bucketPolicy": .* 501/,
      ],
      [
        "they name a role that is gone meanwhile",
        { bucketPolicy: "{}" },
        ({ url }: StoreRequest) => url.includes("?policy"),
        storeError(400, "MalformedPolicy", "Invalid principal in policy"),
        /key "bucketPolicy": .* 400 MalformedPolicy: Invalid principal/,
      ],
      [
        "they name an owner who is gone meanwhile",
        { bucketOwner: "olaf" },
        ({ action }: StoreRequest) => action === "ListUserTags",
        storeError(404, "NoSuchEntity"),
        /key "bucketOwner": .*no IAM user "olaf"/,
      ],
    ] as const) {
      // INVALID_ARGUMENT would imply that nothing was created, and the caller would forget the bucket.
      it(`are rejected if ${what}, with a code that implies the bucket may exist, and the bucket is kept`, async () => {
        answerWith((request) => (fits(request) ? response : undefined), ours);
        const requests = await asked(async () => {
          const { details } = await refusal(client.create("photos", settings), status.FAILED_PRECONDITION);
          assert.match(details, /"photos": .*exists.*cannot change its settings/);
          assert.match(details, reason);
        });
        assert.ok(!requests.includes("DELETE "), requests.join());
      });
    }

    for (const [what, tags] of [
      ["made", `${tag("cosi-driver", "s3.test.dev")}${tag("cosi-parameters", "region=eu-test-2")}`],
      ["partly created", ""],
    ] as const) {
      it(`fail likewise if the driver's region changed after the bucket was ${what}`, async () => {
        answerWith(
          ({ action }) =>
            action === "ListUserTags"
              ? userTags({
                  "cosi-driver": "s3.test.dev",
                  "cosi-bucket": "photos",
                  "cosi-parameters": "region=eu-test-2",
                })
              : undefined,
          { isCreated: true, tags },
        );
        const requests = await asked(async () => {
          const { details } = await refusal(
            client.create("photos", { region: "eu-test-2" }),
            status.FAILED_PRECONDITION,
          );
          assert.match(details, /"photos": .*region "eu-test-2".*only "eu-test-1"/);
        });
        assert.deepEqual(writes(requests), []);
      });
    }
  });

  it("reject an owner if a policy would override its permissions from the store's configuration", async () => {
    // SeaweedFS returns non-policy permissions under any requested policy name.
    answerWith(({ action }) => {
      if (action === "GetUserPolicy") return policyOf("{}");
      return action === "ListUserPolicies" ? policiesOf("olaf_policy") : undefined;
    });
    const requests = await asked(async () => {
      const { details } = await refusal(
        client.create("photos", { bucketOwner: "olaf" }),
        status.INVALID_ARGUMENT,
      );
      assert.match(details, /key "bucketOwner": .*"olaf" .*not IAM policies/);
    });
    assert.deepEqual(writes(requests), []);
  });

  it("do not rewrite an existing owner policy, even in AWS format", async () => {
    let written = "";
    answerWith(({ action }) => {
      if (action === "GetUserPolicy") return policyOf(encodeURIComponent(written));
      return action === "ListUserPolicies" ? policiesOf("other", "cosi-owner-photos") : undefined;
    }, ours);
    const arn = "arn:aws:s3:::photos";
    written = JSON.stringify({
      Statement: [{ Action: "s3:*", Effect: "Allow", Resource: [arn, `${arn}/*`] }],
      Version: "2012-10-17",
    });
    const same = await asked(() => client.create("photos", { bucketOwner: "olaf" }));
    assert.ok(!same.includes("PutUserPolicy"), same.join());
    written = written.replace("s3:*", "s3:Get*");
    const other = await asked(() => client.create("photos", { bucketOwner: "olaf" }));
    assert.ok(other.includes("PutUserPolicy"), other.join());
  });

  it("remove an owner policy only if it is listed", async () => {
    for (const [listed, removed] of [
      ["cosi-owner-photos", ["DeleteUserPolicy"]],
      ["olaf_policy", []],
    ] as const) {
      answerWith(({ action }) => (action === "ListUserPolicies" ? policiesOf(listed) : undefined), {
        isCreated: true,
        tags: ours.tags + tag("cosi-user", "olaf"),
      });
      const requests = await asked(() => client.delete("photos"));
      assert.deepEqual(
        requests.filter((line) => line === "DeleteUserPolicy"),
        removed,
      );
      assert.ok(!requests.includes("DeleteAccessKey"));
    }
  });

  it("may have any value in contexts, so that a rejected setting never blocks deletion [CASE-P10]", async () => {
    const context = {
      bucketLifecycle: '{"Rules":[]}',
      bucketPolicy: "{",
      maxObjects: "10",
      bucketOwner: "a b",
    };
    answerWith(undefined, ours);
    assert.ok((await asked(() => client.delete("photos", context))).includes("DELETE "));
    answerWith(({ action }) => (action === "ListUserTags" ? storeError(404, "NoSuchEntity") : undefined));
    await client.revoke("photos", "reader", context);
    await refusal(client.delete("photos", { ...context, nope: "1" }), status.INVALID_ARGUMENT);
  });
});

function ok(body: string): Answer {
  return { status: 200, body };
}

function tag(key: string, value: string): string {
  return `<Tag><Key>${key}</Key><Value>${value}</Value></Tag>`;
}

function userTags(tags: Readonly<Record<string, string>>): Answer {
  const members = Object.entries(tags).map(
    ([key, value]) => `<member><Key>${key}</Key><Value>${value}</Value></member>`,
  );
  return ok(
    `<ListUserTagsResponse><ListUserTagsResult><Tags>${members.join("")}</Tags></ListUserTagsResult></ListUserTagsResponse>`,
  );
}

function policyOf(document: string): Answer {
  const text = document.replaceAll('"', "&quot;");
  return ok(
    `<GetUserPolicyResponse><GetUserPolicyResult><PolicyDocument>${text}</PolicyDocument></GetUserPolicyResult></GetUserPolicyResponse>`,
  );
}

function policiesOf(...names: readonly string[]): Answer {
  const members = names.map((name) => `<member>${name}</member>`).join("");
  return ok(
    `<ListUserPoliciesResponse><ListUserPoliciesResult><PolicyNames>${members}</PolicyNames></ListUserPoliciesResult></ListUserPoliciesResponse>`,
  );
}
