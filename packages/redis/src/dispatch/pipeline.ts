// Tracks and orders the unanswered commands of one connection (docs/internals/redis-port.md, "Order").
//
// - Commands on the same key run in order.
// - Commands on different keys run concurrently, as if each key had its own connection.
// - A command that takes a whole slot, such as a script, runs in order with all commands on that slot.
// - A push, such as LPUSH, also waits for earlier writes of a lower rank in other slots, because its worker is going to read them.
// - A command on several slots waits for all earlier commands.
// - A pub/sub command also waits for earlier commands. However, consecutive commands of one kind, such as PUBLISH, form a *lane* and do not
//   wait for each other.
import type { Request } from '../context.ts'
import type { PortReply } from '../protocol/reply.ts'
import type { CommandCounter } from '../server/command-stats.ts'

/** The initial and maximum number of commands in flight per connection. The limit grows as long as the replies are small. */
const IN_FLIGHT_INITIAL = 16
const IN_FLIGHT_MAX = 256
/** The budget for the replies to all commands in flight, estimated from the size of the last reply. */
const ANSWERS_BYTES = 16 * 1_048_576

/** The maximum bytes in flight in one lane (a run of pub/sub commands of the same kind). */
const LANE_BYTES = 4_194_304

export interface Lane {
  readonly name: string
  /** The size that this command adds to its lane. */
  readonly bytes: number
}

/** A command in the pipeline. A job with neither a key nor a lane runs exclusively. */
export class Job {
  readonly request: Request
  /** The command's only key, as a string with one character per byte, or the number of the slot that it takes. */
  readonly key: string | number | null
  /** True if the job may share a program with its neighbours in `nextOfKey`. */
  readonly isProgram: boolean
  readonly lane: Lane | null
  /** The command's sequence number on its connection, starting at 1. */
  number = 0
  /** The pipeline sets this when it starts the job. The dispatcher sets it for later jobs that share the job's call. */
  isStarted = false
  /** False once the command is known to need more than one operation. */
  mayBeDirect = true
  /** Undefined until the job has finished. */
  reply: PortReply | undefined = undefined
  next: Job | null = null
  /** The `pushRank` of a push, or of the unfinished push whose key this job also uses. Otherwise 0, as always in a pinned database. */
  rank = 0
  /** The next job with the same `key`. Invariant: unless it is a push, it waits for no job but this one, so the two may share a call. */
  nextOfKey: Job | null = null
  /** The jobs with another `key` that wait for this job. */
  dependents: Job[] | null = null
  /** The number of unfinished jobs that have this job among their `dependents`, or as their `nextOfKey`. */
  awaited = 0
  /** The slot of the job's key. It is computed only if a job that takes a whole slot is in flight at the same time. */
  slot: number | null = null
  /** The job's cost in the fair queue, or 0 if the job is not charged. */
  cost = 0
  period = 0
  /** When the job began, for the slow log. A direct command is not timed, because reading the clock would slow it down. */
  startedAt: number | null = null
  /** The statistics of the job's command. The connection sets this when it adds the job. Null again once MULTI has queued the command. */
  counter: CommandCounter | null = null

  constructor(request: Request, key: Job['key'], lane: Lane | null, isProgram = false) {
    this.isProgram = isProgram
    this.request = request
    this.key = key
    this.lane = lane
  }

  /** For the `nextOfKey` of an unfinished job: true if it may not share that job's call, because it waits for other jobs too. */
  get waitsForOtherSlots(): boolean {
    return this.awaited > 1
  }
}

export interface PipelineOwner {
  /** Executes a job. The owner must call `finish` for it, synchronously or later. */
  start(job: Job): void
  /** Returns the slot of a job whose `key` is a string. */
  slotOfKey(job: Job): number
  /** Sends a reply and returns its size in bytes. Called in command order. */
  send(reply: PortReply): number
}

