import { provideTool } from "../../../../tools/toolchain/toolchain";
import { isOlder } from "../../../../tools/toolchain/user-source";

/**
 * Environment for a preview that replaces a StorageClass. The Kubernetes plugin does not recognize how API server 1.34
 * reports its immutable fields, so servers older than the pinned release get the workaround in docs/troubleshooting.md.
 */
export async function classPreviewEnvironment(): Promise<Record<string, string>> {
  const { version } = await provideTool("kube-apiserver");
  return isOlder(version, "1.37") ? { PULUMI_K8S_ENABLE_SERVER_SIDE_APPLY: "false" } : {};
}

/** Removes from a diff the label that the Kubernetes plugin adds under that workaround. */
export function withoutClientSideLabel(diff: string): string {
  return diff.replaceAll(
    /~( metadata +: \{\n +annotations: \{[^}]*\}\n) +\+ labels +: \{\n +\+ app\.kubernetes\.io\/managed-by: "pulumi"\n +\}\n/g,
    " $1",
  );
}
