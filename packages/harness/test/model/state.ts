// The state of the cache in the model (model.ts). The functions act on the store of the call whose step is running.
import { type ANY, currentStep } from './execution.ts'
import {
  type Change,
  type CollectionType,
  LARGE,
  type Span,
  storedKey,
  type Value,
  type Version,
} from './program.ts'

export interface State {
  now: number
  /** By stored key. A step replaces a key's state and never changes it, so a shallow copy of this object is a snapshot. */
  keys: Record<string, KeyState>
}

interface KeyState {
  /** Each write of the key, the latest last. A deletion is undefined. */
  readonly history: readonly (Entry | undefined)[]
  readonly loads: Loads
}

interface Loads {
  /** The loads that may still store their values, by the positions of their calls. */
  readonly running: readonly number[]
  /** Whether a load has failed, has found nothing, or has lost against a write. */
  readonly hadFutile: boolean
  /** Whether a load or a Redis client's `WATCH` has used the key. */
  readonly wasBusy: boolean
}

export interface Entry {
  readonly value: Value
  /** Names the write. The real versions of a key must grow in the same order. */
  readonly version: Version
  /** Infinity if the entry never expires. */
  readonly deadline: number
  /** The stale window: for how long after the deadline `getOrSet` may serve the value. */
  readonly windowMs?: number
  readonly evict?: boolean | typeof ANY | undefined
  readonly tagging?: Tagging | undefined
  /** For a rate limit: until when each unit of its allowed calls counts. */
  readonly counted?: readonly number[]
  /** For a lock: the position of the call that holds it. */
  readonly holder?: number
  /** For a collection, whose `value` is its summary. Invariant: it has at least one element. */
  readonly collection?: { readonly type: CollectionType; readonly elements: readonly Element[] }
}

export interface Element {
  /** A member or a field. The elements of a list have none, and the others are in the order of their names. */
  readonly name?: string
  /** A score, or the stored text of a value. */
  readonly value: Value
}

/** An entry as a call finds it. */
export type Found = Entry & { readonly isStale?: boolean }
/** What a write does to its key. */
export type Effect = Omit<Change, 'key'> & Pick<Entry, 'tagging'>

/** The span holds the moment from which invalidations count. */
interface Tagging extends Span {
  readonly scope: string | undefined
  readonly tags: readonly Tag[]
  /** Whether the entry is sure to be served after a soft invalidation, to a call that accepts stale values. */
  readonly allowsStale: boolean
}

export interface Tag extends Span {
  readonly name: string
  /** If a tag was new after the moment, an invalidation of another tag may end the entry too (docs/guide/tags.md, "Costs"). */
  readonly mayBeNew: boolean
  /** The client whose `set` took the moment. Its later invalidations come after that `set`, even if it was not awaited. */
  readonly setBy: string | undefined
}

const UNUSED: KeyState = { history: [], loads: { running: [], hadFutile: false, wasBusy: false } }

const currentState = (): State => currentStep().state as State

function stateOf(key: string, inDatabase = currentStep().call.inDatabase): [name: string, KeyState] {
  const name = storedKey({ inDatabase }, key)
  return [name, currentState().keys[name] ?? UNUSED]
}

export const now = (): number => currentState().now
export const pass = (ms: number): void => void (currentState().now += ms)
export const historyOf = (key: string): KeyState['history'] => stateOf(key)[1].history
export const loadsOf = (key: string): Loads => stateOf(key)[1].loads
/** Returns the latest entry, even if it has expired or was invalidated. */
export const stored = (key: string): Entry | undefined => historyOf(key).at(-1)

/** Returns the entry that a Redis command finds, invalidated or not. */
export const unexpired = (key: string): Entry | undefined =>
  now() < (stored(key)?.deadline ?? 0) ? stored(key) : undefined

/** Whether the entry has a stale window that has not ended. */
export const isInWindow = (entry: Entry | undefined): boolean =>
  Boolean(entry?.windowMs && now() < entry.deadline + entry.windowMs)

/** Whether the key has an entry with tags, invalidated or not. */
export const isTagged = (key: string): boolean => unexpired(key)?.tagging !== undefined

/** A transaction checks no tags and does not look into a large value, so it finds such an entry even if reads miss it. */
export function unchecked(key: string): Entry | undefined {
  const entry = stored(key)
  const isLarge = entry?.value === LARGE && now() < entry.deadline + (entry.windowMs ?? 0)
  return isLarge
    ? { ...entry, deadline: entry.deadline + (entry.windowMs ?? 0) }
    : isTagged(key)
      ? entry
      : undefined
}

/** Writes or deletes the entry, and returns its version. The running loads of the key then store nothing. */
export function write(key: string, entry: Omit<Entry, 'version'> | undefined): Version {
  const [name, { history, loads }] = stateOf(key)
  const version = `${name}#${history.length}` as const
  currentState().keys[name] = {
    history: [...history, entry && { ...entry, version }],
    loads: { ...loads, running: [], hadFutile: loads.hadFutile || loads.running.length > 0 },
  }
  return version
}

export function noteLoads(key: string, change: Partial<Loads>, inDatabase?: boolean): void {
  const [name, { history, loads }] = stateOf(key, inDatabase)
  currentState().keys[name] = { history, loads: { ...loads, ...change } }
}

/** Runs the function, and undoes its writes. */
export function dryRun<T>(run: () => T): { result: T; hasWritten: boolean } {
  const state = currentState()
  const before = state.keys
  state.keys = { ...before }
  try {
    return {
      result: run(),
      hasWritten: Object.keys(state.keys).some((key) => state.keys[key] !== before[key]),
    }
  } finally {
    state.keys = before
  }
}

/** Runs the function, and undoes its writes if it throws. */
export function atomically(run: () => void): void {
  const state = currentState()
  const before = { ...state.keys }
  try {
    run()
  } catch (error) {
    state.keys = before
    throw error
  }
}

export function tagsAt(
  { from, to }: Span,
  names: readonly string[],
  mayBeNew: boolean,
  setBy?: string,
): Tag[] {
  return names.map((name) => ({ name, from, to, mayBeNew, setBy }))
}