/** The pipeline calls its owner only from `advance`, so that all commands in a received chunk are queued before any of them starts. */
export class Pipeline {
  /** While this is true no job starts. */
  isPaused = false
  readonly #owner: PipelineOwner
  /** The most recent unfinished job for each key, unless a later job has taken the key's slot. */
  readonly #byKey = new Map<string, Job>()
  /** The most recent unfinished job that takes each slot. */
  readonly #bySlot = new Map<number, Job>()
  /** The jobs that are ready to start. */
  #ready: Job[] = []
  /** The head and tail of the linked list of unanswered jobs. */
  #first: Job | null = null
  #last: Job | null = null
  #added = 0
  #answered = 0
  #inFlightMax = IN_FLIGHT_INITIAL
  /** True if the next command must wait until all earlier commands are answered. */
  #isClosed = false
  /** The current run of pub/sub commands of the same kind, with their total size. Any other command resets it to null. */
  #lane: { readonly name: string; bytes: number } | null = null
  readonly #waiters = new Map<number, (() => void)[]>()

  constructor(owner: PipelineOwner) {
    this.#owner = owner
  }

  /** The number of unanswered commands. */
  get inFlight(): number {
    return this.#added - this.#answered
  }

  /** The oldest unanswered job. */
  get first(): Job | null {
    return this.#first
  }

  get answered(): number {
    return this.#answered
  }

  /** While this is false, the next command must not even be parsed, because the previous command may change the client's identity. */
  get hasCapacity(): boolean {
    return !this.#isClosed && this.inFlight < this.#inFlightMax
  }

  /**
   * Returns whether the job may be added now. A pub/sub command must wait for earlier commands, because a subscriber may read the keys that
   * the publisher has just written. It need not wait for pub/sub commands of the same kind (its lane).
   */
  admits({ key, lane }: Job): boolean {
    return key !== null || this.#first === null || (lane !== null && lane.name === this.#lane?.name)
  }

  /** Adds a job. The caller must check `hasCapacity` and `admits` first. */
  add(job: Job): void {
    this.#added += 1
    job.number = this.#added
    if (this.#last === null) this.#first = job
    else this.#last.next = job
    this.#last = job
    const { key, lane } = job
    if (typeof key === 'string') this.#addToKey(job, key)
    else if (key === null) this.#ready.push(job)
    else this.#addToSlot(job, key)
    if (lane === null) this.#lane = null
    this.#isClosed = lane === null ? key === null : this.#fillsLane(lane)
  }

  #addToKey(job: Job, key: string): void {
    const before = this.#byKey.get(key)
    this.#byKey.set(key, job)
    if (before !== undefined) {
      chain(before, job)
      inheritRank(job, before)
      return
    }
    const holder = this.#bySlot.size === 0 ? undefined : this.#bySlot.get(this.#slotOf(job))
    if (holder === undefined) this.#ready.push(job)
    else {
      waitFor(job, holder)
      inheritRank(job, holder)
    }
  }

  #addToSlot(job: Job, slot: number): void {
    const before = this.#bySlot.get(slot)
    this.#bySlot.set(slot, job)
    for (const [key, last] of this.#byKey) {
      if (this.#slotOf(last) !== slot) continue
      waitFor(job, last)
      this.#byKey.delete(key)
    }
    // The jobs that this job waits for already wait for `before`, so no direct dependency is needed.
    if (before !== undefined && job.awaited === 0) chain(before, job)
    if (job.rank > 0) this.#waitForWrites(job, slot, before)
    if (before !== undefined) inheritRank(job, before)
    if (job.awaited === 0) this.#ready.push(job)
  }

