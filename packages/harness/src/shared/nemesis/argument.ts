// The types of fault arguments, and their text formats in a schedule.
import type { Operation } from '@quorate/protocol'

export interface ArgumentType<Value> {
  /** Describes the expected format, for error messages. */
  readonly description: string
  /** Returns undefined if the text is not a valid value of this type. */
  parse(text: string): Value | undefined
  format(value: Value): string
  /** The default for an omitted argument. Without a default, the argument is required. */
  readonly absent?: Value
}

/** The arguments of a fault, by name. */
export type Arguments = Readonly<Record<string, unknown>>

/** The type of each argument. */
export type ArgumentTypes<Args> = { readonly [Name in keyof Args]: ArgumentType<Args[Name]> }

/** A name must not contain the characters that separate list items, arguments or lines. */
const NAME = /^[a-z][a-z0-9-]*$/
/** No run needs a longer list, so a longer list is rejected as a mistake. */
const LIST_MAX = 1_000
const RATE_DECIMALS = 3

export const integer: ArgumentType<number> = {
  description: 'a non-negative integer',
  parse: (text) => {
    const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
    return Number.isSafeInteger(value) ? value : undefined
  },
  format: String,
}

/** Durations are integers, so that a printed schedule reproduces the exact values that were used. */
export const milliseconds: ArgumentType<number> = {
  ...integer,
  description: 'a non-negative integer (milliseconds)',
}

/** Milliseconds that may be negative. */
export const offset: ArgumentType<number> = {
  description: 'an integer (milliseconds, may be negative)',
  parse: (text) => {
    const value = integer.parse(text.replace(/^-/, ''))
    if (value === undefined || !text.startsWith('-')) return value
    return value === 0 ? undefined : -value
  },
  format: String,
}

/** A speed, probability or mean. */
export const rate: ArgumentType<number> = {
  description: `a non-negative number with at most ${RATE_DECIMALS} decimals`,
  parse: (text) => (/^\d{1,9}(\.\d{1,3})?$/.test(text) ? Number(text) : undefined),
  format: String,
}

/** Rounds a value to the precision that `rate` can represent in a schedule. */
export function asRate(value: number): number {
  return Number(value.toFixed(RATE_DECIMALS))
}

export const flag: ArgumentType<boolean> = {
  description: 'yes or no',
  parse: (text) => (text === 'yes' ? true : text === 'no' ? false : undefined),
  format: (value) => (value ? 'yes' : 'no'),
}

/** The name of a node or client. */
export const processName: ArgumentType<string> = {
  description: 'the name of a process',
  parse: (text) => (NAME.test(text) ? text : undefined),
  format: (value) => value,
}

export const integerOrNever: ArgumentType<number | null> = {
  description: `${integer.description}, or never`,
  parse: (text) => (text === 'never' ? null : integer.parse(text)),
  format: (value) => (value === null ? 'never' : integer.format(value)),
}

export function oneOf<Word extends string>(words: readonly Word[]): ArgumentType<Word> {
  return {
    description: words.join(' or '),
    parse: (text) => words.find((word) => word === text),
    format: (value) => value,
  }
}

/** An operator's request, in the JSON form that is sent to a node. Validating its contents is left to the node. */
export const operation: ArgumentType<Operation> = {
  description: 'an operation, as JSON without spaces',
  parse: (text) => {
    try {
      const value: unknown = JSON.parse(text)
      return typeof value === 'object' && value !== null && 'do' in value ? (value as Operation) : undefined
    } catch {
      return undefined
    }
  },
  format: (value) => JSON.stringify(value),
}

/** A non-empty, comma-separated list. */
export function listOf<Value>(part: ArgumentType<Value>): ArgumentType<readonly Value[]> {
  return {
    description: `a comma-separated list in which each item is ${part.description}`,
    parse: (text) => {
      const strings = text.split(',')
      if (strings.length > LIST_MAX) return undefined
      const values: Value[] = []
      for (const one of strings) {
        const value = part.parse(one)
        if (value === undefined) return undefined
        values.push(value)
      }
      return values
    },
    format: (values) => values.map((value) => part.format(value)).join(','),
  }
}

export function optional<Value>(type: ArgumentType<Value>, absent: Value): ArgumentType<Value> {
  return { ...type, absent }
}

/** The arguments common to most faults: the target node and the duration. */
export const nodeArguments: ArgumentTypes<{ node: string; for: number }> = {
  node: processName,
  for: milliseconds,
}
export const nodeListArguments: ArgumentTypes<{ nodes: readonly string[]; for: number }> = {
  nodes: listOf(processName),
  for: milliseconds,
}
