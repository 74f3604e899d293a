// A command in its connection's pipeline, and the states that it passes through (docs/internals/redis-port.md, "The path of a command").
import type { ErrorReply } from '@quorate/protocol'
import { isPinnedDatabase } from '@quorate/redis-commands'
import type { ClientState, MultiQueue, PortRequest } from '../context.ts'
import { prepareCommand, type PreparedCommand } from '../programs/prepare.ts'
import type { PortReply } from '../protocol/reply.ts'
import type { CommandCounter } from '../state/command-stats.ts'
import type { CommandWork } from '../state/command-work.ts'

/**
 * - `key`: waits for the earlier jobs on its key or slot, and leaves in a batch.
 * - `atOnce`: changes only what later commands mean, so it runs when it is parsed.
 * - `inTurn`: waits until all earlier jobs have finished or had their turn. Later writes wait for it if it publishes, and other jobs with keys never do.
 * - `subscribe`, `unsubscribe`: like a barrier, but consecutive jobs of one kind do not wait for each other.
 * - `barrier`: waits until all earlier jobs are answered, and all later jobs wait for it.
 */
export type JobOrdering = 'key' | 'atOnce' | 'inTurn' | 'subscribe' | 'unsubscribe' | 'barrier'

/**
 * - `waiting`: has had no effect, and waits for earlier jobs. It may join the call of the job before it on its key.
 * - `ready`: has had no effect, and starts when the pipeline next advances.
 * - `running`: is in a call or in its handler. It goes back to `waiting` if the call has not run it.
 * - `awaitingTurn`: goes on running when all earlier jobs have finished or had their turn.
 * - `finished`: has its reply.
 */
export type JobState = 'waiting' | 'ready' | 'running' | 'awaitingTurn' | 'finished'

/** How a job may be sent: in any way, only in a program, or only as a program of its own. */
export type SendMode = 'any' | 'program' | 'alone'

/** A stored key, as a string with one character per byte, or the number of a whole slot. */
export type JobKey = string | number

export type JobClient = Pick<ClientState, 'database' | 'queue' | 'replies' | 'watched'>

/**
 * Each argument of a pub/sub command counts as this many extra bytes towards the pipeline's byte limit. This keeps a pipeline from starting
 * more than about a thousand subscriptions at a time.
 */
const ARGUMENT_COST_BYTES = 4_096

export class Job {
  readonly request: PortRequest
  readonly order: JobOrdering
  /** The stored number of the database that was selected when the command arrived. */
  readonly database: number
  /** The key or slot that the job takes. Null unless `order` is `key`. */
  readonly key: JobKey | null
  /** The commands of an EXEC. */
  readonly transaction: MultiQueue | null
  /** True if the job takes keys and may change them. */
  readonly writes: boolean
  /** What a pub/sub command counts towards the pipeline's limit of such bytes, and otherwise 0. */
  readonly messageBytes: number
  /** True if CLIENT REPLY suppresses the reply. A barrier may be CLIENT REPLY ON, so only its end shows whether replies are off. */
  readonly isSilent: boolean
  /** False if the client could not repeat the command at another node without changing the meaning of the commands around it. */
  readonly mayRedirect: boolean

  // Only the pipeline changes these, as a `PipelineJob`.
  readonly state: JobState = 'waiting'
  readonly route: SendMode = 'any'
  /** The command's sequence number on its connection, starting at 1. */
  readonly number: number = 0
  /** Null until the job has finished. */
  readonly reply: PortReply = null
  readonly next: Job | null = null
  /** The next job with the same `key`. Invariant: it waits for no job with a key but this one. */
  readonly nextOfKey: Job | null = null
  /** The other jobs that wait for this job. */
  readonly dependents: Job[] | null = null
  /** The number of unfinished jobs that have this job among their `dependents`, or as their `nextOfKey`. */
  readonly awaited: number = 0
  /** The slot of `key`. It is computed only if a job that takes a whole slot is in flight at the same time. */
  readonly slot: number | null = null

  /** The cache of `preparedOf`. */
  prepared: readonly (PreparedCommand | ErrorReply)[] | null = null
  /** For the dispatcher: the job's measured work. A native operation is not timed, because reading the clock would slow it down. */
  work: CommandWork | null = null
  /** For the dispatcher: the statistics of the job's command. */
  counter: CommandCounter | null = null
  /** For the fair queue: the job's cost, or 0 if the job is not charged, and the period of the charge. */
  cost = 0
  period = 0

  /** `client` is the state of the connection after all earlier commands have been added. */
  constructor(
    request: PortRequest,
    order: JobOrdering,
    { database, queue, replies, watched }: JobClient,
    key: Job['key'] = null,
  ) {
    const { definition, argv, bytes } = request
    this.request = request
    this.order = order
    this.database = database
    this.key = key
    this.transaction = queue !== null && definition?.inMulti === 'commits' ? queue : null
    const isMessage = queue === null && definition?.pubsub !== undefined
    this.messageBytes = isMessage ? bytes + argv.length * ARGUMENT_COST_BYTES : 0
    this.isSilent = replies === 'skip' || (replies === 'off' && order !== 'barrier')
    this.mayRedirect = replies === 'on' && (queue === null || order === 'key') && watched.size === 0
    this.writes = key !== null && (queue === null ? changesKeys(request) : queue.commands.some(changesKeys))
  }

  /** The size of the job's arguments. */
  get bytes(): number {
    return this.transaction?.bytes ?? this.request.bytes
  }

  /** The next job on the key, if it may share this job's call because it waits for no other job. */
  get follower(): Job | null {
    const job = this.nextOfKey
    return job?.state === 'waiting' && job.awaited === 1 ? job : null
  }
}

export type PipelineJob = { -readonly [Field in keyof Job]: Job[Field] }

const changesKeys = ({ definition }: PortRequest): boolean =>
  definition?.fitsProgram === true && definition.isReadOnly !== true

/** Returns the job's command, or those of its transaction, as parts of a program. One that fails before that gives its reply. */
export const preparedOf = (job: Job): readonly (PreparedCommand | ErrorReply)[] =>
  (job.prepared ??= job.transaction?.commands.map((one) => prepareCommand(one, job.database)) ?? [
    prepareCommand(job.request, job.database),
  ])

/** Jobs of one key or slot, in their order. */
export type CallJobs = [Job, ...Job[]]

/** The size of the arguments of one call, so that a series fits into one section. */
export const CALL_BYTES_MAX = 262_144

/** Returns true for a write that has a version of its own, which it must keep in a program. */
export const isNativeWrite = ({ database, route, request }: Job): boolean =>
  route === 'any' &&
  typeof request.definition?.native === 'function' &&
  request.keys.length === 1 &&
  !isPinnedDatabase(database)