  /** Makes a push wait for the unfinished writes of a lower rank in other slots. `before` is the previous job that takes its slot. */
  #waitForWrites(push: Job, slot: number, before: Job | undefined): void {
    // If `before` is such a push too, it already waits for the jobs in front of it.
    const isCovered = before !== undefined && (before.request.definition?.pushRank ?? 0) >= push.rank
    for (let job = isCovered ? before : this.#first; job !== null; job = job.next) {
      if (job.rank >= push.rank || job.reply !== undefined || job.key === null) continue
      if (job.request.definition?.isReadOnly !== true && this.#slotOf(job) !== slot) waitFor(push, job)
    }
  }

  #slotOf(job: Job): number {
    job.slot ??= typeof job.key === 'number' ? job.key : this.#owner.slotOfKey(job)
    return job.slot
  }

  #fillsLane({ name, bytes }: Lane): boolean {
    if (this.#lane?.name !== name) this.#lane = { name, bytes: 0 }
    this.#lane.bytes += bytes
    if (this.inFlight < this.#inFlightMax && this.#lane.bytes < LANE_BYTES) return false
    this.#lane = null
    return true
  }

  /** Jobs on the same key must finish in order. */
  finish(job: Job, reply: PortReply): void {
    job.reply = reply
    const { key, nextOfKey, dependents } = job
    if (dependents !== null) for (const dependent of dependents.splice(0)) this.#release(dependent)
    if (nextOfKey !== null) this.#release(nextOfKey)
    else if (typeof key === 'string') {
      // Only a dependent can have removed the job from `#byKey`, by taking its slot.
      if (dependents === null || this.#byKey.get(key) === job) this.#byKey.delete(key)
    } else if (key !== null && this.#bySlot.get(key) === job) this.#bySlot.delete(key)
    // Unlink the job. If it was promoted to V8's old space, it would otherwise keep all later jobs in its chain alive.
    job.nextOfKey = null
  }

  #release(job: Job): void {
    job.awaited -= 1
    if (job.awaited === 0 && !job.isStarted) this.#ready.push(job)
  }

  /** Starts all ready jobs, and sends the finished replies in command order. */
  advance(): void {
    while (this.#ready.length > 0 && !this.isPaused) {
      const jobs = this.#ready
      this.#ready = []
      for (const job of jobs) {
        job.isStarted = true
        this.#owner.start(job)
      }
    }
    for (let job = this.#first; job?.reply !== undefined; job = this.#first) this.#answer(job, job.reply)
  }

  #answer(job: Job, reply: PortReply): void {
    this.#first = job.next
    job.next = null
    if (this.#first === null) {
      this.#last = null
      this.#isClosed = false
    }
    this.#answered += 1
    const fitting = Math.max(1, Math.floor(ANSWERS_BYTES / this.#owner.send(reply)))
    this.#inFlightMax = Math.min(this.#inFlightMax + 1, fitting, IN_FLIGHT_MAX)
    if (this.#waiters.size === 0) return
    for (const resolve of this.#waiters.get(job.number) ?? []) resolve()
    this.#waiters.delete(job.number)
  }

  /** Resolves when all commands up to `number` are answered. The default is the last command added. */
  async whenAnswered(number: number = this.#added): Promise<void> {
    if (number <= this.#answered) return
    await new Promise<void>((resolve) => {
      this.#waiters.set(number, [...(this.#waiters.get(number) ?? []), resolve])
    })
  }
}

function chain(before: Job, job: Job): void {
  before.nextOfKey = job
  job.awaited += 1
}

/**
 * A command on the key of an unfinished push, such as the LTRIM after an LPUSH, counts as a part of that push. Otherwise the push on the
 * next key would wait for it, and a pipeline of such pairs would take one commit after the other.
 */
function inheritRank(job: Job, earlier: Job): void {
  if (earlier.rank <= job.rank || job.request.definition?.script !== undefined) return
  const pushed = earlier.request.keys.at(-1)
  if (job.request.keys.every((key) => pushed?.equals(key))) job.rank = earlier.rank
}

function waitFor(job: Job, earlier: Job): void {
  earlier.dependents ??= []
  earlier.dependents.push(job)
  job.awaited += 1
}
