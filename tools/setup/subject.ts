/** How many files or folders a subject names. */
const NAMES = 4;

/** Names some test files by their common folder and its entries, such as `provider/driver (call, connect)`. */
export function subjectOf(files: readonly string[]): string {
  const paths = files.map((file) => file.replace(/^test\/|(\.\w+)?\.test\.ts$/g, "").split("/"));
  const [first = []] = paths;
  const depth = first.findIndex((part, at) =>
    paths.some((path) => path[at] !== part || path.length === at + 1),
  );
  if (paths.length <= 1) return first.join("/");
  // A top-level folder alone says too little.
  const nameOf = (path: string[]) =>
    depth === 0 && path.length > 2 ? path.slice(0, 2).join("/") : path[depth];
  const names = [...new Set(paths.map(nameOf))];
  const list = [
    ...names.slice(0, NAMES),
    ...(names.length > NAMES ? [`${names.length - NAMES} more`] : []),
  ].join(", ");
  return depth === 0 ? list : `${first.slice(0, depth).join("/")} (${list})`;
}
