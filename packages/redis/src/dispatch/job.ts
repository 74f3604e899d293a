// A command in its connection's pipeline, and what it has to wait for (docs/internals/redis-port.md, "Order").
import { EMPTY_BUFFER, type ErrorReply, isPinnedDatabase, prefixOf, storedKey } from '@quorate/commands'
import { limits, slotOf } from '@quorate/protocol'
import { commonSlotOf } from '../cluster/slots.ts'
import { mayTakeSteps } from '../commands/pubsub.ts'
import type { ClientState, MultiQueue, OrderSetting, Request } from '../context.ts'
import { storedKeysOf } from '../keyspace/split.ts'
import { prepareCommand, type PreparedCommand } from '../programs/prepare.ts'
import type { PortReply } from '../protocol/reply.ts'
import type { CommandCounter } from '../state/command-stats.ts'
import { validateRequest } from './execute-command.ts'

/**
 * - `key`: waits for the earlier jobs on its key or slot, and leaves in a batch.
 * - `atOnce`: changes only what later commands mean, so it runs when it is parsed.
 * - `inTurn`: waits until all earlier jobs have finished or had their turn. No later job with a key waits for it.
 * - `subscribe`, `unsubscribe`: like a barrier, but consecutive jobs of one kind do not wait for each other.
 * - `barrier`: waits until all earlier jobs are answered, and all later jobs wait for it.
 */
export type Order = 'key' | 'atOnce' | 'inTurn' | 'subscribe' | 'unsubscribe' | 'barrier'

/**
 * Each argument of a pub/sub command counts as this many extra bytes towards the pipeline's byte limit. This keeps a pipeline from starting
 * more than about a thousand subscriptions at a time.
 */
const ARGUMENT_COST_BYTES = 4_096
/** A longer transaction (1 MiB of arguments) is a barrier, whose preparation yields to the event loop. */
const TRANSACTION_BYTES_MAX = 1_048_576

/** The limits of one connection's call. A series must fit into one section, and takes as many places in its session's window of 1,024. */
export const CALL_COMMANDS_MAX = 128
export const CALL_BYTES_MAX = 262_144

export class Job {
  readonly request: Request
  readonly order: Order
  /** The stored number of the database that was selected when the command arrived. */
  readonly database: number
  /** The command's only stored key, as a string with one character per byte, or the number of the slot that it takes. Null unless `order` is `key`. */
  readonly key: string | number | null
  /** The commands of an EXEC. */
  transaction: MultiQueue | null = null
  /** The command as a part of a program, or its reply if it fails before that. Null until it is needed. */
  command: PreparedCommand | ErrorReply | null = null
  /** The same for each command of `transaction`. */
  commands: readonly (PreparedCommand | ErrorReply)[] | null = null
  /** The command's sequence number on its connection, starting at 1. */
  number = 0
  /** The pipeline sets this when it starts the job. The dispatcher sets it for later jobs that share the job's call. */
  isStarted = false
  /** False once the command is known to need a program. */
  mayBeNative = true
  /** True if CLIENT REPLY suppresses the reply. */
  isSilent = false
  /** False if the client could not repeat the command at another node without changing the meaning of the commands around it. */
  mayRedirect = false
  /** Undefined until the job has finished. */
  reply: PortReply | undefined = undefined
  next: Job | null = null
  /** What the job does when its turn comes. Null once it has done so. */
  onTurn: (() => void) | null = null
  /** The highest `pushRank` of the job's commands, or 0. */
  pushRank = 0
  /** The lowest rank of the job's writes, or the rank of the unfinished push whose key this job also uses. */
  rank = 0
  writes = false
  /** The next job with the same `key`. Invariant: unless it is a push, it waits for no job but this one, so the two may share a call. */
  nextOfKey: Job | null = null
  /** The jobs with another `key` that wait for this job. */
  dependents: Job[] | null = null
  /** The number of unfinished jobs that have this job among their `dependents`, or as their `nextOfKey`. */
  awaited = 0
  /** The slot of the job's key. It is computed only if a job that takes a whole slot is in flight at the same time. */
  slot: number | null = null
  /** What a pub/sub command counts towards the pipeline's limit of such bytes, and otherwise 0. */
  messageBytes = 0
  /** The job's cost in the fair queue, or 0 if the job is not charged. */
  cost = 0
  period = 0
  /** When the job began, for the slow log. A native operation is not timed, because reading the clock would slow it down. */
  startedAt: number | null = null
  /** The statistics of the job's command. The connection sets this when it adds the job. Null again once MULTI has queued the command. */
  counter: CommandCounter | null = null

  constructor(request: Request, order: Order, database: number, key: Job['key'] = null) {
    this.request = request
    this.order = order
    this.database = database
    this.key = key
  }

  /** For the `nextOfKey` of an unfinished job: true if it may not share that job's call, because it waits for other jobs too. */
  get waitsForOtherSlots(): boolean {
    return this.awaited > 1
  }
}

