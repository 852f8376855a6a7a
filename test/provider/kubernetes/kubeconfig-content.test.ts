import { serverOf } from "../../../provider/kubernetes/kubeconfig";
import { readsEveryFormat } from "../../support/kubernetes/kubeconfig-formats";

describe("the kubeconfig parser", () => {
  readsEveryFormat((file) => serverOf(file, undefined));
});
