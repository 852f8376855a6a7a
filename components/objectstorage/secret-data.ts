import type * as pulumi from "@pulumi/pulumi";
import type { DeepInput } from "../../provider/pulumi/resource";
import type { NamedComponent } from "../kubernetes/custom-resource";
import { validateInput } from "../kubernetes/validation";
import { bucketInfo, type GrantedAccess } from "../secrets/bucket-info";
import { extraKeys } from "../secrets/extra-keys";
import type { BucketAccessOptions } from "./bucket-access";

/** The data of an access's Secret in either mode: `BucketInfo` and the extra keys. */
export function secretData(
  scope: NamedComponent,
  args: BucketAccessOptions,
  granted: DeepInput<GrantedAccess>,
): pulumi.Output<Record<string, string>> {
  return validateInput<[GrantedAccess, boolean | undefined], Record<string, string>>(
    scope,
    [granted, args.pathStyle],
    ([access, pathStyle]) => ({
      ...bucketInfo(access, { bucketInfoName: args.bucketInfoName }),
      ...extraKeys(args.extraKeys ?? [], access, pathStyle),
    }),
  );
}
