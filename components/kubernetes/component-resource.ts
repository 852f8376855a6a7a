import * as pulumi from "@pulumi/pulumi";
import { rejectDeletedWith } from "../../provider/pulumi/resource-options";
import { fromProgram } from "../../provider/pulumi/sdk-workarounds";

/** Base class of the components. Records the program's line as the source position. */
export abstract class ComponentResource extends pulumi.ComponentResource {
  protected constructor(type: string, name: string, opts: pulumi.ComponentResourceOptions | undefined) {
    rejectDeletedWith(type.slice(type.lastIndexOf(":") + 1), name, opts);
    const undo = fromProgram();
    try {
      super(type, name, {}, opts);
    } finally {
      undo();
    }
  }
}
