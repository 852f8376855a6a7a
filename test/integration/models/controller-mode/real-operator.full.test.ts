import { describeOperator } from "../../../support/models/controller-mode/operator-suite";

describeOperator("real");
