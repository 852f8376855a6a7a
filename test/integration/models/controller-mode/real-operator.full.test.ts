import { provideTool } from "../../../../tools/toolchain/toolchain";
import { describeOperator } from "../../../support/models/controller-mode/operator-suite";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

describe("with bucket-operator:", () => {
  before(async function () {
    await skipIfUnavailable(this, "bucket-operator", provideTool("bucket-operator"));
  });

  describeOperator("real");
});
