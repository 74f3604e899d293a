// Hints for common command-line mistakes: a mistyped or misplaced command, the habits of other tools, and unquoted text. A line that is
// made of the user's words is proposed only if it parses.
import { closestMatch } from '@quorate/runtime'
import { type Command, CommanderError } from 'commander'
import { shellCommand } from '../bin-path.ts'
import { UsageError } from '../exit-code.ts'
import { ENDPOINTS_HINT, foreignCommands, foreignFlags } from './foreign-usage.ts'

export interface TypedLine {
  readonly program: Command
  readonly args: readonly string[]
  /** Resolves with true if the program accepts these arguments. It runs nothing. */
  readonly parses: (args: readonly string[]) => Promise<boolean>
}

/** The words with which users try to add a node. No such command exists, because a node adds itself. */
const addsNode =
  /^(?:(?:node|cluster|members?) (?:add|join|create|new|start|meet)|join|meet|add[- ]node|grow|scale)(?: |$)/
const ADD_NODE_HINT =
  'start the new node with the peer address of a member: quorate serve --id NAME --data DIR --listen HOST:PORT --peer-listen HOST:PORT ' +
  '--join MEMBER:7500; for a local cluster, restart with more nodes: quorate dev --nodes 4, or npm start -- --nodes 4'

/** A proposal may drop these words, as in `list nodes`. Dropping any other word could change what the user has asked for. */
const FILLERS = new Set(['list', 'ls', 'show', 'info', 'cluster'])

class UnknownCommandError extends UsageError {
  readonly group: Command
  /** The unknown command and the arguments after it, without flags. */
  readonly words: readonly string[]
  constructor(group: Command, words: readonly string[]) {
    super(`unknown command "${[...pathOf(group), words[0]].join(' ')}"`)
    this.group = group
    this.words = words
  }
}

/** Prepares the hints for unknown commands. Call it after all commands are added. */
export function addUsageHints(program: Command): void {
  for (const command of program.commands)
    command.showHelpAfterError(`(run quorate ${command.name()} --help for usage)`)
  for (const group of [program, ...program.commands.filter(({ commands }) => commands.length > 0)])
    group.on('command:*', (words: readonly string[]) => {
      throw new UnknownCommandError(group, words)
    })
}

/** Resolves with the hints to print after the error's message. */
export async function usageHintsFor(error: unknown, line: TypedLine): Promise<string[]> {
  if (error instanceof UnknownCommandError) return [await unknownCommandHint(error, line)]
  if (!(error instanceof CommanderError)) return []
  // Commander names the flag only in its message.
  const [, flag = ''] = /option '([^' ]+)/.exec(error.message) ?? []
  if (error.code === 'commander.unknownOption') return unknownFlagHints(flag, line)
  if (error.code === 'commander.excessArguments') return excessArgumentHints(line)
  if (error.code === 'commander.optionMissingArgument' && flag === '--prefix')
    return ['the prefix follows the flag, as in --prefix user:']
  return error.code === 'commander.helpDisplayed' && hasHostFlag(line)
    ? [`-h prints this help; ${ENDPOINTS_HINT}`]
    : []
}

async function unknownCommandHint({ group, words }: UnknownCommandError, line: TypedLine): Promise<string> {
  const [name = '', ...rest] = words
  const path = pathOf(group)
  const typed = [...path, ...words].map((word) => word.toLowerCase())
  // Never suggest a command that is hidden from the help.
  const shown = group.createHelp().visibleCommands(group)
  const names = group.commands.filter((command) => shown.includes(command)).map((command) => command.name())
  const at = line.args.indexOf(name)
  const [before, after] = [line.args.slice(0, at), line.args.slice(at + 1)]
  const helpFor = (...command: string[]): string => shellCommand(['quorate', ...path, ...command, '--help'])
  const respelled = async (command: string): Promise<string> => {
    const proposal = await propose(line, [...before, command], after)
    return proposal === null
      ? `did you mean "${command}"? See ${helpFor(command)}`
      : `did you mean ${proposal}?`
  }

  if (names.includes(name.toLowerCase())) return respelled(name.toLowerCase())
  if (addsNode.test(typed.join(' '))) return ADD_NODE_HINT
  const ofTwoWords = translate(typed.slice(0, 2))
  if (ofTwoWords !== undefined) return `did you mean ${ofTwoWords}?`
  const late = rest.find((word) => names.includes(word))
  if (late !== undefined) {
    const proposal = await propose(
      line,
      [...before, late],
      [name, ...after.toSpliced(after.indexOf(late), 1)],
    )
    if (proposal !== null) return `the command comes first: ${proposal}`
  }
  const ofOneWord = translate(typed.slice(0, 1))
  if (ofOneWord !== undefined) return `did you mean ${ofOneWord}?`
  if (late !== undefined) return `the command comes first; see ${helpFor(late)}`
  const closest = closestMatch(name, names)
  return closest === null ? `${helpFor()} lists the commands` : respelled(closest)
}

