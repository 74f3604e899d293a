// Resolves each setting's effective value. The order of precedence is flag, environment, config file, default.
import process from 'node:process'
import { type Command, InvalidArgumentError } from 'commander'
import { UsageError } from '../exit-code.ts'
import type { ConfigFile } from './config-file.ts'
import { attributeOf, flagOf, isSwitch, parserOf, type Setting } from './setting.ts'

export interface EffectiveSetting {
  readonly setting: Setting
  /** Undefined if the setting has no value anywhere. */
  readonly value: unknown
  /** The origin of the value, such as `flag --id`, `environment QUORATE_ID`, `file quorate.yaml:3`, `default` or `not set`. */
  readonly source: string
}

export interface EffectiveConfig {
  readonly all: readonly EffectiveSetting[]
  /** The values of all defined settings and of the command's other flags, keyed by commander's attribute names. */
  readonly values: Readonly<Record<string, unknown>>
}

/** @throws UsageError if the config file or a boolean environment variable contains an invalid value. */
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

/** Imports the YAML parser lazily, because it is only needed if there is a config file. */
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

/** @throws UsageError if only some of these settings have a value, because they must be used together. */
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

/** @throws UsageError if both settings have a value, from any source. */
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
