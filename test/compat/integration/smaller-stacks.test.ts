import { describePluginStacks } from "../support/plugin-suite";
import { describeStacks } from "../support/stack-suite";

describePluginStacks();
describeStacks("smaller-stacks");