/** Returns the job's command as a part of a program, or its reply if it fails before that. */
export const commandOf = (job: Job): PreparedCommand | ErrorReply =>
  (job.command ??= prepareCommand(job.request, job.database))

/** Returns the commands of a transaction. One that fails without a program, as with NOSCRIPT, does not stop the others. */
export function preparedOf(job: Job): readonly (PreparedCommand | ErrorReply)[] {
  job.commands ??= (job.transaction?.commands ?? []).map((request) => prepareCommand(request, job.database))
  return job.commands
}

export interface JobSetting extends OrderSetting {
  readonly client: Pick<ClientState, 'queue' | 'database' | 'watched' | 'hasFailedWatch' | 'settings'>
  /** False while the connection lacks a token or is in subscriber mode, where most commands only get an error. */
  readonly servesAllCommands: boolean
  /**
   * False while a command would have to wait for the token's client, and while the connection holds memory for a large command, which must
   * not pass on to a later transaction.
   */
  readonly mayRunEarly: boolean
}

export function jobOf(request: Request, setting: JobSetting): Job {
  const { client, servesAllCommands, mayRunEarly } = setting
  const { queue, database, watched } = client
  const { definition, args, argv } = request
  if (definition === undefined || definition.tokenIn !== undefined)
    return new Job(request, 'barrier', database)
  if (queue !== null) {
    if (definition.inMulti === undefined)
      return new Job(request, mayRunEarly ? 'atOnce' : 'barrier', database)
    const isPlain =
      definition.inMulti === 'commits' && args.length === 0 && watched.size === 0 && !client.hasFailedWatch
    return (
      (isPlain && servesAllCommands ? transactionJobOf(request, queue, database) : null) ??
      new Job(request, 'barrier', database)
    )
  }
  if (definition.pubsub !== undefined) {
    const isPublish = definition.pubsub === 'publish'
    const isAlone = mayTakeSteps(argv) || (isPublish && !servesAllCommands)
    const job = new Job(request, isAlone ? 'barrier' : isPublish ? 'inTurn' : definition.pubsub, database)
    job.messageBytes = request.bytes + argv.length * ARGUMENT_COST_BYTES
    return job
  }
  if (!servesAllCommands) return new Job(request, 'barrier', database)
  if (definition.fitsProgram) return keyJobOf(request, database) ?? new Job(request, 'barrier', database)
  const order = definition.order ?? definition.orderOf?.(args, setting)
  return new Job(request, (mayRunEarly ? order : undefined) ?? 'barrier', database)
}

/** Returns null for a command that fails or blocks, and for one whose keys are too many or in several slots. */
function keyJobOf(request: Request, database: number): Job | null {
  const { keys, definition, args } = request
  if (definition === undefined || keys.length > limits.sectionCommands) return null
  if (definition.mayBlock?.(args) === true || validateRequest(request) !== null) return null
  // Other commands take their slot: a script may use any of its keys, and the order of writing programs is promised (rule 33).
  const takesOnlyKey =
    keys.length === 1 &&
    definition.takesSlot !== true &&
    !isPinnedDatabase(database) &&
    (definition.native !== undefined || (definition.isReadOnly === true && definition.script === undefined))
  const key = takesOnlyKey
    ? storedKey(database, keys[0] ?? EMPTY_BUFFER).toString('latin1')
    : slotOfRequest(request, database)
  if (key === null) return null
  const job = new Job(request, 'key', database, key)
  job.rank = job.pushRank = definition.pushRank ?? 0
  job.writes = definition.isReadOnly !== true
  return job
}

const pinnedSlots: number[] = []

function slotOfRequest(request: Request, database: number): number | null {
  if (!isPinnedDatabase(database)) return commonSlotOf(storedKeysOf(request, database))
  return (pinnedSlots[database] ??= slotOf(prefixOf(database)))
}

/** Returns null unless the transaction is one program. Any other needs a plan. */
function transactionJobOf(request: Request, queue: MultiQueue, database: number): Job | null {
  if (queue.isDirty) return null
  let slot: number | null = null
  let [bytes, pushRank, writeRank] = [0, 0, Infinity]
  for (const queued of queue.commands) {
    const { definition, keys } = queued
    bytes += queued.bytes
    if (definition === undefined || bytes > TRANSACTION_BYTES_MAX) return null
    if (definition.pubsub === 'publish') continue
    if (!definition.fitsProgram || definition.crossesDatabases || keys.length > limits.sectionCommands)
      return null
    const own = slotOfRequest(queued, database)
    if (own === null || (slot ??= own) !== own) return null
    pushRank = Math.max(pushRank, definition.pushRank ?? 0)
    if (definition.isReadOnly !== true) writeRank = Math.min(writeRank, definition.pushRank ?? 0)
  }
  if (slot === null) return null
  const job = new Job(request, 'key', database, slot)
  job.transaction = queue
  job.pushRank = pushRank
  job.writes = writeRank !== Infinity
  job.rank = job.writes ? writeRank : 0
  return job
}
