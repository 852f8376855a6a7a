import * as pulumi from "@pulumi/pulumi";
import { rejectDeletedWith } from "../../provider/pulumi/resource-options";

/** Base class of the components. */
export abstract class ComponentResource extends pulumi.ComponentResource {
  protected constructor(type: string, name: string, opts: pulumi.ComponentResourceOptions | undefined) {
    rejectDeletedWith(type.slice(type.lastIndexOf(":") + 1), name, opts);
    super(type, name, {}, opts);
  }
}
