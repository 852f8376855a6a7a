/** Runs a program as Pulumi does, with ts-node, but without the type check, which takes seconds for each command. */
export const programWithTsNode = { PULUMI_NODEJS_TRANSPILE_ONLY: "true" };

/** Runs a precompiled program, without ts-node. The programs of the manual use {@link programWithTsNode} instead. */
export const quickProgram = { ...programWithTsNode, PULUMI_COSI_TEST_PRECOMPILED: "true" };
