// Looks up since when a tag is valid, and refills or extends its state on the way (docs/internals/tags.md, "Refills").
//
// A refill writes a placeholder if the key is absent, reads the parent linearizably, and writes the parent's number if the placeholder
// still has its version. A client that cannot write uses the parent's number. A client that finds that a key would expire before its
// entry extends it to twice the entry's time to live, and at least ten minutes.
import { KeyMap, limits } from '@quorate/protocol'
import type { ReadBody } from '../calls/operation-body.ts'
import { runMany } from '../dispatch/run-many.ts'
import type { UserOperations } from '../dispatch/user-operations.ts'
import { TAG_STATE_TTL_MS_MIN } from '../limits.ts'
import { type StateEntry, stateReads, type StateStore } from './state-store.ts'

export interface LookupOptions {
  readonly read: ReadBody
  /** The timeout of each request, in ms. */
  readonly timeout: number
  /** The time to live of the entry that depends on the state; Infinity if it never expires. */
  readonly ttlMs: number
}

export interface Validity {
  /** No invalidation between this moment and the start of the lookup concerned the key. Infinity if no such moment is known. */
  readonly validSince: number
  /** How long the key still lives. */
  readonly ttlMs: number
}

/** A state key, followed by the keys from which it is refilled. The last key is always `head`. */
type Chain = readonly [string, ...string[]]

interface QueuedLookup {
  readonly chain: Chain
  options: LookupOptions
  readonly callers: ((result: Promise<Validity>) => void)[]
}

export class StateLookups {
  readonly #store: StateStore
  readonly #operations: UserOperations
  /** Invariant: none of these lookups has started. A caller that joined a running lookup could miss an invalidation. */
  readonly #queued = new KeyMap<string, QueuedLookup>()

  constructor(store: StateStore, operations: UserOperations) {
    this.#store = store
    this.#operations = operations
  }

  /** Looks up the chain's first key. Simultaneous callers share one lookup, so a page of entries reads each of its tags once. */
  lookup(chain: Chain, options: LookupOptions): Promise<Validity> {
    if (this.#queued.size === 0) void Promise.resolve().then(() => this.#startQueued())
    const queued = this.#queued.get(chain[0]) ?? { chain, options, callers: [] }
    queued.options = strictest(queued.options, options)
    this.#queued.set(chain[0], queued)
    return new Promise((resolve) => void queued.callers.push(resolve))
  }

  async #startQueued(): Promise<void> {
    const lookups = [...this.#queued.values()]
    this.#queued.clear()
    await runMany<QueuedLookup, unknown>(this.#operations, lookups, {
      start: ({ chain, options, callers }) => {
        const result = this.#run(chain, options)
        for (const resolve of callers) resolve(result)
        return result
      },
      // The callers receive the error.
      recover: () => undefined,
    })
  }

  async #run([key, parent, ...ancestors]: Chain, options: LookupOptions): Promise<Validity> {
    const store = this.#store
    const { read, timeout } = options
    const write = (wanted: StateEntry): Promise<StateEntry | null> =>
      store.optional(() => store.compareAndSet(key, wanted, { timeout }))
    let seen = await store.read(key, read, { timeout })
    if (parent === undefined) {
      const head = seen.version > 0 ? seen : await write(NEW_HEAD)
      return { validSince: head?.version ?? Infinity, ttlMs: Infinity }
    }

    // The placeholder must exist before the parent is read. An invalidation deletes it, so the write of an outdated number fails. With
    // `ifAbsent` alone that write would succeed, because the key is absent both before and after the invalidation.
    if (seen.version === 0) seen = (await write(PLACEHOLDER)) ?? seen
    const { validSince } =
      seen.validSince === null
        ? await this.lookup([parent, ...ancestors], { ...options, read: stateReads.linearizable })
        : { validSince: seen.validSince }
    const isComplete = seen.validSince !== null && seen.ttlMs >= options.ttlMs
    if (isComplete || seen.version === 0 || validSince === Infinity) return { validSince, ttlMs: seen.ttlMs }

    // Any client may complete a placeholder that it has seen, so a client that dies here blocks nobody.
    const stored = await write({ version: seen.version, validSince, ttlMs: stateTtlMs(options.ttlMs) })
    return { validSince, ttlMs: stored?.ttlMs ?? 0 }
  }
}

export const NEW_HEAD: StateEntry = { version: 0, validSince: 0, ttlMs: Infinity }
const PLACEHOLDER: StateEntry = { version: 0, validSince: null, ttlMs: TAG_STATE_TTL_MS_MIN }

/** State lives twice as long as the entry, so that a stream of similar entries extends it only once per lifetime. */
function stateTtlMs(entryTtlMs: number): number {
  const ttlMs = Math.max(TAG_STATE_TTL_MS_MIN, Math.ceil(2 * entryTtlMs))
  return ttlMs > limits.ttlMs ? Infinity : ttlMs
}

const strictest = (one: LookupOptions, other: LookupOptions): LookupOptions => ({
  read: one.read === other.read ? one.read : stateReads.linearizable,
  timeout: Math.max(one.timeout, other.timeout),
  ttlMs: Math.max(one.ttlMs, other.ttlMs),
})
