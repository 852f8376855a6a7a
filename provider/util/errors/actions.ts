/** What a step of advice asks the user to do. */
export type Action =
  /** Runs the failed command again, or `pulumi up`. */
  | { readonly do: "repeat" }
  /** Takes back a change of the program. */
  | { readonly do: "revert" }
  | { readonly do: "readLog" };
