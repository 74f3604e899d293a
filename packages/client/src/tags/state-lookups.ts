// Looks up since when a tag is valid, and refills or extends its state on the way (docs/internals/tags.md, "Refills").
//
// A refill writes a placeholder if the key is absent, learns the parent's number, and writes that number if the placeholder still has its
// version. A client that cannot write uses the parent's number. A client that finds that a key would expire before its entry extends it to
// twice the entry's time to live, and at least ten minutes.
//
// A refill learns its parents' numbers from conditional writes behind its placeholder, because reads would overtake it. A transaction that
// checked the parent's version would fail whenever any tag of a busy scope is invalidated, and the repeated refill would end entries that
// are still valid.
import { KeyMap, limits } from '@quorate/protocol'
import type { ReadBody } from '../calls/operation-body.ts'
import { runMany } from '../dispatch/run-many.ts'
import type { UserOperations } from '../dispatch/user-operations.ts'
import { TAG_STATE_TTL_MS_MIN } from '../limits.ts'
import { inCurrentContext } from '../observe/async-context.ts'
import { type SeenState, type StateEntry, stateReads, type TagStateStore } from './tag-state-store.ts'

export interface LookupOptions {
  readonly read: ReadBody
  /** The timeout of each request, in ms. */
  readonly timeout: number
  /** The time to live of the entry that depends on the state; Infinity if it never expires. */
  readonly ttlMs: number
}

export interface Validity {
  /** No invalidation after this moment and up to `asOf` concerned the key. Infinity if no such moment is known. */
  readonly validSince: number
  /** The shard's version counter at some time during the lookup. */
  readonly asOf: number
  /** How long the key lives once `written` has resolved. */
  readonly ttlMs: number
  /** Resolves when the key's refill or extension has ended; missing if it needs none. Never rejects. */
  readonly written?: Promise<unknown> | undefined
  /** The lookup of the sibling, if the key was missing. */
  readonly sibling?: Promise<Validity> | undefined
}

/** A state key, followed by the keys from which it is refilled. The last key is always `head`. */
type Chain = readonly [string, ...string[]]

interface Lookup {
  readonly chain: Chain
  readonly options: LookupOptions
  /**
   * Whether the lookup begins with a write if absent instead of a read. That write also returns the key's state, and a shard applies it
   * after the writes that were sent before it, which a read would overtake.
   */
  readonly isWrite?: boolean
  /** Returns the chain of another key that is probably missing if this key is, so that both are refilled in the same round trip. */
  readonly siblingOf?: (() => Chain) | undefined
}

interface QueuedLookup {
  lookup: Lookup
  /** Runs the lookup in the async context of its first caller. Otherwise a trace would show all queued lookups under one call. */
  readonly run: (lookup: Lookup) => Promise<Validity>
  readonly callers: ((result: Promise<Validity>) => void)[]
}

/** A refill or extension in flight, which replaces the key's entry of this `version`. */
interface StateWrite extends Pick<Validity, 'validSince' | 'ttlMs'> {
  readonly version: number
  readonly written: Promise<unknown>
}

export class StateLookups {
  readonly #store: TagStateStore
  readonly #operations: UserOperations
  /** Invariant: none of these lookups has started. A caller that joined a running lookup could miss an invalidation. */
  readonly #queued = new KeyMap<string, QueuedLookup>()
  readonly #writes = new KeyMap<string, StateWrite>()

  constructor(store: TagStateStore, operations: UserOperations) {
    this.#store = store
    this.#operations = operations
  }

  /** Looks up the chain's first key. Simultaneous callers share one lookup, so a page of entries reads each of its tags once. */
  lookup(lookup: Lookup): Promise<Validity> {
    if (this.#queued.size === 0) void Promise.resolve().then(() => this.#startQueued())
    const [key] = lookup.chain
    let queued = this.#queued.get(key)
    if (queued === undefined)
      this.#queued.set(key, (queued = { lookup, run: inCurrentContext(this.#run), callers: [] }))
    else queued.lookup = merged(queued.lookup, lookup)
    return new Promise((resolve) => void queued.callers.push(resolve))
  }

  async #startQueued(): Promise<void> {
    const lookups = [...this.#queued.values()]
    this.#queued.clear()
    await runMany<QueuedLookup, unknown>(this.#operations, lookups, {
      start: ({ lookup, run, callers }) => {
        const result = run(lookup)
        for (const resolve of callers) resolve(result)
        return result
      },
      // The callers receive the error.
      recover: () => undefined,
    })
  }

  readonly #run = (lookup: Lookup): Promise<Validity> =>
    lookup.chain.length === 1 ? this.#lookupHead(lookup) : this.#lookupChild(lookup)

  async #lookupHead({ chain: [key], options, isWrite }: Lookup): Promise<Validity> {
    const read = (): Promise<SeenState> => this.#store.read(key, options.read, { timeout: options.timeout })
    let seen = isWrite === true ? null : await read()
    if (seen === null || seen.version === 0)
      seen = (await this.#write(key, NEW_HEAD, options)) ?? seen ?? (await read())
    return { validSince: seen.version > 0 ? seen.version : Infinity, asOf: seen.asOf, ttlMs: Infinity }
  }

