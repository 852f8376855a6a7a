import { describeOperator } from "../../support/controller/operator-suite";

describeOperator("real");
