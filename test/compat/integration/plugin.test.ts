import { describePluginStacks } from "../support/plugin-suite";

describePluginStacks();
