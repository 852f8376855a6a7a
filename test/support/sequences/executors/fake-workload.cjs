// A fake Deployment. Its state holds the key that its Pods started with.
/* global process, __filename */
const { randomUUID } = require("node:crypto");
const pulumi = require("@pulumi/pulumi");

/** The workloads that have fake Pods, by UID. */
const deployed = new Map();
exports.deployed = deployed;

exports.provider = {
  check: async (_olds, inputs) => ({ inputs }),
  // As in Kubernetes, a wholly unknown spec may change the selector, which cannot be updated.
  diff: async (_id, olds, { spec }) => ({
    changes: JSON.stringify(olds.spec) !== JSON.stringify(spec),
    replaces: spec === pulumi.runtime.unknownValue ? ["spec"] : [],
  }),
  create: async (inputs) => ({ id: "workload", outs: { ...inputs, uid: randomUUID() } }),
  async update(_id, { uid }, inputs) {
    if (process.env.SEQUENCES_ROLLOUT === "fails") throw new Error("the rollout failed");
    deployed.get(uid)?.write(inputs.spec);
    return { outs: { ...inputs, uid } };
  },
  read: async (id, props) => ({
    id,
    props: { ...props, spec: { ...props.spec, ...deployed.get(props.uid)?.read() } },
  }),
  delete: async (_id, { uid }) => deployed.get(uid)?.write(undefined),
};

exports.createProvider = () => exports.provider;

exports.FakeWorkload = class extends pulumi.CustomResource {
  constructor(name, { app, access }) {
    const { envFrom, podAnnotations, endpoint, accessKeyId, secretAccessKey, credentials } = app;
    super("pulumi-nodejs:dynamic/test:Workload", name, {
      spec: { access, envFrom, podAnnotations, endpoint, accessKeyId, secretAccessKey, credentials },
      __provider: `exports.handler = () => require(${JSON.stringify(__filename)}).provider;`,
    });
  }
};
