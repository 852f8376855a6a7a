import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { isKubeconfigText, readKubeconfig } from "../../../provider/kubernetes/kubeconfig";
import { withEnvironment } from "../../support/environment";
import { assertCode, errorWith } from "../../support/errors";

const kubeconfig = `apiVersion: v1
kind: Config
current-context: first
clusters:
  - { name: one, cluster: { server: "https://one.example.com/" } }
  - { name: two, cluster: { server: "https://two.example.com" } }
  - { name: empty, cluster: {} }
users:
  - { name: me, user: { token: very-secret-token } }
contexts:
  - { name: first, context: { cluster: one, user: me } }
  - { name: second, context: { cluster: two, user: me, namespace: shop } }
  - { name: no-cluster, context: { cluster: absent, user: me } }
  - { name: no-server, context: { cluster: empty, user: me } }
  - { name: no-user, context: { cluster: one, user: somebody } }
  - { name: anonymous, context: { cluster: one } }
`;

/** A kubeconfig whose only cluster, user and context share a name. */
function small(name: string, server: string, more: Readonly<Record<string, unknown>> = {}): string {
  return JSON.stringify({
    clusters: [{ name, cluster: { server } }],
    users: [{ name, user: { token: `token-of-${server}` } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    ...more,
  });
}

describe("a kubeconfig", () => {
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "kubeconfig-"));
  });

  after(async () => {
    await rm(folder, { recursive: true });
  });

  async function file(name: string, text: string): Promise<string> {
    await writeFile(join(folder, name), text);
    return join(folder, name);
  }

  it("is given as text or as the path of a file", async () => {
    const path = await file("config", kubeconfig);
    for (const given of [kubeconfig, path]) {
      assert.equal((await readKubeconfig(given, undefined)).server, "https://one.example.com");
    }
    assert.equal(isKubeconfigText(kubeconfig), true);
    assert.equal(isKubeconfigText(path), false);
  });

  it("uses the requested context", async () => {
    const { server, context, namespace } = await readKubeconfig(kubeconfig, "second");
    assert.deepEqual([server, context, namespace], ["https://two.example.com", "second", "shop"]);
  });

  it("may have a context without a user", async () => {
    assert.deepEqual((await readKubeconfig(kubeconfig, "anonymous")).user, {});
  });

  const rejected: readonly (readonly [context: string, why: RegExp])[] = [
    ["third", /no context "third".*: first, second, no-cluster,/],
    ["no-cluster", /context "no-cluster" .*cluster "absent".*not have/],
    ["no-server", /context "no-server" .*cluster "empty".*no server/],
    ["no-user", /context "no-user" .*user "somebody".*not have/],
  ];
  for (const [context, why] of rejected) {
    it(`is rejected with the context ${context}, and says why`, async () => {
      await assert.rejects(readKubeconfig(kubeconfig, context), errorWith("InvalidKubeconfig", why));
    });
  }

  it("without a current context is rejected with a list of its contexts", async () => {
    await assert.rejects(
      readKubeconfig(small("a", "https://a.example.com"), undefined),
      errorWith("InvalidKubeconfig", "the given kubeconfig", "no current-context", /contexts: a$/),
    );
  });

  it("is rejected if its server lacks https:// and would be unreachable", async () => {
    const given = small("a", "a.example.com:6443", { "current-context": "a" });
    await assert.rejects(
      readKubeconfig(given, undefined),
      errorWith("InvalidKubeconfig", 'cluster "a"', "without https://"),
    );
  });

  it("uses the cluster and the user without a name for a context that names neither, as kubectl does", async () => {
    const text = `current-context: a
contexts: [{ name: a }]
clusters: [{ cluster: { server: "https://a.invalid" } }]
users: [{ user: { token: t } }]`;
    const { server, user } = await readKubeconfig(text, undefined);
    assert.deepEqual([server, user], ["https://a.invalid", { token: "t" }]);
  });

  it("that is unreadable is reported without quoting its content", async () => {
    const broken: readonly (readonly [text: string, why: RegExp])[] = [
      ['users:\n  - { token: "very-secret-token\n', /is neither YAML nor JSON, see line \d/],
      ["very-secret-token", /no clusters/],
      ["users: very-secret-token", /users must be a list/],
      ["users:\n  - very-secret-token", /users\[0\] must be an object/],
      ["clusters:\n  - { name: 5, cluster: { token: very-secret-token } }", /name must be a string/],
    ];
    for (const [text, why] of broken) {
      const path = await file("broken", text);
      await assert.rejects(readKubeconfig(path, undefined), (error) => {
        assert.ok(error instanceof Error);
        assert.ok(
          error.message.startsWith(`[InvalidKubeconfig] the kubeconfig ${path} cannot be used: `),
          error.message,
        );
        assertCode(error.message, "InvalidKubeconfig", why);
        assert.doesNotMatch(`${error.message} ${String(error.stack)}`, /very-secret/);
        return true;
      });
    }
    await assert.rejects(
      readKubeconfig(join(folder, "absent"), undefined),
      errorWith("InvalidKubeconfig", /absent .*ENOENT/),
    );
  });

  it("reports its source", async () => {
    const path = await file("config", kubeconfig);
    const sources: readonly (readonly [source: string, ...read: Parameters<typeof readKubeconfig>])[] = [
      ["the given kubeconfig", kubeconfig, undefined],
      [`the kubeconfig ${path}`, path, undefined],
      ["kubernetes:kubeconfig of the stack's config", kubeconfig, undefined, "stack"],
      [`the kubeconfig ${path} (kubernetes:kubeconfig of the stack's config)`, path, undefined, "stack"],
    ];
    for (const [source, ...read] of sources) assert.equal((await readKubeconfig(...read)).source, source);
  });

  describe("from the environment", () => {
    const read = (files: readonly string[], context?: string) =>
      withEnvironment({ KUBECONFIG: files.join(delimiter), HOME: folder }, () =>
        readKubeconfig(undefined, context),
      );

    it("uses the first current context among several files", async () => {
      const files = [
        await file("none", small("none", "https://none.example.com")),
        await file("a", small("a", "https://a.example.com", { "current-context": "a" })),
        await file("b", small("b", "https://b.example.com", { "current-context": "b" })),
      ];
      const { server, source } = await read(files);
      assert.equal(server, "https://a.example.com");
      assert.equal(source, `the kubeconfig ${files.join(delimiter)} (from KUBECONFIG)`);
      assert.equal((await read(files, "b")).server, "https://b.example.com");
      assert.equal((await read([...files].reverse())).server, "https://b.example.com");
    });

    it("uses the first entry if several files define the same name", async () => {
      const files = [
        await file("first", small("same", "https://first.example.com")),
        await file(
          "second",
          small("same", "https://second.example.com", {
            "current-context": "same",
            users: [{ name: "same", user: { username: "second", password: "p" } }],
          }),
        ),
      ];
      const { server, user } = await read(files);
      assert.equal(server, "https://first.example.com");
      assert.deepEqual(user, { token: "token-of-https://first.example.com" });
    });

    it("may be split across files", async () => {
      const whole = JSON.parse(small("x", "https://x.example.com")) as Record<string, unknown>;
      const files = await Promise.all(
        Object.entries(whole).map(([key, value]) => file(key, JSON.stringify({ [key]: value }))),
      );
      assert.equal((await read(files, "x")).server, "https://x.example.com");
    });

    it("may name files that are absent or empty", async () => {
      const config = await file("config", kubeconfig);
      const files = [join(folder, "absent"), "", await file("empty", ""), config, join(folder, "gone")];
      assert.equal((await read(files)).server, "https://one.example.com");
    });

    it("reports which of several files is invalid", async () => {
      const files = [await file("config", kubeconfig), await file("broken", "users: 1")];
      await assert.rejects(
        read(files),
        errorWith("InvalidKubeconfig", `${folder}/broken: `, "not valid: users"),
      );
    });

    it("is reported as missing, without falling back from KUBECONFIG to ~/.kube/config", async () => {
      await assert.rejects(
        read([]),
        errorWith("InvalidKubeconfig", /\.kube\/config /, "Pod's", "KUBECONFIG"),
      );
      await mkdir(join(folder, ".kube"));
      await file(".kube/config", kubeconfig);
      assert.equal((await read([])).source, `the kubeconfig ${folder}/.kube/config`);
      await assert.rejects(
        read([join(folder, "absent"), join(folder, "gone")]),
        errorWith("InvalidKubeconfig", /absent:\S+gone \(from KUBECONFIG\)/),
      );
      await assert.rejects(read([await file("empty", "")]), errorWith("InvalidKubeconfig", "No cluster"));
    });

    it("resolves paths relative to the file that contains them", async () => {
      await mkdir(join(folder, "below"), { recursive: true });
      const cluster = { server: "https://x.example.com", "certificate-authority": "ca.crt" };
      const user = {
        "client-certificate": "me.crt",
        "client-key": "/keys/me.key",
        tokenFile: "../token",
        exec: { command: "./login" },
      };
      const files = [
        await file("users", JSON.stringify({ users: [{ name: "x", user }] })),
        await file("below/config", small("x", "", { clusters: [{ name: "x", cluster }] })),
      ];
      const found = await read(files, "x");
      assert.equal(found.cluster["certificate-authority"], join(folder, "below", "ca.crt"));
      assert.deepEqual(found.user, {
        "client-certificate": join(folder, "me.crt"),
        "client-key": "/keys/me.key",
        tokenFile: join(folder, "..", "token"),
        exec: { command: join(folder, "login") },
      });
      const other = small("x", "https://x", { users: [{ name: "x", user: { exec: { command: "login" } } }] });
      assert.deepEqual((await read([await file("path", other)], "x")).user, { exec: { command: "login" } });
    });
  });
});
