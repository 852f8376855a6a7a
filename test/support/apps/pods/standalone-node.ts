/** Starts a node for the control plane in its argument, sends its parent the node, and waits to be killed. */
import type { LocalControlPlane } from "../../../../tools/local/control-plane";
import { startNode } from "../../../../tools/local/node/node";

void startNode(JSON.parse(process.argv[2] ?? "") as LocalControlPlane, []).then((node) =>
  process.send?.(node),
);