async function unknownFlagHints(typed: string, line: TypedLine): Promise<string[]> {
  const { args, parses } = line
  const command = commandOf(line)
  const [flag = ''] = /^--[^=]+|^-.(?=\d*$)/.exec(typed) ?? []
  if (command.parent !== null && hasFlag(command, flag)) return [`put ${flag} after the command`]
  const isArgument =
    takesText(command) && (await parses(args.map((word) => (word.startsWith(typed) ? 'text' : word))))
  return [
    ...foreignFlagHints([flag], command),
    ...(isArgument ? ['put -- before a key or value that begins with -'] : []),
  ]
}

async function excessArgumentHints(line: TypedLine): Promise<string[]> {
  const command = commandOf(line)
  const excess = command.args.slice(command.registeredArguments.length).map((word) => word.toLowerCase())
  const hints = foreignFlagHints(excess, command)
  if (hints.length > 0) return hints
  if (takesText(command)) return ["put text that contains spaces between quotes: 'two words'"]
  const name = command.name()
  const singular = name.replace(/s$/, '')
  if (addsNode.test([singular, ...excess].join(' '))) return [ADD_NODE_HINT]
  const at = line.args.indexOf(name)
  const [before, after] = [line.args.slice(0, at), line.args.slice(at + 1)]
  // The singular turns `nodes drain n4` into `node drain n4`.
  const proposal =
    (await propose(line, [...before, name], after)) ?? (await propose(line, [...before, singular], after))
  return proposal === null ? [] : [`did you mean ${proposal}?`]
}

/** Resolves with the line if it parses, if necessary without a filler at the start of `rest`, and otherwise with null. */
async function propose(
  { program, parses }: TypedLine,
  start: readonly string[],
  rest: readonly string[],
): Promise<string | null> {
  // An address can hold a token or a password, which must not reach a log.
  if ([...start, ...rest].some((word) => /@|token=/i.test(word))) return null
  const hasFiller =
    FILLERS.has(rest[0]?.toLowerCase() ?? '') && !takesText(commandOf({ program, parses, args: start }))
  for (const tail of hasFiller ? [rest, rest.slice(1)] : [rest])
    if (await parses([...start, ...tail])) return shellCommand(['quorate', ...start, ...tail])
  return null
}

const translate = (words: readonly string[]): string | undefined =>
  Object.entries(foreignCommands).find(([, names]) => names.includes(words.join(' ')))?.[0]

/** Without a command, as in `--scan --pattern user:*`, every row applies. */
function foreignFlagHints(typed: readonly string[], command: Command): string[] {
  const rows = foreignFlags.filter(({ needs }) => command.parent === null || hasFlag(command, needs))
  return typed.flatMap((word) => rows.find(({ words }) => words.includes(word))?.hint ?? [])
}

/** Whether `-h` has a value, as it has in redis-cli. */
function hasHostFlag({ program, args }: TypedLine): boolean {
  const value = args.includes('-h') ? args[args.indexOf('-h') + 1] : undefined
  const commands = program.commands.flatMap((command) => [command, ...command.commands])
  return (
    value !== undefined && !value.startsWith('-') && !commands.some((command) => command.name() === value)
  )
}

/** Returns the innermost command that the line names, or the program if it names none. */
const commandOf = ({ program, args }: TypedLine): Command =>
  args.reduce((found, word) => found.commands.find((command) => command.name() === word) ?? found, program)

const pathOf = (group: Command): string[] => (group.parent === null ? [] : [group.name()])

const hasFlag = ({ options }: Command, flag: string): boolean =>
  options.some(({ long, short }) => long === flag || short === flag)

const takesText = ({ registeredArguments }: Command): boolean =>
  registeredArguments.some((one) => ['key', 'value'].includes(one.name()))
