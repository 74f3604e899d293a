// The commands that one client has sent and not seen answered (docs/internals/redis-port.md, "Order"). Commands about one key are carried
// out in their order, and commands about different keys at the same time, as if the client had used a connection for each. A command about
// more than one key waits for all in front of it. Commands of pub/sub do so too, except that a series of one kind, for example of PUBLISH,
// runs in a lane without waiting.
import type { Request } from '../context.ts'
import type { Reply } from '../protocol/reply.ts'

/** Commands of one client that are carried out at one time: so many at first, and more as long as the answers are short. */
const IN_FLIGHT_INITIAL = 16
const IN_FLIGHT_MAX = 256
/** Bytes that the answers to these commands may take together, judged by the last one. */
const ANSWERS_BYTES = 16 * 1_048_576

/** Bytes of the commands in one lane that may be under way. */
const LANE_BYTES = 4_194_304

export interface Lane {
  readonly name: string
  /** The size of this command in its lane. */
  readonly bytes: number
}

/** A command on its way through a pipeline. With neither a key nor a lane it runs alone. */
export class Job {
  readonly request: Request
  /** Its only key, a character for each byte. */
  readonly key: string | null
  readonly lane: Lane | null
  /** Counts the commands of the connection from 1. */
  number = 0
  /** The pipeline sets this when it starts the job. `startDirect` sets it for the later jobs of the key that leave in the same call. */
  isStarted = false
  /** False once the command is known to need more than one operation. */
  mayBeDirect = true
  /** Undefined until the job has finished. */
  reply: Reply | undefined = undefined
  next: Job | null = null
  nextOfKey: Job | null = null
  /** What the job counts in the share of its connection; 0 if it does not count. */
  cost = 0
  period = 0

  constructor(request: Request, key: string | null, lane: Lane | null) {
    this.request = request
    this.key = key
    this.lane = lane
  }
}

export interface PipelineOwner {
  /** Carries a job out. `finish` has to follow, now or later. */
  start(job: Job): void
  /** Gets the replies in the order of their commands, and returns the bytes of each. */
  send(reply: Reply): number
}

/** Calls its owner only from `advance`, so that the commands of one chunk are all known before the first one starts. */
export class Pipeline {
  /** While this is true no job starts. */
  isPaused = false
  readonly #owner: PipelineOwner
  /** The newest job of each key, until it has finished. */
  readonly #byKey = new Map<string, Job>()
  /** The jobs that wait for no other job and have not started. */
  #ready: Job[] = []
  /** The ends of the list of unanswered jobs. */
  #first: Job | null = null
  #last: Job | null = null
  #added = 0
  #answered = 0
  #inFlightMax = IN_FLIGHT_INITIAL
  /** The next command has to wait until all are answered. */
  #isClosed = false
  /** The lane of the newest commands, with their bytes since it was last empty; null after any other command. */
  #lane: { readonly name: string; bytes: number } | null = null
  readonly #waiters = new Map<number, (() => void)[]>()

  constructor(owner: PipelineOwner) {
    this.#owner = owner
  }

  /** Commands that wait for their answer. */
  get inFlight(): number {
    return this.#added - this.#answered
  }

  get answered(): number {
    return this.#answered
  }

  /** False while the next command must not even be parsed: the command in front of it may change who the client is. */
  get hasCapacity(): boolean {
    return !this.#isClosed && this.inFlight < this.#inFlightMax
  }

  /** A command of pub/sub waits for earlier commands outside its lane, because a subscriber may read what the publisher has written. */
  admits({ key, lane }: Job): boolean {
    return key !== null || this.#first === null || (lane !== null && lane.name === this.#lane?.name)
  }

  /** Takes a job for which there is room, and which it admits. */
  add(job: Job): void {
    this.#added += 1
    job.number = this.#added
    if (this.#last === null) this.#first = job
    else this.#last.next = job
    this.#last = job
    const { key, lane } = job
    const before = key === null ? undefined : this.#byKey.get(key)
    if (before === undefined) this.#ready.push(job)
    else before.nextOfKey = job
    if (key !== null) this.#byKey.set(key, job)
    if (lane === null) this.#lane = null
    this.#isClosed = lane === null ? key === null : this.#fillsLane(lane)
  }

  #fillsLane({ name, bytes }: Lane): boolean {
    if (this.#lane?.name !== name) this.#lane = { name, bytes: 0 }
    this.#lane.bytes += bytes
    if (this.inFlight < this.#inFlightMax && this.#lane.bytes < LANE_BYTES) return false
    this.#lane = null
    return true
  }

  /** The jobs of one key have to finish in their order. */
  finish(job: Job, reply: Reply): void {
    job.reply = reply
    const { key, nextOfKey } = job
    if (nextOfKey === null) {
      if (key !== null) this.#byKey.delete(key)
    } else if (!nextOfKey.isStarted) this.#ready.push(nextOfKey)
    // A job that lives on in old space would keep its whole chain alive.
    job.nextOfKey = null
  }

  /** Starts the jobs that may start, and sends the replies that may leave. */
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

  #answer(job: Job, reply: Reply): void {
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

  /** Resolves when the commands up to this number are answered; by default all that were added. */
  async whenAnswered(number: number = this.#added): Promise<void> {
    if (number <= this.#answered) return
    await new Promise<void>((resolve) => {
      this.#waiters.set(number, [...(this.#waiters.get(number) ?? []), resolve])
    })
  }
}
