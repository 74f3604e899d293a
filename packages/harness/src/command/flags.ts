// The flags of all commands, as data: a table of flags gives the parser, the help and the types of the values.
import { type Command, InvalidArgumentError, Option } from 'commander'

export interface Flag<Value> {
  readonly about: string
  /** Stands for the value in the help; null for a flag that takes none. */
  readonly placeholder: string | null
  readonly parse: (text: string) => Value
  readonly fallback: Value
}

/** By the name in camel case: `killEvery` is `--kill-every`. */
export type FlagTable = Readonly<Record<string, Flag<string | number | boolean | undefined>>>

export type Values<Table extends FlagTable> = { readonly [Name in keyof Table]: Table[Name]['fallback'] }

/** A whole number within bounds. */
export function count(about: string, fallback: number, min: number = 1, max: number = 2 ** 32): Flag<number> {
  const parse = (given: string): number => {
    const value = Number(given)
    if (given.trim() !== '' && Number.isInteger(value) && value >= min && value <= max) return value
    throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`)
  }
  return { about, placeholder: 'number', parse, fallback }
}

/** A number from 0 on, which may have a fraction. */
export function amount(about: string, fallback: number): Flag<number> {
  return { about, placeholder: 'number', parse: parseAmount, fallback }
}

function parseAmount(given: string): number {
  const value = Number(given)
  if (given.trim() !== '' && value >= 0) return value
  throw new InvalidArgumentError('Expected a non-negative number.')
}

export function text(about: string, fallback: string = ''): Flag<string> {
  return { about, placeholder: 'text', parse: (given) => given, fallback }
}

export function toggle(about: string, fallback: boolean = false): Flag<boolean> {
  return { about, placeholder: null, parse: () => true, fallback }
}

/** Returns the flag without a default. */
export function optional<Value>(flag: Flag<Value>): Flag<Value | undefined> {
  return { ...flag, fallback: undefined }
}

export const installFlag: Flag<boolean> = toggle(
  'install missing Debian packages',
  process.env['CI'] === 'true',
)

/** The flags of every trial. The default seed is short enough to be typed again. */
export const trialFlags: { readonly seed: Flag<number>; readonly out: Flag<string | undefined> } = {
  seed: count('random seed; it does not reproduce the timing', Date.now() % 1_000_000, 0),
  out: optional(text('output directory (default: a new temporary one)')),
}

export function addFlags(command: Command, flags: FlagTable): void {
  for (const [name, { about, placeholder, parse, fallback }] of Object.entries(flags)) {
    const option = new Option(
      placeholder === null ? flagName(name) : `${flagName(name)} <${placeholder}>`,
      about,
    )
    command.addOption(option.argParser(parse).default(fallback))
  }
}

/** These flags say nothing of the run itself. In a named run, `system` is another name of `install`. */
const isRepeated = (flag: string, isNamed: boolean): boolean =>
  flag !== 'out' && flag !== 'install' && !(isNamed && flag === 'system')

const PLAIN = /^[\w./,:=@%+-]+$/

/** Returns the command that makes a run again, as a shell takes it. */
export function reproduceCommand(values: Values<FlagTable>, name?: string): string {
  const given = Object.entries(values).flatMap(([flag, value]) => {
    if (value === undefined || value === false || !isRepeated(flag, name !== undefined)) return []
    return value === true ? [flagName(flag)] : [flagName(flag), quote(String(value))]
  })
  return ['npx quorate-harness run', ...(name === undefined ? [] : [name]), ...given].join(' ')
}

const flagName = (name: string): string =>
  `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`

/** Quotes an argument for a shell of POSIX, in which nothing has a meaning between single quotes. */
export function quote(given: string): string {
  return PLAIN.test(given) ? given : `'${given.replaceAll("'", `'\\''`)}'`
}
