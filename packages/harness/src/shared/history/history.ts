// The history of a run: one record per completed client operation, with Jepsen's outcomes (ok, fail, info).

/** Only the store performs an `evict` (check/evictions.ts). Clients never request it. */
export type OperationKind = ClientOperationKind | 'evict'

export type ClientOperationKind = 'get' | 'set' | 'cas' | 'incr' | 'del' | 'touch' | 'persist'

/** The state of a key as observed in a response. `version` is null if there was no entry. */
export interface Seen {
  readonly value: string | number | null
  readonly version: number | null
}

export const noEntry: Seen = { value: null, version: null }

/**
 * An operation's place in its key's history: `(slot epoch, version, t)`. For an applied write, `version` is the write's own version.
 * Otherwise it is the shard's change counter when the operation was evaluated.
 */
export interface OperationPosition {
  readonly epoch: number
  readonly version: number
  readonly t: number
}

/**
 * A recorded operation. Its `type` gives the outcome:
 * - `ok`: it happened between call and return.
 * - `fail`: it certainly did not happen and never will.
 * - `info`: it may have happened at any time after its call, or may still happen.
 */
export interface Operation {
  readonly process: string
  readonly type: 'ok' | 'fail' | 'info'
  readonly f: OperationKind
  readonly key: string
  /** The value for set and cas, or the increment for incr. */
  readonly argument: string | number | null
  /** For set, touch and incr: the time to live in ms, if any. */
  readonly ttl?: number
  /** For a get that found an entry: the entry's deadline on the log clock in ms, if any. */
  readonly expiresAt?: number
  /** For get: the read mode. Absent means linearizable. Lease reads are linearizable too. */
  readonly how?: 'lease' | 'stale'
  /** For get: set if the client's near cache served the read. `position` then comes from the cached response (see `placeMemoryReads`). */
  readonly isFromMemory?: true
  /** For a stale get: the allowed age in ms. `age` is the age that the response reported, or null if the node could not determine it. */
  readonly maxAge?: number
  readonly age?: number | null
  /** For cas: the version that the key must have, or 0 if it must be absent. For evict: the version that was removed. */
  readonly expectedVersion: number | null
  /** Whether a set, cas, incr or del changed the key. False for a cas whose condition failed and for a del of a missing key. */
  readonly applied: boolean
  /**
   * The state of the key that the operation observed, or null if unknown.
   *
   * - touch, persist: the entry's version, without its value
   * - get, failed cas: the entry that was found
   * - set, incr, applied cas: the new entry
   */
  readonly seen: Seen | null
  /** The start time in ms, on a monotonic clock common to all operations. */
  readonly callMs: number
  /** Null for `info`. */
  readonly returnMs: number | null
  readonly position: OperationPosition | null
  /**
   * Set if the read comes from a scan page. `position` then has the epoch of the page's first slot, which may differ from the key's slot.
   */
  readonly inPage?: true
  /** The shard that answered; null if none did. */
  readonly shard: number | null
  /** Error code of `fail` and `info`. */
  readonly error: string | null
}

export interface HistoryCounts {
  readonly ok: number
  readonly fail: number
  readonly info: number
}

export function countHistory(history: readonly Operation[]): HistoryCounts {
  const counts = { ok: 0, fail: 0, info: 0 }
  for (const operation of history) counts[operation.type] += 1
  return counts
}

/** Counts of successful lease reads and stale reads. */
export interface RelaxedCounts {
  readonly lease: number
  /** How many of the lease reads a near cache answered. */
  readonly fromMemory: number
  readonly stale: number
  /** How many of the stale reads reported an age. */
  readonly dated: number
}

export function countRelaxed(history: readonly Operation[]): RelaxedCounts {
  const counts = { lease: 0, fromMemory: 0, stale: 0, dated: 0 }
  for (const { type, how, age, isFromMemory } of history) {
    if (type !== 'ok' || how === undefined) continue
    counts[how] += 1
    if (how === 'lease' && isFromMemory === true) counts.fromMemory += 1
    if (typeof age === 'number') counts.dated += 1
  }
  return counts
}

/** Counts the unsuccessful operations by outcome and error code. */
export function countErrors(history: readonly Operation[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const { type, error } of history) {
    if (error === null) continue
    const name = `${type} ${error}`
    counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return counts
}

export function isWrite(operation: Operation): boolean {
  return operation.f !== 'get' && operation.applied
}

/** Returns the read of one key by a call that has read several. */
export function readInPage(
  read: Pick<Operation, 'process' | 'key' | 'seen' | 'callMs' | 'returnMs' | 'position' | 'shard'>,
): Operation {
  return {
    ...read,
    type: 'ok',
    f: 'get',
    argument: null,
    expectedVersion: null,
    applied: false,
    inPage: true,
    error: null,
  }
}
