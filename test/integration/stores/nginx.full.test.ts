import { describeLifecycle, itReportsTheRedirect, useIngress } from "../../support/stores/behind-ingress";

describe("the stores behind nginx", function () {
  this.timeout(300_000);
  const site = useIngress("nginx");

  describeLifecycle(site);
  itReportsTheRedirect(site);
});
