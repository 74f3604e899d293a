// Turns the requests of a client into the commands of a program.
import {
  declaresNoWrites,
  EMPTY_BUFFER,
  isPinnedDatabase,
  noScript,
  parseKeyCount,
  prefixOf,
  type Script,
  wrongKeyLength,
} from '@quorate/redis-commands'
import {
  type CommandSettings,
  ErrorReply,
  exceedsKeyLimit,
  type ProgramBody,
  type ProgramCommand,
} from '@quorate/protocol'
import type { Random } from '@quorate/runtime'
import { storedKeysOf } from '../cluster/slots.ts'
import type { Context, PortRequest } from '../context.ts'
import { errorReplyOf } from '../protocol/failure-of.ts'
import type { CommandWork } from '../state/command-work.ts'
import { scriptCache } from '../state/script-cache.ts'

export interface PreparedCommand extends ProgramCommand {
  /** The declared keys, with their database prefix. */
  readonly keys: readonly Buffer[]
  /** `argv` names the script only by its SHA-1. */
  readonly script: Script | null
  readonly isReadOnly: boolean
  /** For these two, see `PortCommand`. */
  readonly isPop?: boolean
  readonly polls?: boolean
  /** Set if the port looks into the reply, which therefore must not be transcoded. */
  readonly needsDecoding?: boolean
  /** Set when the command's job starts. A program can hold commands of several jobs. */
  work?: CommandWork
}

export interface PortProgram extends Omit<ProgramBody, 'scripts'> {
  /** A stored key of the program's slot. With null, the program runs at the port until it uses a key. */
  readonly key: Buffer | null
  readonly commands: readonly PreparedCommand[]
  readonly seed: number
  readonly settings: CommandSettings
  /** Set for a program in a pipeline. Resolves when all earlier commands are answered. */
  readonly earlierAnswered?: (() => Promise<void>) | undefined
  /** Set for the pop of a blocking command. The client asks before each attempt, so a worker that leaves during any wait takes nothing. */
  readonly isAborted?: (() => boolean) | undefined
  /** Asks the leader for `ProgramReplies.versions`. Set it only if all commands are of one connection. */
  readonly reportsVersions?: boolean
}

export const newSeed = (random: Random): number => Math.floor(random.next() * 2 ** 30)

const [EVALSHA, EVALSHA_RO, NO_KEYS] = [Buffer.from('evalsha'), Buffer.from('evalsha_ro'), Buffer.from('0')]

/** The request must be valid. Returns the reply if the command fails without a program. */
export function prepareCommand(
  request: PortRequest,
  database: number,
  keys: readonly Buffer[] = storedKeysOf(request, database),
): PreparedCommand | ErrorReply {
  const { argv, args, definition } = request
  if (keys.some(exceedsKeyLimit)) return wrongKeyLength
  const isReadOnly = definition?.isReadOnly ?? definition?.pubsub === 'publish'
  if (definition?.script === undefined)
    return {
      database,
      argv,
      keys,
      script: null,
      isReadOnly: isReadOnly || definition?.onlyReads?.(args) === true,
      isPop: definition?.isPop === true,
      polls: definition?.polls === true,
    }
  try {
    parseKeyCount(args)
  } catch (error) {
    return errorReplyOf(error)
  }
  const given = args[0] ?? EMPTY_BUFFER
  const script =
    definition.script === 'source' ? scriptCache.addIfValid(given) : (scriptCache.find(given) ?? noScript)
  if (script instanceof ErrorReply) return script
  const bySha = [...argv]
  bySha[0] = isReadOnly ? EVALSHA_RO : EVALSHA
  bySha[1] = Buffer.from(script.sha, 'latin1')
  return { database, argv: bySha, keys, script, isReadOnly: isReadOnly || declaresNoWrites(script.source) }
}

/** Returns the call of a script that declares no keys. */
export const scriptCall = (
  script: Script,
  args: readonly Buffer[],
  database: number,
  isReadOnly: boolean,
): PreparedCommand => ({
  database,
  argv: [isReadOnly ? EVALSHA_RO : EVALSHA, Buffer.from(script.sha, 'latin1'), NO_KEYS, ...args],
  keys: [],
  script,
  isReadOnly,
})

/** Makes a program of at least one command on one slot. Unless they are a transaction, the commands succeed or fail one by one. */
export function programOf(
  commands: readonly PreparedCommand[],
  { client: { settings }, runtime }: Pick<Context, 'client' | 'runtime'>,
  earlierAnswered?: () => Promise<void>,
  isTransaction = false,
): PortProgram {
  const database = commands[0]?.database ?? 0
  const key = commands.find(({ keys }) => keys.length > 0)?.keys[0]
  return {
    key: key ?? (isPinnedDatabase(database) ? prefixOf(database) : null),
    commands,
    isTransaction,
    // A lone script can use any one slot, also in a transaction.
    mayChangeSlot: !isTransaction || commands.length === 1,
    seed: newSeed(runtime.random),
    settings,
    earlierAnswered,
  }
}

export const onlyReads = ({ commands }: PortProgram): boolean =>
  commands.every(({ isReadOnly }) => isReadOnly)

export const isDivisible = ({ isTransaction, commands }: PortProgram): boolean =>
  isTransaction !== true && commands.length > 1

export function withScripts(program: PortProgram): ProgramBody {
  const sources = new Map<string, Buffer>()
  for (const { script } of program.commands) if (script !== null) sources.set(script.sha, script.source)
  return { ...program, scripts: [...sources.values()] }
}
