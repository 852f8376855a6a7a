/**
 * Pulumi prints this, with a stack trace, if a failed engine exits before the program signals completion.
 * Whether it appears depends on timing.
 */
const engineHasLeft =
  /failed to deliver log message\.[^]*?(registerResourceOutputs|Channel has been shut down)[^]*?message severity: \w+/g;

/** The diagnostics section of a command's output, which repeats earlier messages by resource. */
export function diagnostics(text: string): string {
  return text.split(/^Diagnostics:$/m)[1] ?? "";
}

/** The RPC names, in order, in the output of a command run with PULUMI_COSI_TRACE=1. */
export function tracedRpcs(text: string): string[] {
  const message = diagnostics(text) || text;
  return [...message.matchAll(/\brpc \/[\w.]+\/(\w+) /g)].flatMap(([, name]) =>
    name === undefined ? [] : [name],
  );
}

/** A command's errors, one string per resource or component: the first line, and that of a failed RPC after it. */
export function errors(text: string): string[] {
  return errorsAfter(text, "error: ");
}

/** Like {@link errors}, with the items that Pulumi lists for resources that stay in the state as failed. */
export function allErrors(text: string): string[] {
  return errorsAfter(text, "error: |\t\\* ");
}

function errorsAfter(text: string, prefix: string): string[] {
  const error = new RegExp(`^ {4}(?:${prefix})(.*(?:\\n {4}\\w+: [A-Z_]+ .*\\]$)?)`, "gm");
  return [...diagnostics(text.replaceAll(engineHasLeft, "")).matchAll(error)]
    .map(([, message = ""]) => message)
    .filter((message) => !/^(update|preview) failed$/.test(message));
}

/** Whether any line looks like a Node.js stack frame. */
export function hasStackTrace(text: string): boolean {
  return /^.*\s{4}at .*[(:]\d+:\d+\)?$/m.test(text.replaceAll(engineHasLeft, ""));
}
