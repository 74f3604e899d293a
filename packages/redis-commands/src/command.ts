// The definition of a command, and the context in which it runs.
import type { WorkBudget } from '@quorate/lua'
import type { CommandSettings, Reply } from '@quorate/protocol'
import { EMPTY_BUFFER, keywordOf } from './arguments.ts'
import { storedKey } from './databases.ts'
import type { Draft } from './draft.ts'
import type { ProgramHost } from './host.ts'
import { parseInteger } from './values.ts'

export interface CommandContext {
  readonly draft: Draft
  readonly host: Pick<
    ProgramHost,
    | 'now'
    | 'clockLeadMs'
    | 'slot'
    | 'random'
    | 'pageBytes'
    | 'rowBytes'
    | 'waits'
    | 'collectionBytesMax'
    | 'isReadOnly'
    | 'level'
    | 'sawExpiry'
    | 'large'
  >
  /** Arguments, replies and calls to the draft are charged automatically. A command must charge any other work to this budget. */
  readonly budget: WorkBudget
  /** The selected database. A SELECT in a script changes it for the rest of that script. */
  database: number
  readonly settings: CommandSettings
  /** The ARGV of the calling script, or null outside a script. */
  readonly scriptArgs: readonly Buffer[] | null
}

type Counts = readonly [min: number, max: number]

/** What is known about a command without running it. Arguments never include the command's name. */
export interface CommandSpec {
  readonly arguments: Counts
  /** The numbers of arguments for subcommands, by their lower-case names. The subcommand counts as an argument. */
  readonly subcommands?: Readonly<Record<string, Counts>> | undefined
  /** For a single-key command, the index of the key. */
  readonly keyAt?: number | undefined
  /** For a multi-key command, which arguments are keys. A function must accept any arguments. */
  readonly keys?:
    | 'all'
    | 'all but the first'
    | 'all but the last'
    | 'every second'
    | 'first two'
    | KeySelector
    | undefined
  readonly isReadOnly?: true | undefined
}

/** Finds keys whose positions depend on the arguments. Its fields tell `COMMAND INFO` how it finds them. */
export interface KeySelector {
  (args: readonly Buffer[]): readonly Buffer[]
  /** The index of `numkeys`, or the keyword after which half of the arguments are keys. Null if no such rule finds them. */
  readonly after: number | string | null
  /** The position from which clients search for the keyword; 1 by default. */
  readonly searchFrom?: number
  /** True if the first argument is a key too. */
  readonly hasTarget: boolean
}

export interface KeyCommand extends CommandSpec {
  /** Runs the command. @throws CommandError, in which case the caller undoes the command's writes. */
  readonly run: (args: readonly Buffer[], context: CommandContext) => Reply
}

export type KeyCommands = Readonly<Record<string, KeyCommand>>

/** Returns the key as the cluster stores it, with the prefix of the selected database. */
export const keyOf = ({ database }: CommandContext, name: Buffer): Buffer => storedKey(database, name)

export function acceptsCount(spec: CommandSpec, args: readonly Buffer[]): boolean {
  const counts = spec.subcommands?.[subcommandOf(spec, args)] ?? spec.arguments
  return args.length >= counts[0] && args.length <= counts[1]
}

/** Returns the name that Redis gives a command in the error for its number of arguments, for example `get` or `xinfo|stream`. */
export function fullNameOf(name: string, spec: CommandSpec, args: readonly Buffer[]): string {
  const subcommand = subcommandOf(spec, args)
  return subcommand === '' ? name : `${name}|${subcommand}`
}

/** Returns the first argument in lower case if it is one of `subcommands`, and otherwise an empty string. */
function subcommandOf({ subcommands }: CommandSpec, args: readonly Buffer[]): string {
  if (subcommands === undefined) return ''
  const name = keywordOf(args[0]).toLowerCase()
  return Object.hasOwn(subcommands, name) ? name : ''
}

export function keysIn({ keyAt, keys }: CommandSpec, args: readonly Buffer[]): readonly Buffer[] {
  if (keys === undefined) {
    const key = keyAt === undefined ? undefined : args[keyAt]
    return key === undefined ? [] : [key]
  }
  if (keys === 'all') return args
  if (keys === 'all but the first') return args.slice(1)
  if (keys === 'all but the last') return args.slice(0, -1)
  if (keys === 'first two') return args.slice(0, 2)
  return keys === 'every second' ? args.filter((_, at) => at % 2 === 0) : keys(args)
}

/** Builds the key selector for a command of the form `numkeys key...`, where `numkeys` is the argument at index `countAt`. */
export function countedKeys(
  countAt: number,
  { hasTarget = false }: { hasTarget?: boolean } = {},
): KeySelector {
  const select = (args: readonly Buffer[]): readonly Buffer[] => {
    const given = args[countAt] ?? EMPTY_BUFFER
    const count = parseInteger(given) ?? (Number(given.toString('latin1')) || 0)
    const keys = args.slice(countAt + 1, countAt + 1 + Math.max(0, count))
    return hasTarget ? [...args.slice(0, 1), ...keys] : keys
  }
  return Object.assign(select, { after: countAt, hasTarget })
}
