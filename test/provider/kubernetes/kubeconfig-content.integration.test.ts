import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { readsEveryFormat } from "../../support/kubernetes/kubeconfig-formats";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

describe("kubectl, which the kubeconfig parser must agree with", () => {
  let kubectl: string;
  before(async function () {
    kubectl = (await skipIfUnavailable(this, "kubectl", provideTool("kubectl"))).path;
  });

  readsEveryFormat(async (file) => {
    const view = ["config", "view", "--minify", "--output=jsonpath={.clusters[0].cluster.server}"];
    return (await promisify(execFile)(kubectl, ["--kubeconfig", file, ...view])).stdout;
  });
});
