import { describeExample } from "../../support/languages/example-suite";

describeExample("yaml");
