import { describeStacks } from "../support/stack-suite";

describeStacks("controller");
