/** Any string, with the values of `Known` offered by editors. The value is validated in the preview. */
export type Suggested<Known extends string> = Known | (string & {});
