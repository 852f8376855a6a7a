import { describeExample } from "../../../support/programs/languages/example-suite";

describeExample("yaml");
