// A setting of a command that runs nodes, for flag, environment and file alike.
import { type Command, InvalidArgumentError, Option } from 'commander'
import { parseChoice } from '../arguments.ts'

export interface Setting {
  /** Its place in a file: `log.format`. */
  readonly path: string
  /** The flag in commander's form: `--log-format <format>`; without a value it is a switch. */
  readonly flags: string
  readonly description: string
  /** Its variable in the environment; null if it has none. */
  readonly variable: string | null
  /** Parses the text of a flag or of the environment; a value of a file is turned into such a text first. */
  readonly parse?: (text: string) => unknown
  readonly choices?: readonly string[]
  /** The form that a file may use besides a text or a number: a list, or a mapping of names to texts. */
  readonly inFile?: 'list' | 'mapping'
  readonly defaultValue?: string | number
  /** The default as one would type it, if that is another text. */
  readonly defaultText?: string
  /** The default of a new cluster, as one would type it. An existing one remembers its own value. */
  readonly newClusterDefault?: string
  readonly required?: true
  /** Hides the flag from `--help`, as it is for tests and for readers of the documentation. */
  readonly hidden?: true
}

/** Returns the name under which commander keeps the value: `logFormat`. */
export function attributeOf({ flags }: Setting): string {
  return new Option(flags).attributeName()
}

/** Returns whether the setting is a switch: it has no value, and is on if it is given. */
export function isSwitch({ flags }: Setting): boolean {
  const { required, optional } = new Option(flags)
  return !required && !optional
}

/** Returns the flag alone: `--log-format`. */
export function flagOf({ flags }: Setting): string {
  return flags.split(' ')[0] ?? flags
}

export function addSettings(command: Command, settings: readonly Setting[]): Command {
  for (const setting of settings) command.addOption(optionOf(setting))
  return command.addOption(
    new Option('--config <file>', 'YAML file with settings; flags and the environment override it').env(
      'QUORATE_CONFIG',
    ),
  )
}

function optionOf(setting: Setting): Option {
  const { flags, description, variable, parse, choices, hidden, required } = setting
  const { defaultValue, defaultText = defaultValue } = setting
  const shown = defaultValue === undefined ? '' : ` (default: ${defaultText})`
  const needed = required ? ' (required)' : ''
  // Commander would turn a switch on for the variable `false` too, so `effectiveSettings` reads the variables of switches.
  const inEnvironment = isSwitch(setting) && variable !== null ? ` (env: ${variable}=true)` : ''
  const option = new Option(flags, `${description}${shown}${needed}${inEnvironment}`)
  if (variable !== null && !isSwitch(setting)) option.env(variable)
  if (choices !== undefined) option.choices([...choices]).argParser(parseChoice(choices))
  if (parse !== undefined) option.argParser(parse)
  return hidden ? option.hideHelp() : option
}

/** Returns a parser that makes of a text in the environment or in a file what the flag would give. */
export function parserOf(setting: Setting): (text: string) => unknown {
  const { parse, choices } = setting
  if (isSwitch(setting)) return parseSwitch
  return parse ?? (choices === undefined ? (text) => text : parseChoice(choices))
}

function parseSwitch(text: string): boolean {
  const word = text.toLowerCase()
  if (['true', 'yes', 'on', '1'].includes(word)) return true
  if (['false', 'no', 'off', '0'].includes(word)) return false
  throw new InvalidArgumentError(`"${text}" is neither true nor false.`)
}
