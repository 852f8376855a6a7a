// A component package, served by the SDK as a user's package is. Its components differ in how they select the cluster.
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../../index";
import { everyModel } from "./every-model";

/** Like the provider of 4.29 that a package receives: a new object in each call, with the option `upsertExistingObjects`. */
class FakeNewerProvider extends pulumi.ProviderResource {
  constructor() {
    super("kubernetes", "mine", {}, {}, true);
    const urn = pulumi.output("urn:pulumi:test::shop::pulumi:providers:kubernetes::mine");
    Object.assign(this, { __name: "mine", urn, id: pulumi.output("1"), upsertExistingObjects: undefined });
  }
}

const controlled = { driverName: "s3.example.com", mode: "controller" } as const;

const components: Record<string, (name: string, opts: pulumi.ComponentResourceOptions) => void> = {
  EveryModel: (name, opts) => {
    everyModel(cosi, name, opts);
  },
  Named: (name, opts) => {
    cosi.objectstorage.install({ resourceName: name, mode: "controller" });
    new cosi.objectstorage.BucketClass(name, controlled, opts);
  },
  Unnamed: () => {
    cosi.objectstorage.install();
  },
  Elsewhere: (name, opts) => new cosi.objectstorage.BucketClass(name, { ...controlled, context: name }, opts),
  OwnProvider: (name, opts) => {
    cosi.objectstorage.install({ resourceName: name, mode: "controller", kubeconfig: "mine" });
    const provider = new FakeNewerProvider();
    new cosi.objectstorage.BucketClass(name, { ...controlled, kubeconfig: "mine" }, { ...opts, provider });
  },
};

void pulumi.provider.main(
  {
    version: "1.0.0",
    construct(name, type, _inputs, opts) {
      const parent = new pulumi.ComponentResource(type, name, {}, opts);
      components[type.replace("test:index:", "")]?.(name, { parent });
      return Promise.resolve({ urn: parent.urn, state: {} });
    },
  },
  process.argv.slice(2),
);
