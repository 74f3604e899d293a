// Finds the entries that a watch has delivered, and that have ended without a change of their key: by an invalidation, or because their
// stale window has begun (docs/internals/watch.md, "Tagged entries").
import { KeyMap, mapKeyOf, ownedCopy, QuorateError, type ScannedEntry } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { Watch } from '../api/watch.ts'
import { isFinal } from '../calls/retry-policy.ts'
import { BACKOFF_MS_MAX } from '../limits.ts'
import { withoutContext } from '../observe/async-context.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { TagDependency } from '../tags/tag-scope.ts'
import type { GoneChange } from './events.ts'

/** A gap in the tags' state makes every entry due for a check. Their requests must leave room for the application's own. */
const CHECKS_AT_ONCE = 256

export interface InvalidatedEntriesDeps {
  readonly timers: ClientRuntime['timers']
  /** Watches the keys of a scope's state. */
  readonly watchState: (prefix: string) => Watch
  /** Called when `take` has a new result. */
  readonly found: () => void
  readonly failed: (error: unknown) => void
}

interface DeliveredEntry extends Pick<ScannedEntry, 'key' | 'version'> {
  /** Null for an entry without tags. */
  readonly dependency: TagDependency | null
  /** Fires when the entry's stale window begins; null if it has none. */
  expiry: Timer | null
  why: GoneChange['why']
}

/**
 * Invariant: each delivered entry is due for a check, is being checked, is invalidated, or has passed a check that began when the watch of
 * the state was ready. An invalidation after that check deletes one of the entry's state keys, or else the entry is in `#withoutState`.
 */
export class InvalidatedEntries {
  readonly #deps: InvalidatedEntriesDeps
  readonly #byKey = new Map<string, DeliveredEntry>()
  readonly #byStateKey = new KeyMap<string, Set<DeliveredEntry>>()
  /** The entries with a tag whose state the client could not write. Only `head` announces an invalidation of such a tag. */
  readonly #withoutState = new Set<DeliveredEntry>()
  readonly #due = new Set<DeliveredEntry>()
  readonly #invalidated = new Set<DeliveredEntry>()
  #headChanges = 0
  #state: Watch | null = null
  /** False until the watch of the state is ready, while checks run or wait for their retry, and after `stop`. */
  #mayCheck = false
  #isStopped = false
  #retry: Timer | null = null

  constructor(deps: InvalidatedEntriesDeps) {
    this.#deps = deps
  }

  get isEmpty(): boolean {
    return this.#byKey.size === 0
  }

  /** Follows an entry that is being delivered. `ttlMs` is the time until its stale window, if any. Call `delete` for its key first. */
  add({ key, version }: ScannedEntry, dependency: TagDependency | null, ttlMs?: number): void {
    // The key is a view of a whole frame.
    const entry: DeliveredEntry = { key: ownedCopy(key), version, dependency, expiry: null, why: 'deleted' }
    this.#byKey.set(mapKeyOf(key), entry)
    if (ttlMs !== undefined) entry.expiry = this.#deps.timers.after(ttlMs, () => this.#expire(entry))
    if (dependency === null) return
    for (const stateKey of dependency.keys)
      this.#byStateKey.set(stateKey, (this.#byStateKey.get(stateKey) ?? new Set()).add(entry))
    if (this.#state === null) this.#follow(dependency).catch(this.#fail)
    // The check that let the entry pass may have preceded an invalidation whose event is already consumed.
    this.#check([entry])
  }

  delete(key: Uint8Array): void {
    const name = mapKeyOf(key)
    const entry = this.#byKey.get(name)
    if (entry === undefined) return
    this.#byKey.delete(name)
    entry.expiry?.cancel()
    for (const entries of [this.#withoutState, this.#due, this.#invalidated]) entries.delete(entry)
    for (const stateKey of entry.dependency?.keys ?? []) {
      const entries = this.#byStateKey.get(stateKey)
      if (entries?.delete(entry) === true && entries.size === 0) this.#byStateKey.delete(stateKey)
    }
  }

  /** Returns an invalidated entry, and forgets it. */
  take(): GoneChange | null {
    const [entry] = this.#invalidated
    if (entry === undefined) return null
    this.delete(entry.key)
    return entry
  }

  stop(): void {
    this.#isStopped = true
    this.#retry?.cancel()
    for (const { expiry } of this.#byKey.values()) expiry?.cancel()
    void this.#state?.return()
  }

  #expire(entry: DeliveredEntry): void {
    entry.why = 'expired'
    this.#invalidated.add(entry)
    this.#deps.found()
  }

  async #follow({ prefix, head }: TagDependency): Promise<void> {
    const state = (this.#state = withoutContext(() => this.#deps.watchState(prefix)))
    await state.ready
    this.#resumeChecks()
    for await (const event of state) {
      const isHead = event.type === 'gap' || ('key' in event && event.key === head)
      if (isHead) this.#headChanges += 1
      if (event.type === 'gap') this.#check(this.#byKey.values())
      else if (isHead) this.#check(this.#withoutState)
      // The state may also have expired or been evicted, so only a check tells.
      else if (event.type === 'gone') this.#check(this.#byStateKey.get(event.key) ?? [])
    }
  }

  #check(entries: Iterable<DeliveredEntry>): void {
    for (const entry of entries) if (!this.#invalidated.has(entry)) this.#due.add(entry)
    if (!this.#mayCheck || this.#isStopped || this.#due.size === 0) return
    this.#mayCheck = false
    const batch: DeliveredEntry[] = []
    for (const entry of this.#due) {
      this.#due.delete(entry)
      if (batch.push(entry) === CHECKS_AT_ONCE) break
    }
    void withoutContext(() => this.#checkBatch(batch))
  }

  async #checkBatch(batch: readonly DeliveredEntry[]): Promise<void> {
    const results = await Promise.all(batch.map((entry) => this.#checkEntry(entry)))
    if (this.#isStopped) return
    // An immediate retry of a call that fails fast would starve the event loop.
    if (results.includes('failed')) this.#retry = this.#deps.timers.after(BACKOFF_MS_MAX, this.#resumeChecks)
    else this.#resumeChecks()
    if (this.#invalidated.size > 0) this.#deps.found()
  }

  async #checkEntry(entry: DeliveredEntry): Promise<'done' | 'failed'> {
    const headChanges = this.#headChanges
    const result = await entry.dependency?.check().catch((error: unknown) => {
      if (!(error instanceof QuorateError) || isFinal(error.code)) this.#fail(error)
      return 'failed' as const
    })
    if (this.#byKey.get(mapKeyOf(entry.key)) !== entry) return 'done'
    if (result === 'invalidated') this.#invalidated.add(entry)
    if (result === 'withoutState') this.#withoutState.add(entry)
    else this.#withoutState.delete(entry)
    if (result === 'failed' || (result === 'withoutState' && headChanges !== this.#headChanges))
      this.#due.add(entry)
    return result === 'failed' ? 'failed' : 'done'
  }

  readonly #resumeChecks = (): void => {
    this.#mayCheck = true
    this.#check([])
  }

  readonly #fail = (error: unknown): void => {
    if (!this.#isStopped) this.#deps.failed(error)
  }
}
