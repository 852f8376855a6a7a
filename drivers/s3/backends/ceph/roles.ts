import {
  AddClientIDToOpenIDConnectProviderCommand,
  DeleteRolePolicyCommand,
  PutRolePolicyCommand,
} from "@aws-sdk/client-iam";
import type { Store } from "../../core/store";
import { unlessGone } from "../../core/store-error";
import type { RoleDialect } from "../iam/roles";
import { cephPolicy } from "./policy";

const PolicyName = "cosi-access";

/** Roles on Ceph, each with one inline policy. */
export function cephRoles({ iam, once }: Store): RoleDialect {
  return {
    trustsProviderArn: true,
    // Older releases have roles, but cannot read the keys that Kubernetes publishes. This call came with Ceph 20, and
    // changes nothing without its arguments.
    probe: () =>
      once.iam.send(
        new AddClientIDToOpenIDConnectProviderCommand({ OpenIDConnectProviderArn: "", ClientID: "" }),
      ),
    async putPolicy(RoleName, permissions) {
      const PolicyDocument = cephPolicy(permissions, []);
      await iam.send(new PutRolePolicyCommand({ RoleName, PolicyName, PolicyDocument }));
    },
    async deletePolicy(RoleName) {
      await unlessGone(iam.send(new DeleteRolePolicyCommand({ RoleName, PolicyName })));
    },
  };
}
