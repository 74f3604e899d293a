// Holds the unanswered commands of one connection, and makes every change of their states (docs/internals/redis-port.md, "The path of a
// command").
import assert from 'node:assert/strict'
import type { PortReply } from '../protocol/reply.ts'
import { Dependencies, unchain } from './dependencies.ts'
import type { Job, JobState, PipelineJob, SendMode } from './job.ts'

/**
 * The initial and maximum number of commands in flight per connection. The limit grows as long as the replies are small. Further commands
 * wait.
 */
const IN_FLIGHT_INITIAL = 16
const IN_FLIGHT_MAX = 256
/** The budget for the replies to all commands in flight, estimated from the size of the last reply. */
export const ANSWERS_BYTES: number = 16 * 1_048_576
/** The limit on `Job.messageBytes` of all commands in flight. */
const MESSAGE_BYTES_MAX = 4_194_304

export interface PipelineOwner {
  /** Executes a job. The owner must call `finish` or `requeue` for it, synchronously or later. */
  start(job: Job): void
  /** Sends a reply and returns its size in bytes. Called in command order. */
  send(reply: PortReply): number
}

/** The pipeline calls its owner only from `advance`, so that all commands in a received chunk are queued before any of them starts. */
export class Pipeline {
  /** While this is true no job starts. */
  isPaused = false
  readonly #owner: PipelineOwner
  readonly #dependencies = new Dependencies((job) => {
    // A job that shares the call of its predecessor is already running.
    if (job.state === 'waiting') this.#becomeReady(job)
  })
  /** Invariant: exactly the jobs in the state `ready`, except while `advance` starts them. */
  #ready: Job[] = []
  /** What each job in the state `awaitingTurn` does when its turn comes. */
  readonly #onTurn = new Map<Job, () => void>()
  /** The head and tail of the linked list of unanswered jobs. */
  #first: PipelineJob | null = null
  #last: PipelineJob | null = null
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

  get added(): number {
    return this.#added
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
  add(job: PipelineJob): void {
    this.#added += 1
    job.number = this.#added
    if (this.#last === null) this.#first = job
    else this.#last.next = job
    this.#last = job
    this.#due ??= job
    this.#messageBytes += job.messageBytes
    this.#dependencies.add(job)
    if (job.order === 'atOnce') move(job, 'waiting', 'running')
    else if (job.order === 'inTurn') {
      move(job, 'waiting', 'awaitingTurn')
      this.#onTurn.set(job, () => this.#owner.start(job))
    } else if (job.awaited === 0) this.#becomeReady(job)
  }

  #becomeReady(job: Job): void {
    move(job, 'waiting', 'ready')
    this.#ready.push(job)
  }

  /** Notes that a `follower` leaves in the call of the job before it. */
  join(job: Job): void {
    assert(job.awaited === 1, 'a job that shares a call waits for another job')
    move(job, 'waiting', 'running')
  }

  /** Takes back a job that has had no effect. It starts again when the jobs that it waits for have finished. */
  requeue(job: PipelineJob, route: SendMode = job.route): void {
    move(job, 'running', 'waiting')
    job.route = route
    if (job.awaited === 0) this.#becomeReady(job)
  }

  /** Lets a job go on with `run` when all earlier jobs have finished or had their turn. */
  awaitTurn(job: Job, run: () => void): void {
    move(job, 'running', 'awaitingTurn')
    this.#onTurn.set(job, run)
  }

  /** A job may finish before an earlier job on its key only if that job has taken effect. */
  finish(job: PipelineJob, reply: PortReply): void {
    move(job, 'running', 'finished')
    job.reply = reply
    this.#messageBytes -= job.messageBytes
    this.#dependencies.remove(job)
  }

  /** Keeps the order of the jobs, but lets none of them share the call of an earlier one. The owner is then asked to start each. */
  unchain(): void {
    for (let job = this.first; job !== null; job = job.next) unchain(job)
  }

  /** Starts all ready jobs, and sends the finished replies in command order. */
  advance(): void {
    while (this.#ready.length > 0 && !this.isPaused) {
      const jobs = this.#ready
      this.#ready = []
      for (const job of jobs) {
        move(job, 'ready', 'running')
        this.#owner.start(job)
      }
    }
    for (let job = this.#due; job !== null; job = this.#due) {
      const hasTurn = job.state === 'awaitingTurn' && !this.isPaused
      if (!hasTurn && job.state !== 'finished') break
      this.#due = job.next
      if (hasTurn) this.#giveTurn(job)
    }
    while (this.#first?.state === 'finished') this.#answer(this.#first)
  }

  #giveTurn(job: Job): void {
    const run = this.#onTurn.get(job) ?? assert.fail('a job has nothing to do in its turn')
    this.#onTurn.delete(job)
    move(job, 'awaitingTurn', 'running')
    run()
  }

  #answer(job: PipelineJob): void {
    this.#first = job.next
    job.next = null
    if (this.#first === null) this.#last = null
    this.#answered += 1
    const fitting = Math.max(1, Math.floor(ANSWERS_BYTES / this.#owner.send(job.reply)))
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

/** A job in another state than `from` would run twice, or get two replies. */
function move(job: PipelineJob, from: JobState, to: JobState): void {
  if (job.state !== from)
    assert.fail(`job ${job.number} is ${job.state}, and cannot go from ${from} to ${to}`)
  job.state = to
}
