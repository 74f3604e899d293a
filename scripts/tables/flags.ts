// The tables of commands, flags and settings. Their words are those of `--help`.
import type { Setting } from '../../packages/cli/src/config/setting.ts'
import { devSettings } from '../../packages/cli/src/dev/options.ts'
import { type CliContext, createProgram } from '../../packages/cli/src/run.ts'
import { serveSettings } from '../../packages/cli/src/serve/options.ts'
import { code, fromHelp, type Row, table } from './markdown.ts'

export type Command = Awaited<ReturnType<typeof createProgram>>

/** A flag of at least this many commands is listed once, in the table of shared flags. */
const SHARED_FROM = 3

/** No command is run, so an empty context is enough. */
export const loadProgram = (): Promise<Command> => createProgram([], {} as CliContext, () => undefined)

/** Returns the shared flags, and a table for each heading of `quorate --help`. */
export function commandTables(program: Command): Record<string, string> {
  const users = new Map<string, { row: Row; commands: Command[] }>()
  for (const command of leavesOf(program))
    for (const row of flagRows(command))
      users.set(row.join(), { row, commands: [...(users.get(row.join())?.commands ?? []), command] })
  const isShared = (row: Row): boolean => (users.get(row.join())?.commands.length ?? 0) >= SHARED_FROM

  const shared = new Map<string, Row[]>()
  for (const { row, commands } of users.values())
    if (isShared(row)) append(shared, namesOf(commands, program), [row])
  const sharedRows = [...shared].flatMap(([names, rows]) => [['**Flags of**', names], ...rows])

  const groups = new Map<string, Row[]>()
  for (const top of program.commands)
    for (const command of leavesOf(top))
      append(groups, top.helpGroup().replace(':', '').toLowerCase(), [
        [`**${code(usageOf(command))}**`, fromHelp(command.description())],
        ...flagRows(command).filter((row) => !isShared(row)),
      ])
  return {
    'shared flags': table(['flag', 'meaning'], sharedRows),
    ...Object.fromEntries(
      [...groups].map(([name, rows]) => [name, table(['command or flag', 'meaning'], rows)]),
    ),
  }
}

export const settingTables = (): Record<string, string> => ({
  'settings of serve': settingTable(serveSettings),
  'settings of dev': settingTable(devSettings),
})

const settingTable = (settings: readonly Setting[]): string =>
  table(['flag', 'in the file', 'meaning'], settings.filter(({ hidden }) => !hidden).map(settingRow))

function settingRow(setting: Setting): Row {
  const { flags, path, inFile, choices, defaultValue, variable } = setting
  const [flag = ''] = flags.split(' ')
  const usualVariable = `QUORATE_${flag.slice(2).replaceAll('-', '_').toUpperCase()}`
  const notes = [
    setting.required && 'required',
    choices?.map(code).join(', '),
    defaultValue !== undefined && `default: ${setting.defaultText ?? defaultValue}`,
    // The page gives the rule, so only an exception needs words.
    variable !== usualVariable && `env: ${variable ?? 'none'}`,
  ].filter(Boolean)
  const meaning = `${fromHelp(setting.description)}${notes.length === 0 ? '' : ` (${notes.join('; ')})`}`
  return [code(flags), `${code(path)}${inFile === undefined ? '' : ` (${inFile})`}`, meaning]
}

const settingFlags = new Set([...serveSettings, ...devSettings].map(({ flags }) => flags))

/** Returns the flags that `--help` shows, without the settings, which have their own tables. */
function flagRows(command: Command): Row[] {
  const hasSettings = command.options.some(({ long }) => long === '--config')
  return command.options
    .filter(({ hidden, flags }) => !hidden && !(hasSettings && settingFlags.has(flags)))
    .map((option) => [
      code(option.flags),
      `${fromHelp(command.createHelp().optionDescription(option))}${option.mandatory ? ' (required)' : ''}`,
    ])
}

const leavesOf = (command: Command): Command[] =>
  command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf)

const nameOf = (command: Command): string =>
  command.parent?.parent ? `${nameOf(command.parent)} ${command.name()}` : command.name()

const usageOf = (command: Command): string =>
  `${nameOf(command)} ${command.usage().replace('[options]', '').trim()}`.trim()

/** Lists some commands of a group by name, or as "all except ..." if that is shorter. */
function namesOf(commands: readonly Command[], group: Command): string {
  const list = (set: readonly Command[]): string[] =>
    group.commands
      .filter((one) => leavesOf(one).some((leaf) => set.includes(leaf)))
      .map((one) =>
        leavesOf(one).every((leaf) => set.includes(leaf))
          ? code(one.name())
          : `${code(one.name())} (${namesOf(set, one)})`,
      )
  const named = list(commands)
  const others = list(leavesOf(group).filter((command) => !commands.includes(command)))
  return others.length < named.length ? `all except ${others.join(', ')}` : named.join(', ')
}

function append(map: Map<string, Row[]>, key: string, rows: readonly Row[]): void {
  map.set(key, [...(map.get(key) ?? []), ...rows])
}
