import { useStatusStack } from "../../support/cli/status-stack";
import { testDenials, testRecreatedBucket, testSeaweedfsActions } from "../../support/cli/status-statements";

describe("the statements of pulumi-cosi status on further stores, with a simulated engine", () => {
  describe("on SeaweedFS", () => {
    testRecreatedBucket(useStatusStack("seaweedfs"), "Retain");
  });

  describe("on SeaweedFS 4.18", () => {
    const stack = useStatusStack("seaweedfs-4.18");
    testDenials(stack);
    testRecreatedBucket(stack, "Retain");
    testSeaweedfsActions(stack, { isOld: true });
  });

  describe("on Ceph", () => {
    const stack = useStatusStack("ceph");
    testDenials(stack);
    testRecreatedBucket(stack, "Delete");
  });
});
