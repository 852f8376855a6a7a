const betweenWords = /[^A-Za-z0-9]+|(?<=[a-z0-9])(?=[A-Z])/;

/** Matches names of secret variables, flags and fields, but not `GIT_AUTHOR_NAME`. */
const secretName =
  /pass|pwd|secret|token|credential|auth(?!ors?(?:_|$))|private|dsn|conn(?:ection)?[-_]?str|(?:^|[-_])keys?[-_]|keys?$|sas$/i;
/** These indicate a secret only as whole words. */
const secretWords = new Set(["pw", "sig", "signature", "sk", "bearer", "jwt"]);
/** The shell's working directory, not a password. */
const folders = /^(?:OLD)?PWD$/;
/** Suffixes of names that describe a secret without containing it. */
const descriptiveSuffix = /(?:file|path|type|mode|method|prefix|sock(?:et)?)$/i;
/** Requires word-like segments, so that random base64 does not match. */
const path = /^(?:\/(?:[._-]?[A-Z])?[a-z0-9._@-]*){2,}$/;

/** Splits `dbPort`, `DB_PORT` or `db.port` into lower-case words. */
export function wordsOf(name: string): string[] {
  return name
    .split(betweenWords)
    .filter((word) => word !== "")
    .map((word) => word.toLowerCase());
}

/** True if the name suggests a secret value. */
export function isSecretName(name: string): boolean {
  if (folders.test(name) || descriptiveSuffix.test(name)) return false;
  return secretName.test(name) || hasSecretWord(name);
}

/** True for names such as `DB_PW`. */
export function hasSecretWord(name: string): boolean {
  return wordsOf(name).some((word) => secretWords.has(word));
}

/** True for an absolute file path. */
export function isPath(value: string): boolean {
  return path.test(value);
}

/** Shorter values are more often words or numbers than secrets. */
const shortestWord = 4;
/** Common switches, log levels and ports. */
const ordinary = /^(?:true|false|none|null|auto|info|debug|trace|warn|warning|error|fatal|[0-9]{1,5})$/i;

/** True for values that are never masked, whatever their name. */
export function isOrdinary(value: string): boolean {
  return value.length < shortestWord || ordinary.test(value);
}
