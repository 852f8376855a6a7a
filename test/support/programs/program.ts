/** Skips type checking in Pulumi. `tsc` already checks the examples. */
export const quickProgram = { PULUMI_NODEJS_TRANSPILE_ONLY: "true" };
