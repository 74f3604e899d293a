// The reads that a client with a near cache makes beside the steps of its workload. Steps alone would seldom read a key twice before
// somebody writes it.
import type { SeededRandom } from '../simulation/seeded-random.ts'
import type { Operation } from './history.ts'
import type { Worker } from './worker.ts'

const KEYS_PER_BURST = 3
const READS_PER_KEY = [5, 20] as const
/** The mean pause between two bursts, in mean pauses between two reads. */
const PAUSE_IN_GAPS = 25
/** How many of the keys that it last read from memory a client reads again when they are most likely to be wrong. */
const WATCHED_MAX = 8
/** Long enough that the history shows a read as called after the operation that caused it. */
const EPSILON_MS = 0.001

export interface BurstOptions {
  /** Returns the keys from which the next burst takes some. */
  readonly keys: (random: SeededRandom) => readonly string[]
  /** Reads a key by lease, and records that. Default: a `get` through `worker.run`. */
  readonly read?: (worker: Worker, key: string) => Promise<unknown>
}

/** The client that reads. */
export interface BurstClient {
  readonly worker: Worker
  /** Mean pause between two reads of a key, ms. */
  readonly gapMs: number
  /** False once the client has crashed or is being stopped. */
  isRunning(): boolean
  /** Makes the client wait for this read before it closes, and reports a failure. */
  track(read: Promise<unknown>): Promise<unknown>
}

export class Bursts {
  readonly #client: BurstClient
  readonly #options: BurstOptions
  /** The version of each key whose last read came from memory, the newest last. Null for a miss. */
  readonly #watched = new Map<string, number | null>()
  /** Keys that will be read in a moment. */
  readonly #due = new Set<string>()
  /** The last read got no answer. That ends a burst: during an outage reads fail at once, and prove nothing. */
  #hasFailed = false

  constructor(client: BurstClient, options: BurstOptions) {
    this.#client = client
    this.#options = options
  }

  /** Resolves when the client has stopped. */
  async run(): Promise<void> {
    const { clock, random } = this.#client.worker
    while (this.#client.isRunning()) {
      const keys = random.shuffle(this.#options.keys(random)).slice(0, 1 + random.below(KEYS_PER_BURST))
      await Promise.all(keys.map((key) => this.#burst(key)))
      await clock.sleep(random.exponential(PAUSE_IN_GAPS * this.#client.gapMs))
    }
  }

  /** Reads the keys that the client probably has in memory, before this call returns. */
  readWatched(): void {
    for (const key of Array.from(this.#watched.keys())) void this.#read(key)
  }

  /**
   * Hears of an operation of any client that has just ended. If it shows a change of a watched key, the client reads that key at once, as if
   * the other program had told it. An answer that left the gate too early is then followed by an old value.
   */
  ended({ process, type, key, how, applied, seen, isFromMemory }: Operation): void {
    const version = seen?.version ?? null
    if (process === this.#client.worker.name) {
      this.#hasFailed = type !== 'ok'
      this.#watched.delete(key)
      if (isFromMemory === true) this.#watched.set(key, version)
      const [oldest] = this.#watched.keys()
      if (oldest !== undefined && this.#watched.size > WATCHED_MAX) this.#watched.delete(oldest)
      return
    }
    if (type !== 'ok' || how === 'stale' || !this.#watched.has(key) || this.#due.has(key)) return
    if (applied || version !== this.#watched.get(key)) void this.#readSoon(key)
  }

  async #burst(key: string): Promise<void> {
    const { clock, random } = this.#client.worker
    for (let left = random.wholeBetween(...READS_PER_KEY); left > 0 && this.#client.isRunning(); left -= 1) {
      await this.#read(key)
      if (this.#hasFailed) return
      await clock.sleep(random.exponential(this.#client.gapMs))
    }
  }

  async #readSoon(key: string): Promise<void> {
    this.#due.add(key)
    await this.#client.worker.clock.sleep(EPSILON_MS)
    this.#due.delete(key)
    this.#watched.delete(key)
    await this.#read(key)
  }

  /** Never rejects. */
  async #read(key: string): Promise<void> {
    const { read = getByLease } = this.#options
    if (this.#client.isRunning()) await this.#client.track(read(this.#client.worker, key))
  }
}

const getByLease = ({ run }: Worker, key: string): Promise<Operation> => run({ f: 'get', key, how: 'lease' })
