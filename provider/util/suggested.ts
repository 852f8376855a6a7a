/** Any string, with the values of `Known` offered by editors. The value is validated in the preview. */
export type Suggested<Known extends string> = Known | (string & {});

/** A value of an enum, or the explicit value for "none". The plugin's schema has only the enum. */
export type OrNone<Value, None = ""> = Value | None;
