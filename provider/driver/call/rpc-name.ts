/** The short name of an RPC, such as `DriverCreateBucket`. */
export function rpcName(method: { readonly path: string }): string {
  return method.path.slice(method.path.lastIndexOf("/") + 1);
}
