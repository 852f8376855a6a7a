import { describeStack, recordedStacks } from "../support/stack-suite";

for (const { fixtures, name, isQuick } of recordedStacks()) if (isQuick) describeStack(fixtures, name);
