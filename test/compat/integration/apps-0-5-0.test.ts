import { describeStacks } from "../support/stack-suite";

describeStacks("apps-0.5.0");
