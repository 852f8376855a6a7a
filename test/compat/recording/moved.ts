import { bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha2/kinds";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { PlatformMove } from "../../support/models/controller-mode/platform-move";
import type { Checkout } from "../support/checkout";
import type { Sandbox } from "../support/sandbox";

/** Deploys the `moved` program on v1alpha1, and follows docs/cosi-upgrade.md. */
export async function deployAndMove(release: Checkout, sandbox: Sandbox): Promise<void> {
  const { stack, cluster, store } = sandbox;
  const { controller, v1alpha2 } = await sandbox.startController();
  await stack.up({ UPDATE: "1" });

  const servers = { cluster, store: store.server, controller, v1alpha2 };
  const move = new PlatformMove(servers, (await provideTool("kubectl")).path, release.bin("pulumi-cosi"));
  await move.prepare();
  await move.replaceDefinitions();
  await stack.up({ UPDATE: "2" });
  await v1alpha2.start();
  for (const name of ["photos", "logs"]) await v1alpha2.ready(bucketClaimKind, { namespace: "shop", name });
  await stack.succeed(["up", "--yes", "--skip-preview", "--refresh"]);
}
