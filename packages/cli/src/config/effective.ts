// Decides which value of each setting holds: the flag's, else the environment's, else the file's, else the default.
import process from 'node:process'
import { type Command, InvalidArgumentError } from 'commander'
import { UsageError } from '../exit-code.ts'
import type { ConfigFile } from './config-file.ts'
import { attributeOf, flagOf, isSwitch, parserOf, type Setting } from './setting.ts'

export interface EffectiveSetting {
  readonly setting: Setting
  /** Undefined if the setting has no value anywhere. */
  readonly value: unknown
  /** `flag --id`, `environment QUORATE_ID`, `file quorate.yaml:3`, `default`, `not set`. */
  readonly source: string
}

export interface EffectiveConfig {
  readonly all: readonly EffectiveSetting[]
  /** The settings that have a value, by commander's names, and the flags that are no settings. */
  readonly values: Readonly<Record<string, unknown>>
}

/** @throws UsageError if the file or the variable of a switch has a value that is not allowed. */
export async function effectiveSettings(
  command: Command,
  settings: readonly Setting[],
): Promise<EffectiveConfig> {
  const cliOptions: Record<string, unknown> = command.opts()
  const file =
    typeof cliOptions['config'] === 'string' ? await readFile(cliOptions['config'], settings) : null
  const all = settings.map((setting) => ({ setting, ...effective(command, setting, cliOptions, file) }))
  const values = all.map(({ setting, value }) => [attributeOf(setting), value] as const)
  const known = values.filter(([, value]) => value !== undefined)
  return { all, values: { ...cliOptions, ...Object.fromEntries(known) } }
}

/** Loads YAML and schemas only if there is a file. */
async function readFile(file: string, settings: readonly Setting[]): Promise<ConfigFile> {
  const { readConfigFile } = await import('./config-file.ts')
  return readConfigFile(file, settings)
}

function effective(
  command: Command,
  setting: Setting,
  cliOptions: Readonly<Record<string, unknown>>,
  file: ConfigFile | null,
): Omit<EffectiveSetting, 'setting'> {
  const { path, variable, defaultValue } = setting
  const attribute = attributeOf(setting)
  const from = command.getOptionValueSource(attribute)
  if (from === 'cli') return { value: cliOptions[attribute], source: `flag ${flagOf(setting)}` }
  if (from === 'env') return { value: cliOptions[attribute], source: `environment ${variable}` }
  const text = variable === null || !isSwitch(setting) ? undefined : process.env[variable]
  if (text !== undefined) return { value: switchOf(setting, text), source: `environment ${variable}` }
  if (file?.values.has(path)) return { value: file.values.get(path), source: `file ${file.locationOf(path)}` }
  return { value: defaultValue, source: defaultValue === undefined ? 'not set' : 'default' }
}

function switchOf(setting: Setting, text: string): unknown {
  try {
    return parserOf(setting)(text)
  } catch (error) {
    if (error instanceof InvalidArgumentError) throw new UsageError(`${setting.variable}: ${error.message}`)
    throw error
  }
}

/** @throws UsageError for a required setting without a value. */
export function checkRequired({ all }: EffectiveConfig): void {
  const missing = all.filter(({ setting, value }) => setting.required && value === undefined)
  const [first] = missing
  if (first === undefined) return
  const { setting } = first
  throw new UsageError(
    `${missing.map((one) => flagOf(one.setting)).join(', ')} ${missing.length === 1 ? 'is' : 'are'} missing`,
    `set the flag ${setting.flags}, the variable ${setting.variable}, or ${setting.path} in the --config file`,
  )
}

/** @throws UsageError if some of these settings have a value and others have none: they only make sense together. */
export function checkAllOrNone({ all }: EffectiveConfig, paths: readonly string[]): void {
  const [given, missing] = [true, false].map((isGiven) =>
    all.filter(({ setting, value }) => paths.includes(setting.path) && (value !== undefined) === isGiven),
  )
  const [one, lacking] = [given?.[0], missing?.[0]]
  if (one === undefined || lacking === undefined) return
  throw new UsageError(
    `${flagOf(one.setting)} (${one.source}) needs ${flagOf(lacking.setting)} as well`,
    `set the flag, the variable ${lacking.setting.variable}, or ${lacking.setting.path} in the --config file`,
  )
}

/** @throws UsageError if both are set, whatever the source of each. */
export function checkMutuallyExclusive({ all }: EffectiveConfig, one: string, other: string): void {
  const [left, right] = [one, other].map((path) =>
    all.find(({ setting, value }) => setting.path === path && value !== undefined),
  )
  if (left === undefined || right === undefined) return
  throw new UsageError(
    `${flagOf(left.setting)} (${left.source}) and ${flagOf(right.setting)} (${right.source}) contradict each other`,
    'remove one of them',
  )
}
