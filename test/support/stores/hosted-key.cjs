// A fake of a hosted store's own Pulumi provider. Its keys are real: it issues and deletes them through key-api.ts.
/* global process, fetch, __filename */
const { randomUUID } = require("node:crypto");
const pulumi = require("@pulumi/pulumi");

async function call(method, path) {
  const response = await fetch(`${process.env.HOSTED_KEY_API}/${path}`, { method, redirect: "error" });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

exports.provider = {
  check: async (_olds, inputs) => ({ inputs }),
  diff: async (_id, olds, news) => {
    const replaces = ["bucket", "version"].filter((name) => olds[name] !== news[name]);
    return { changes: replaces.length > 0 || olds.note !== news.note, replaces };
  },
  async create(inputs) {
    const key = await call("POST", inputs.bucket);
    return { id: randomUUID(), outs: { ...inputs, ...key } };
  },
  update: async (_id, olds, news) => ({ outs: { ...olds, ...news } }),
  read: async (id, props) => ({ id, props }),
  async delete(_id, { accessKeyId }) {
    await call("DELETE", accessKeyId);
  },
};

exports.createProvider = () => exports.provider;

/** A new `version` replaces the key. A new `note` keeps it, but makes it unknown in the preview. */
exports.issueKey = (name, bucket, { version = 1, note = "", ...options } = {}) => {
  const { id, accessKeyId, secretAccessKey } = new pulumi.CustomResource(
    "pulumi-nodejs:dynamic/test:HostedKey",
    name,
    {
      bucket,
      version,
      note,
      accessKeyId: undefined,
      secretAccessKey: undefined,
      __provider: `exports.handler = () => require(${JSON.stringify(__filename)}).provider;`,
    },
    { additionalSecretOutputs: ["accessKeyId", "secretAccessKey"], ...options },
  );
  return { accountId: id, accessKeyId, secretAccessKey };
};
