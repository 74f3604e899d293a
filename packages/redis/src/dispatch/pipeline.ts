// Tracks and orders the unanswered commands of one connection (docs/internals/redis-port.md, "Order").
//
// - Commands on the same key run in order.
// - Commands on different keys run concurrently, as if each key had its own connection.
// - A command that takes a whole slot, such as a script, runs in order with all commands on that slot.
// - A push, such as LPUSH, also waits for earlier writes of a lower rank in other slots, because its worker is going to read them.
// - For commands without a key, see `Order`.
//
// Ranks order a job before its push (docs/guide/from-redis.md, "A job and its push"). In each of the databases 16 to 31, all writes keep
// their order anyway. In the databases 0 to 15, and after a SELECT of another database, LPUSH, RPUSH, LPUSHX, RPUSHX, LINSERT, LMOVE,
// BLMOVE, RPOPLPUSH, BRPOPLPUSH and XADD wait for all writes but each other. ZADD and ZINCRBY wait for all writes but each other and those
// pushes.
import { EMPTY_BUFFER, storedKey } from '@quorate/commands'
import { asKeyMap, slotOf, UNHASHED_LENGTH } from '@quorate/protocol'
import type { PortReply } from '../protocol/reply.ts'
import type { Job } from './job.ts'

/** The initial and maximum number of commands in flight per connection. The limit grows as long as the replies are small. */
const IN_FLIGHT_INITIAL = 16
const IN_FLIGHT_MAX = 256
/** The budget for the replies to all commands in flight, estimated from the size of the last reply. */
export const ANSWERS_BYTES: number = 16 * 1_048_576
/** The limit on `Job.messageBytes` of all commands in flight. */
const MESSAGE_BYTES_MAX = 4_194_304

export interface PipelineOwner {
  /** Executes a job. The owner must call `finish` for it, synchronously or later. */
  start(job: Job): void
  /** Sends a reply and returns its size in bytes. Called in command order. */
  send(reply: PortReply): number
}

/** The pipeline calls its owner only from `advance`, so that all commands in a received chunk are queued before any of them starts. */
export class Pipeline {
  /** While this is true no job starts. */
  isPaused = false
  readonly #owner: PipelineOwner
  /** The most recent unfinished job for each key, unless a later job has taken the key's slot. */
  #byKey = new Map<string, Job>()
  /** The most recent unfinished job that takes each slot. */
  readonly #bySlot = new Map<number, Job>()
  /** The jobs that are ready to start. */
  #ready: Job[] = []
  /** The head and tail of the linked list of unanswered jobs. */
  #first: Job | null = null
  #last: Job | null = null
  /** The oldest job that has neither finished nor had its turn. */
  #due: Job | null = null
  #added = 0
  #answered = 0
  #inFlightMax = IN_FLIGHT_INITIAL
  #messageBytes = 0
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
    return (
      this.#last?.order !== 'barrier' &&
      this.inFlight < this.#inFlightMax &&
      this.#messageBytes < MESSAGE_BYTES_MAX
    )
  }

  /** Returns whether the job may be added now. A change of subscriptions decides which commands may follow it. */
  admits({ order }: Job): boolean {
    const last = this.#last?.order
    if (last === undefined) return true
    if (order === 'subscribe' || order === 'unsubscribe') return order === last
    return order !== 'barrier' && last !== 'subscribe' && last !== 'unsubscribe'
  }

  /** Adds a job. The caller must check `hasCapacity` and `admits` first, and itself start a job that runs at once. */
  add(job: Job): void {
    this.#added += 1
    job.number = this.#added
    if (this.#last === null) this.#first = job
    else this.#last.next = job
    this.#last = job
    this.#due ??= job
    this.#messageBytes += job.messageBytes
    const { key, order } = job
    if (typeof key === 'string') this.#addToKey(job, key)
    else if (key !== null) this.#addToSlot(job, key)
    else if (order === 'inTurn') job.onTurn = (): void => this.#owner.start(job)
    else if (order !== 'atOnce') this.#ready.push(job)
  }

  #addToKey(job: Job, key: string): void {
    const before = this.#byKey.get(key)
    if (key.length >= UNHASHED_LENGTH) this.#byKey = asKeyMap(this.#byKey)
    this.#byKey.set(key, job)
    if (before !== undefined) {
      chain(before, job)
      inheritRank(job, before)
      return
    }
    const holder = this.#bySlot.size === 0 ? undefined : this.#bySlot.get(slotOfJob(job))
    if (holder === undefined) this.#ready.push(job)
    else {
      waitFor(job, holder)
      inheritRank(job, holder)
    }
  }

  #addToSlot(job: Job, slot: number): void {
    const before = this.#bySlot.get(slot)
    this.#bySlot.set(slot, job)
    if (this.#byKey.size > 0)
      for (const [key, last] of this.#byKey) {
        if (slotOfJob(last) !== slot) continue
        waitFor(job, last)
        this.#byKey.delete(key)
      }
    // The jobs that this job waits for already wait for `before`, so no direct dependency is needed.
    if (before !== undefined && job.awaited === 0) chain(before, job)
    const hasOtherSlots = this.#byKey.size > 0 || this.#bySlot.size > 1
    if (job.pushRank > 0 && hasOtherSlots) this.#waitForWrites(job, slot, before)
    if (before !== undefined) inheritRank(job, before)
    if (job.awaited === 0) this.#ready.push(job)
  }

  /** Makes a push wait for the unfinished writes of a lower rank in other slots. `before` is the previous job that takes its slot. */
  #waitForWrites(push: Job, slot: number, before: Job | undefined): void {
    // If `before` is such a push too, it already waits for the jobs in front of it.
    const isCovered = before !== undefined && before.pushRank >= push.pushRank
    for (let job = isCovered ? before : this.#first; job !== null; job = job.next)
      if (job.writes && job.rank < push.pushRank && job.reply === undefined && slotOfJob(job) !== slot)
        waitFor(push, job)
  }

  /** A job may finish before an earlier job on its key only if that job has taken effect. */
  finish(job: Job, reply: PortReply): void {
    job.reply = reply
    this.#messageBytes -= job.messageBytes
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

  /** Keeps the order of the jobs, but lets none of them share the call of an earlier one. The owner is then asked to start each. */
  unchain(): void {
    for (let job = this.#first; job !== null; job = job.next) {
      if (job.nextOfKey !== null) (job.dependents ??= []).push(job.nextOfKey)
      job.nextOfKey = null
    }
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
    for (let job = this.#due; job !== null; job = this.#due) {
      const { onTurn } = job
      if (onTurn === null ? job.reply === undefined : this.isPaused) break
      this.#due = job.next
      job.onTurn = null
      onTurn?.()
    }
    for (let job = this.#first; job?.reply !== undefined; job = this.#first) this.#answer(job, job.reply)
  }

  #answer(job: Job, reply: PortReply): void {
    this.#first = job.next
    job.next = null
    if (this.#first === null) this.#last = null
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

function slotOfJob(job: Job): number {
  const { key, database, request } = job
  job.slot ??= typeof key === 'number' ? key : slotOf(storedKey(database, request.keys[0] ?? EMPTY_BUFFER))
  return job.slot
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
  const { keys, definition } = job.request
  if (earlier.rank <= job.rank || keys.length === 0 || definition?.script !== undefined) return
  const pushed = earlier.request.keys.at(-1)
  if (earlier.database === job.database && keys.every((key) => pushed?.equals(key))) job.rank = earlier.rank
}

function waitFor(job: Job, earlier: Job): void {
  earlier.dependents ??= []
  earlier.dependents.push(job)
  job.awaited += 1
}
