// Bursts of extra reads that a client with a near cache makes alongside its workload's steps. The steps alone would rarely read a key twice
// between two writes.
import type { SeededRandom } from '../seeded-random.ts'
import type { Operation } from '../history/history.ts'
import type { Worker } from './worker.ts'

const KEYS_PER_BURST = 3
const READS_PER_KEY = [5, 20] as const
/** The mean pause between bursts, as a multiple of the mean pause between reads (`gapMs`). */
const PAUSE_IN_GAPS = 25
/** The number of recent near cache hits whose keys a client remembers, in order to reread them when they are most likely to be stale. */
const WATCHED_MAX = 8
/** A delay just long enough that, in the history, a read starts after the operation that triggered it. */
const EPSILON_MS = 0.001

export interface BurstOptions {
  /** Returns the candidate keys for the next burst. */
  readonly keys: (random: SeededRandom) => readonly string[]
  /** Makes a lease read of the key and records it. Default: a `get` through `worker.run`. */
  readonly read?: (worker: Worker, key: string) => Promise<unknown>
}

/** The client that makes the burst reads. */
export interface BurstClient {
  readonly worker: Worker
  /** Mean pause between two reads of a key, in ms. */
  readonly gapMs: number
  /** False once the client has crashed or is being stopped. */
  isRunning(): boolean
  /** Makes the client wait for this read before it closes, and reports a failure. */
  track(read: Promise<unknown>): Promise<unknown>
}

export class Bursts {
  readonly #client: BurstClient
  readonly #options: BurstOptions
  /** The version of each key whose last read was served by the near cache, most recent last. Null for a miss. */
  readonly #watched = new Map<string, number | null>()
  /** Keys for which a read is already scheduled. */
  readonly #due = new Set<string>()
  /** True if the last read failed. This ends the burst, because during an outage reads fail immediately and prove nothing. */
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

  /** Synchronously starts reads of the keys that are probably in the client's near cache. */
  readWatched(): void {
    for (const key of Array.from(this.#watched.keys())) void this.#read(key)
  }

  /**
   * Called whenever any client completes an operation. If the operation shows that a watched key has changed, this client reads the key
   * immediately. The read is stale if the leader answered the other client before invalidating this client's near cache.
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