  async #lookupChild(lookup: Lookup): Promise<Validity> {
    const { chain, options, isWrite } = lookup
    const [key] = chain
    const running = this.#writes.get(key)
    const seen =
      isWrite === true ? null : await this.#store.read(key, options.read, { timeout: options.timeout })
    if (seen === null || seen.version === 0) return this.#refill(lookup, seen)
    const { version, asOf } = seen
    if (seen.validSince !== null && seen.ttlMs >= options.ttlMs)
      return { validSince: seen.validSince, asOf, ttlMs: seen.ttlMs }
    // An invalidation would have deleted the entry, so the number that this client is writing over it is still valid.
    if (running?.version === version && running.ttlMs >= options.ttlMs) return { ...running, asOf }
    const validSince = seen.validSince ?? (await this.lookup(parentOf(lookup))).validSince
    return this.#complete(key, seen, validSince, options)
  }

  /** Writes the placeholders of the key and of its ancestors in one round trip. `absent` is the read that found no entry, if any. */
  async #refill(lookup: Lookup, absent: SeenState | null): Promise<Validity> {
    const { chain, options, siblingOf } = lookup
    const [key] = chain
    const writing = this.#write(key, PLACEHOLDER, options)
    const early = this.#lookupEarly(parentOf(lookup))
    const sibling = siblingOf && this.#lookupEarly({ chain: siblingOf(), options })
    const seen =
      (await writing) ?? absent ?? (await this.#store.read(key, options.read, { timeout: options.timeout }))
    const { version, validSince, asOf } = seen
    if (validSince !== null) {
      // A failed condition does not report the time to live, so an ordinary lookup finds out whether the key needs an extension.
      const written = this.lookup({ chain, options }).then((again) => again.written, ignore)
      return { validSince, asOf, ttlMs: options.ttlMs, written, sibling }
    }
    // The placeholder must exist before the parent is read. An invalidation deletes it, so the write of an outdated number fails. With
    // `ifAbsent` alone that write would succeed, because the key is absent both before and after the invalidation. Retries can reorder
    // the two requests, so compare their positions.
    let parent = await early
    if (parent.asOf < version) parent = await this.lookup(parentOf(lookup))
    return { ...this.#complete(key, { version, asOf: parent.asOf }, parent.validSince, options), sibling }
  }

  /** Starts a lookup that begins with a write, and whose result may not be needed. */
  #lookupEarly(lookup: Lookup): Promise<Validity> {
    const result = this.lookup({ ...lookup, isWrite: true })
    result.catch(ignore)
    return result
  }

  /** Starts to write the number over the entry. Any client may complete a placeholder, so a client that dies before it blocks nobody. */
  #complete(
    key: string,
    { version, asOf }: Pick<SeenState, 'version' | 'asOf'>,
    validSince: number,
    options: LookupOptions,
  ): Validity {
    if (version === 0 || validSince === Infinity || this.#store.isReadOnly)
      return { validSince, asOf, ttlMs: 0 }
    const wanted = { version, validSince, ttlMs: stateTtlMs(options.ttlMs) }
    const forget = (): void => {
      if (this.#writes.get(key) === write) this.#writes.delete(key)
    }
    // Ignore the error, because the next lookup repeats the write.
    const write = { ...wanted, written: this.#write(key, wanted, options).then(forget, forget) }
    this.#writes.set(key, write)
    return { ...write, asOf }
  }

  #write(key: string, wanted: StateEntry, { timeout }: LookupOptions): Promise<SeenState | null> {
    return this.#store.optional(() => this.#store.compareAndSet(key, wanted, { timeout }))
  }
}

export const NEW_HEAD: StateEntry = { version: 0, validSince: 0, ttlMs: Infinity }
const PLACEHOLDER: StateEntry = { version: 0, validSince: null, ttlMs: TAG_STATE_TTL_MS_MIN }

const ignore = (): undefined => undefined

const parentOf = ({ chain, options }: Lookup): Lookup => ({
  chain: chain.slice(1) as readonly string[] as Chain,
  options: { ...options, read: stateReads.linearizable },
})

/** State lives twice as long as the entry, so that a stream of similar entries extends it only once per lifetime. */
function stateTtlMs(entryTtlMs: number): number {
  const ttlMs = Math.max(TAG_STATE_TTL_MS_MIN, Math.ceil(2 * entryTtlMs))
  return ttlMs > limits.ttlMs ? Infinity : ttlMs
}

/** Returns a lookup that satisfies the callers of both. */
const merged = (one: Lookup, other: Lookup): Lookup => ({
  chain: one.chain,
  options: {
    read: one.options.read === other.options.read ? one.options.read : stateReads.linearizable,
    timeout: Math.max(one.options.timeout, other.options.timeout),
    ttlMs: Math.max(one.options.ttlMs, other.options.ttlMs),
  },
  isWrite: one.isWrite === true || other.isWrite === true,
  siblingOf: one.siblingOf ?? other.siblingOf,
})
