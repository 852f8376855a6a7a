/** The schema of an input. An empty schema accepts any value. */
export interface ValueType {
  readonly type?: string;
  readonly items?: ValueType;
  readonly additionalProperties?: ValueType;
  readonly properties?: Readonly<Record<string, ValueType>>;
  readonly required?: readonly string[];
  /** Accepted resource type tokens. */
  readonly resource?: readonly string[];
  /** Any object with these properties is accepted in place of the resource. */
  readonly parts?: readonly string[];
  /** Set only by this package. */
  readonly isInternal?: boolean;
}

export type ObjectType = Required<Pick<ValueType, "properties" | "required">>;

/** The arguments of a class or a function. */
export interface DescribedClass extends ObjectType {
  /** Maps commonly mistaken names to the right argument, for suggestions. */
  readonly otherNames?: Readonly<Record<string, string>>;
}

/** The arguments of a module's classes and functions, by their names. */
export type DescribedArguments = Readonly<Record<string, DescribedClass>>;

/** Adds name suggestions to the schema of a class. */
export function withOtherNames(
  types: DescribedArguments,
  className: string,
  otherNames: Readonly<Record<string, string>>,
): DescribedArguments {
  const described = types[className];
  if (described === undefined) throw new Error(`Missing argument schema for ${className}`);
  return { ...types, [className]: { ...described, otherNames } };
}

/** Adds an undocumented argument that the class accepts and ignores. */
export function withIgnored(
  types: DescribedArguments,
  className: string,
  argument: string,
): DescribedArguments {
  const described = types[className];
  if (described === undefined) throw new Error(`Missing argument schema for ${className}`);
  const properties = { ...described.properties, [argument]: { isInternal: true } };
  return { ...types, [className]: { ...described, properties } };
}

export interface InputProblem {
  readonly property: string;
  readonly reason: string;
}
