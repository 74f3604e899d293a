// JSON values, the only kind of value that operations can have.

export type JsonValue =
  | null
  | boolean
  | number
  | string
  | readonly JsonValue[]
  | { readonly [name: string]: JsonValue }

/** A number of a history that JavaScript would round. It equals no other kind of value, and is shown as a number. */
export class ExactNumber {
  readonly [name: string]: JsonValue
  /** Equal numbers have the same text. */
  readonly decimal: string

  constructor(decimal: string) {
    this.decimal = decimal
  }
}

/** Serializes a value with sorted object keys, so that equal values give the same string. */
export const canonicalJson = (value: JsonValue): string => serialize(value, true)

/** Like `JSON.stringify`, but writes an `ExactNumber` as a number. */
export const showJson = (value: JsonValue): string => serialize(value, false)

function serialize(value: JsonValue, isSorted: boolean): string {
  if (value === null || typeof value !== 'object') return JSON.stringify(value)
  if (isList(value)) return `[${value.map((item) => serialize(item, isSorted)).join(',')}]`
  if (value instanceof ExactNumber) return value.decimal
  const names = isSorted ? Object.keys(value).toSorted() : Object.keys(value)
  return `{${names.map((name) => `${JSON.stringify(name)}:${serialize(value[name] ?? null, isSorted)}`).join(',')}}`
}

export function isList(value: JsonValue | undefined): value is readonly JsonValue[] {
  return Array.isArray(value)
}
