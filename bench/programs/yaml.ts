/** The program of app-buckets.ts in YAML. Its Secrets have other names, because both programs share a cluster. */
export function yamlProgram(n: number): string {
  const properties = '{ namespace: bench, driver: "${driver.reference}", deletionPolicy: Delete }';
  return [
    "name: program",
    "runtime: yaml",
    "plugins: { providers: [{ name: cosi, path: node_modules/.bin }] }",
    "resources:",
    "  driver: { type: cosi:Driver }",
    ...Array.from(
      { length: n },
      (_, index) => `  yaml-${index + 1}: { type: cosi:AppBucket, properties: ${properties} }`,
    ),
  ].join("\n");
}
