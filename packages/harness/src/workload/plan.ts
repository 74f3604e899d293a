// Plans what a client does next: gets, sets of unique values, conditional sets, deletes on a few keys, increments on counters.
import type { SeededRandom } from '../simulation/seeded-random.ts'
import type { ClientOperationKind, Operation, Seen } from './history.ts'

/** An operation before it was tried. */
export interface PlannedOperation extends Pick<
  Operation,
  'key' | 'argument' | 'expectedVersion' | 'ttl' | 'how' | 'maxAge'
> {
  readonly f: ClientOperationKind
  /** ms; missing = the client's own. */
  readonly timeout?: number
}

/** Shares of the gets; the others are linearizable. */
export interface ReadMix {
  readonly lease: number
  readonly stale: number
  /** The fraction of stale reads that have a limit of age. */
  readonly limited: number
  readonly maxAgeMs: number
}

export interface WorkloadShape {
  /** The number of register keys, for get, set, cas and del. There are few, so that clients contend. */
  readonly registerKeys: number
  readonly counterKeys: number
  /** Keys that expire: get, set with and without a ttl, touch, persist. Default none. */
  readonly briefKeys?: number
  /** The fraction of all operations that go to brief keys, if there are any. Default 0.2. */
  readonly briefShare?: number
  /** Ends the name of each key, so that two workloads on one store do not meet. Default: nothing. */
  readonly suffix?: string
  /** Default: all gets are linearizable. */
  readonly reads?: ReadMix
  /** Pause of a client between two operations, mean in ms. */
  readonly thinkMsMean: number
  /** How often each kind is drawn, relative to the others; missing = never. */
  readonly weights: Readonly<Partial<Record<Exclude<ClientOperationKind, 'touch' | 'persist'>, number>>>
}

/** This shape has few keys, so that clients contend constantly. The simulator's faults move the slots of these keys. */
export const registerShape: WorkloadShape = {
  registerKeys: 12,
  counterKeys: 4,
  briefKeys: 4,
  suffix: '',
  thinkMsMean: 10,
  weights: { get: 5, set: 4, cas: 3, incr: 3, del: 1 },
}

/** Steady work on many keys, half of it writes, for steps whose cost clients should not notice. */
export const steadyShape: WorkloadShape = {
  registerKeys: 256,
  counterKeys: 32,
  thinkMsMean: 20,
  weights: { get: 5, set: 4, cas: 2, incr: 4, del: 1 },
}

/** The shape for real processes has so many keys that clients seldom contend. */
export const mixedShape: WorkloadShape = {
  registerKeys: 64,
  counterKeys: 16,
  thinkMsMean: 8,
  weights: { get: 5, set: 4, cas: 2, incr: 4, del: 1 },
}

const TTL_KEY_PREFIX = 'brief-'
const TTL_KEY_FRACTION = 0.2
const TTL_MS_MAX = 3_000

/** Returns whether a key of the workload expires, so that what holds of it depends on time. */
export function isTtlKey(key: string): boolean {
  return key.startsWith(TTL_KEY_PREFIX)
}

/** Returns whether a key is one that a `OperationGenerator` uses, so that a model of `quorate-check` fits its history. */
export function isGeneratedKey(key: string): boolean {
  return isTtlKey(key) || key.startsWith('key-') || key.startsWith('counter-')
}

export class OperationGenerator {
  readonly #process: string
  readonly #shape: WorkloadShape
  readonly #random: SeededRandom
  /** The newest version this client saw of each key: what a conditional set expects. */
  readonly #versions = new Map<string, number>()
  #count = 0

  constructor(process: string, shape: WorkloadShape, random: SeededRandom) {
    this.#process = process
    this.#shape = shape
    this.#random = random
  }

  next(): PlannedOperation {
    const planned = this.#plain()
    const { reads } = this.#shape
    return planned.f === 'get' && reads !== undefined ? { ...planned, ...this.#read(reads) } : planned
  }

  #read({ lease, stale, limited, maxAgeMs }: ReadMix): Pick<PlannedOperation, 'how' | 'maxAge'> {
    const kind = this.#random.next()
    if (kind < lease) return { how: 'lease' }
    if (kind >= lease + stale) return {}
    return this.#random.chance(limited) ? { how: 'stale', maxAge: maxAgeMs } : { how: 'stale' }
  }

  #plain(): PlannedOperation {
    const {
      registerKeys,
      counterKeys,
      briefKeys: ttlKeys,
      briefShare: ttlKeyFraction = TTL_KEY_FRACTION,
    } = this.#shape
    if (ttlKeys !== undefined && this.#random.chance(ttlKeyFraction)) return this.#ttlOperation(ttlKeys)
    const f = this.#kind()
    if (f === 'incr') return { f, key: this.#counter(), argument: 1, expectedVersion: null }
    // One get in four reads a counter, if there are both kinds of keys.
    if (f === 'get' && counterKeys > 0 && (registerKeys === 0 || this.#random.chance(0.25)))
      return { f, key: this.#counter(), argument: null, expectedVersion: null }
    const key = this.#oneOf('key-', registerKeys)
    if (f === 'get' || f === 'del') return { f, key, argument: null, expectedVersion: null }
    // The value is unique, so that a read of it tells which operation wrote it.
    const argument = `${this.#process}.${this.#count++}`
    return { f, key, argument, expectedVersion: f === 'cas' ? (this.#versions.get(key) ?? 0) : null }
  }

  #ttlOperation(keys: number): PlannedOperation {
    const key = this.#oneOf(TTL_KEY_PREFIX, keys)
    const planned = { key, argument: null, expectedVersion: null }
    const kind = this.#random.next()
    if (kind < 0.5) return { f: 'get', ...planned }
    if (kind < 0.55) return { f: 'persist', ...planned }
    // The shortest ttl ends before the next operation, and the longest outlives an election.
    const ttl = 1 + this.#random.below(TTL_MS_MAX)
    if (kind < 0.7) return { f: 'touch', ...planned, ttl }
    const argument = `${this.#process}.${this.#count++}`
    return kind < 0.75 ? { f: 'set', ...planned, argument } : { f: 'set', ...planned, argument, ttl }
  }

  /** Remembers what an answer showed of a key. */
  saw(key: string, seen: Seen): void {
    this.#versions.set(key, seen.version ?? 0)
  }

  #counter(): string {
    return this.#oneOf('counter-', this.#shape.counterKeys)
  }

  #oneOf(kind: string, keys: number): string {
    return `${kind}${this.#random.below(keys)}${this.#shape.suffix ?? ''}`
  }

  #kind(): keyof WorkloadShape['weights'] {
    const kinds = Object.entries(this.#shape.weights)
    let left = this.#random.next() * kinds.reduce((sum, [, weight]) => sum + weight, 0)
    for (const [kind, weight] of kinds) {
      left -= weight
      if (left < 0 && isKind(kind)) return kind
    }
    return 'get'
  }
}

function isKind(text: string): text is keyof WorkloadShape['weights'] {
  return text === 'get' || text === 'set' || text === 'cas' || text === 'incr' || text === 'del'
}

/** Returns every key that a workload of this shape can touch. */
export function keysOf({
  registerKeys,
  briefKeys: ttlKeys = 0,
  counterKeys,
  suffix = '',
}: WorkloadShape): string[] {
  return [
    ...Array.from({ length: registerKeys }, (_, index) => `key-${index}${suffix}`),
    ...Array.from({ length: ttlKeys }, (_, index) => `${TTL_KEY_PREFIX}${index}${suffix}`),
    ...Array.from({ length: counterKeys }, (_, index) => `counter-${index}${suffix}`),
  ]
}
