// Describes a setting of the commands that run nodes. One definition covers its flag, environment variable and config file key.
import { type Command, InvalidArgumentError, Option } from 'commander'
import { parseChoice } from '../usage/arguments.ts'

export interface Setting {
  /** The setting's key in a config file, such as `log.format`. */
  readonly path: string
  /** The flag in commander's syntax, such as `--log-format <format>`. A flag without an argument is a boolean switch. */
  readonly flags: string
  readonly description: string
  /** The name of the environment variable, or null if there is none. */
  readonly variable: string | null
  /** Parses the string from a flag or environment variable. Config file values are converted to such a string first. */
  readonly parse?: (text: string) => unknown
  readonly choices?: readonly string[]
  /** Lets a config file give the value as a YAML list or as a mapping of names to strings. A plain string or number is always allowed. */
  readonly inFile?: 'list' | 'mapping'
  readonly defaultValue?: string | number
  /** The default as a user would type it, if that differs from `defaultValue`. */
  readonly defaultText?: string
  /** The default for a new cluster, as a user would type it. An existing cluster keeps its stored value. */
  readonly newClusterDefault?: string
  readonly required?: true
  /** Hides the flag from `--help`. Such flags are meant for tests and for users who have read the documentation. */
  readonly hidden?: true
}

/** Returns the property name under which commander stores the value, such as `logFormat`. */
export function attributeOf({ flags }: Setting): string {
  return new Option(flags).attributeName()
}

/** Returns whether the setting is a boolean flag that takes no argument. */
export function isSwitch({ flags }: Setting): boolean {
  const { required, optional } = new Option(flags)
  return !required && !optional
}

/** Returns the flag without its argument, such as `--log-format`. */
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
  // Commander would enable a switch even if its variable is `false`, so `effectiveSettings` reads these variables instead.
  const inEnvironment = isSwitch(setting) && variable !== null ? ` (env: ${variable}=true)` : ''
  const option = new Option(flags, `${description}${shown}${needed}${inEnvironment}`)
  if (variable !== null && !isSwitch(setting)) option.env(variable)
  if (choices !== undefined) option.choices([...choices]).argParser(parseChoice(choices))
  if (parse !== undefined) option.argParser(parse)
  return hidden ? option.hideHelp() : option
}

/** Returns a parser that converts a string from the environment or a config file in the same way as the flag. */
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
