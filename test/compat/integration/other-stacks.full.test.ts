import { describeOtherPluginStacks } from "../support/plugin-suite";
import { describeOtherStacks } from "../support/stack-suite";

describeOtherStacks();
describeOtherPluginStacks();
