// Serves the example's package as Pulumi's language host would, which the host that is built from source cannot. It skips
// the schema, which only generated SDKs need.
import * as pulumi from "@pulumi/pulumi";
import { TeamStorage, type TeamStorageArgs } from "../../../examples/platform-package/plugin";
import { Released, type ReleasedArgs } from "./releases";

void pulumi.provider.main(
  {
    version: "1.0.0",
    construct(name, type, inputs, opts) {
      const { urn, secretName } = type.endsWith(":Released")
        ? new Released(name, inputs as ReleasedArgs, opts)
        : new TeamStorage(name, inputs as TeamStorageArgs, opts);
      return Promise.resolve({ urn, state: { secretName } });
    },
  },
  process.argv.slice(2),
);
