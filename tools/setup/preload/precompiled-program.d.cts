/** Transpiles a program with the options that Pulumi gives ts-node. The result is cached for all processes. */
export function precompile(source: string): string;

/** Makes Pulumi run this process's program from that cache, unless the program has compiler options of its own. */
export function replaceTsNode(): void;
