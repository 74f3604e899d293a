// What the clients did: one record per completed operation, in Jepsen's words (ok, fail, info).

/** Only the system does an `evict` (check/evictions.ts); no client plans one. */
export type OperationKind = ClientOperationKind | 'evict'

export type ClientOperationKind = 'get' | 'set' | 'cas' | 'incr' | 'del' | 'touch' | 'persist'

/** What an answer showed of a key. `version` is null if there was no entry. */
export interface Seen {
  readonly value: string | number | null
  readonly version: number | null
}

export const noEntry: Seen = { value: null, version: null }

/** `(slot epoch, version, t)`: an applied write has its own version, any other operation the counter at which it was evaluated. */
export interface OperationPosition {
  readonly epoch: number
  readonly version: number
  readonly t: number
}

/**
 * `ok` happened between call and return. `fail` certainly did not happen and never will. `info` may have happened at any time
 * after its call, or may still happen.
 */
export interface Operation {
  readonly process: string
  readonly type: 'ok' | 'fail' | 'info'
  readonly f: OperationKind
  readonly key: string
  /** Argument: the value of set and cas, the step of incr. */
  readonly argument: string | number | null
  /** set, touch, incr: the time to live, ms; missing = none. */
  readonly ttl?: number
  /** get of an entry: its deadline in ms of the log clock; missing = none. */
  readonly expiresAt?: number
  /** get: missing = linearizable. A read by lease is linearizable, too. */
  readonly how?: 'lease' | 'stale'
  /** get: the client's near cache answered. The position is that of the answer that it had kept (check/memory-reads.ts). */
  readonly isFromMemory?: true
  /** Stale get: the age that was allowed, and the age that the answer came with, ms; null = the node could not tell. */
  readonly maxAge?: number
  readonly age?: number | null
  /** cas: the version that the key must have; 0 = must be absent. evict: the version that it removed. */
  readonly expectedVersion: number | null
  /** Whether a set, cas, incr or del changed the key; false also for a cas that lost and a del of nothing. */
  readonly applied: boolean
  /**
   * What the operation showed of the key; null if nothing is known. touch, persist: the entry's version, without its value. get:
   * what was there. set, incr, applied cas: what is there now. Lost cas: what it saw.
   */
  readonly seen: Seen | null
  /** Milliseconds of one monotonic clock. */
  readonly callMs: number
  /** Null for `info`. */
  readonly returnMs: number | null
  readonly position: OperationPosition | null
  /** A page of a scan showed it. The position has the epoch of the page's first slot then, which may not be that of the key. */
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

/** How many reads were answered that were not plain ones. */
export interface RelaxedCounts {
  readonly lease: number
  /** How many of the lease reads a near cache answered. */
  readonly fromMemory: number
  readonly stale: number
  /** How many of the stale reads had an age. */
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

/** Counts how often each error code ended an operation, with its outcome. */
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

export function groupBy<One, Name>(
  operations: readonly One[],
  nameOf: (operation: One) => Name,
): Map<Name, One[]> {
  const groups = new Map<Name, One[]>()
  for (const operation of operations) {
    const name = nameOf(operation)
    const group = groups.get(name)
    if (group === undefined) groups.set(name, [operation])
    else group.push(operation)
  }
  return groups
}
