// Declarative flags for all commands. The parser, the help text and the value types are all derived from a table of flags.
import { messageOf, millisecondsOf } from '@quorate/runtime'
import { type Command, InvalidArgumentError, Option } from 'commander'
import path from 'node:path'

export interface Flag<Value> {
  readonly about: string
  /** The name of the value in the help text, or null if the flag takes no value. */
  readonly placeholder: string | null
  readonly parse: (text: string) => Value
  readonly fallback: Value
}

/** Flags keyed by their camelCase name: `killEvery` becomes `--kill-every`. */
export type FlagTable = Readonly<Record<string, Flag<string | number | boolean | undefined>>>

export type Values<Table extends FlagTable> = { readonly [Name in keyof Table]: Table[Name]['fallback'] }

/** Defines an integer flag with bounds. */
export function count(about: string, fallback: number, min: number = 1, max: number = 2 ** 32): Flag<number> {
  const parse = (given: string): number => {
    const value = Number(given)
    if (given.trim() !== '' && Number.isInteger(value) && value >= min && value <= max) return value
    throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`)
  }
  return { about, placeholder: 'number', parse, fallback }
}

/** Defines a flag for a non-negative number, which may be fractional. */
export function amount(about: string, fallback: number): Flag<number> {
  return { about, placeholder: 'number', parse: parseAmount, fallback }
}

function parseAmount(given: string): number {
  const value = Number(given)
  if (given.trim() !== '' && value >= 0) return value
  throw new InvalidArgumentError('Expected a non-negative number.')
}

const UNIT_NAMES = { ms: 'milliseconds', s: 'seconds', m: 'minutes' } as const

/** Lets a flag that counts in `unit` also take a duration such as `30s` or `2m`. */
export function duration(unit: keyof typeof UNIT_NAMES, flag: Flag<number>): Flag<number> {
  const parse = (given: string): number => {
    try {
      return flag.parse(inUnit(unit, given))
    } catch (error) {
      throw new InvalidArgumentError(
        `${messageOf(error)} The flag takes ${UNIT_NAMES[unit]}, or a duration such as 30s or 2m.`,
      )
    }
  }
  return { ...flag, placeholder: 'duration', parse }
}

/** Rewrites a duration as a bare number of `unit`, and returns any other text unchanged. */
export function inUnit(unit: keyof typeof UNIT_NAMES, given: string): string {
  const ms = millisecondsOf(given)
  return Number.isNaN(ms) ? given : String(ms / millisecondsOf(`1${unit}`))
}

export function text(about: string, fallback: string = ''): Flag<string> {
  return { about, placeholder: 'text', parse: (given) => given, fallback }
}

/** Defines a flag for a file or directory. A given path becomes absolute, because nodes and other children run in their own directories. */
export function location(about: string, fallback: string = ''): Flag<string> {
  return { about, placeholder: 'path', parse: (given) => path.resolve(given), fallback }
}

export function toggle(about: string, fallback: boolean = false): Flag<boolean> {
  return { about, placeholder: null, parse: () => true, fallback }
}

/** Parses the value of a flag that is `on`, `off` or absent. */
export function parseSwitch(flag: string, given: string | undefined): boolean | undefined {
  if (given === undefined) return undefined
  if (given !== 'on' && given !== 'off') throw new Error(`${flag} ${given}: expected on or off`)
  return given === 'on'
}

/** Makes a flag optional by removing its default value. */
export function optional<Value>(flag: Flag<Value>): Flag<Value | undefined> {
  return { ...flag, fallback: undefined }
}

export const installFlag: Flag<boolean> = toggle('install missing packages', process.env['CI'] === 'true')

/** The flags common to all trials. The default seed is kept short so that it is easy to retype. */
export const trialFlags: { readonly seed: Flag<number>; readonly out: Flag<string | undefined> } = {
  seed: count('random seed; it does not reproduce the timing', Date.now() % 1_000_000, 0),
  out: optional(location('output directory (default: a new temporary one)')),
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

/** Omits flags that do not affect the run itself from the reproduce command. */
const isRepeated = (flag: string): boolean => flag !== 'out' && flag !== 'install'

const PLAIN = /^[\w./,:=@%+-]+$/

/** Returns a shell command that repeats the run. */
export function reproduceCommand(values: Values<FlagTable>, name?: string): string {
  const given = Object.entries(values).flatMap(([flag, value]) => {
    if (value === undefined || value === false || !isRepeated(flag)) return []
    return value === true ? [flagName(flag)] : [flagName(flag), quote(String(value))]
  })
  return ['npm run harness -- run', ...(name === undefined ? [] : [name]), ...given].join(' ')
}

const flagName = (name: string): string =>
  `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`

/** Quotes an argument for a POSIX shell, which takes everything between single quotes literally. */
export function quote(given: string): string {
  return PLAIN.test(given) ? given : `'${given.replaceAll("'", `'\\''`)}'`
}
