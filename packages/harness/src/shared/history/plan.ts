// Generates a client's next operation: gets, sets of unique values, conditional sets and deletes on a few keys, and increments of counters.
import type { SeededRandom } from '../seeded-random.ts'
import type { ClientOperationKind, Operation, Seen } from './history.ts'

/** An operation that has not been sent yet. */
export interface PlannedOperation extends Pick<
  Operation,
  'key' | 'argument' | 'expectedVersion' | 'ttl' | 'how' | 'maxAge'
> {
  readonly f: ClientOperationKind
  /** In ms. Default: the client's timeout. */
  readonly timeout?: number
}

/** The fractions of gets that are lease reads and stale reads. The remaining gets are linearizable. */
export interface ReadMix {
  readonly lease: number
  readonly stale: number
  /** The fraction of stale reads that set `maxAge`. */
  readonly limited: number
  readonly maxAgeMs: number
}

export interface WorkloadShape {
  /** The number of keys for get, set, cas and del. It is kept small so that clients contend. */
  readonly registerKeys: number
  readonly counterKeys: number
  /** The number of expiring keys, used for get, set (with and without a ttl), touch and persist. Default: none. */
  readonly briefKeys?: number
  /** The fraction of all operations that use the expiring keys, if there are any. Default 0.2. */
  readonly briefShare?: number
  /** Appended to every key, so that two workloads on one store do not collide. Default: none. */
  readonly suffix?: string
  /** Default: all gets are linearizable. */
  readonly reads?: ReadMix
  /** Mean pause between two operations of a client, in ms. */
  readonly thinkMsMean: number
  /** The relative frequency of each kind of operation. Omitted kinds are never generated. */
  readonly weights: Readonly<Partial<Record<Exclude<ClientOperationKind, 'touch' | 'persist'>, number>>>
}

/** Few keys, so that clients contend constantly. The simulator's faults move the slots of these keys. */
export const registerShape: WorkloadShape = {
  registerKeys: 12,
  counterKeys: 4,
  briefKeys: 4,
  suffix: '',
  thinkMsMean: 10,
  weights: { get: 5, set: 4, cas: 3, incr: 3, del: 1 },
}

/** A steady load on many keys, half of it writes. Used to test script steps that should not affect clients. */
export const steadyShape: WorkloadShape = {
  registerKeys: 256,
  counterKeys: 32,
  thinkMsMean: 20,
  weights: { get: 5, set: 4, cas: 2, incr: 4, del: 1 },
}

/** For real processes. It has enough keys that clients rarely contend. */
export const mixedShape: WorkloadShape = {
  registerKeys: 64,
  counterKeys: 16,
  thinkMsMean: 8,
  weights: { get: 5, set: 4, cas: 2, incr: 4, del: 1 },
}

const TTL_KEY_PREFIX = 'brief-'
const TTL_KEY_FRACTION = 0.2
const TTL_MS_MAX = 3_000

/** Returns whether this is one of the workload's expiring keys, whose expected state depends on time. */
export function isTtlKey(key: string): boolean {
  return key.startsWith(TTL_KEY_PREFIX)
}

/** Returns whether the key comes from an `OperationGenerator`, in which case a `quorate-check` model can check its history. */
export function isGeneratedKey(key: string): boolean {
  return isTtlKey(key) || key.startsWith('key-') || key.startsWith('counter-')
}

export class OperationGenerator {
  readonly #process: string
  readonly #shape: WorkloadShape
  readonly #random: SeededRandom
  /** The latest version of each key that this client saw, used as the expected version of conditional sets. */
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
    // The value is unique, so that a read identifies the operation that wrote it.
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

  /** Records the version of a key observed in a response. */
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
