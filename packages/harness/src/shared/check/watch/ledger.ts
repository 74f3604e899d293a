/**
 * Reconstructs which changes took place, from the acknowledged writes and from the observations of all watchers and readers. Each
 * unacknowledged change needs its own cause: a write with an unknown outcome, or a TTL. All streams are checked against this one ledger, so
 * watchers must agree on which unknown writes took effect.
 *
 * This relies on the workload: each `set` writes a unique value (a transaction writes it to all its keys), only counters hold numbers, and
 * each `touch` extends a TTL.
 */
import type { Operation } from '../../history/history.ts'
import { slotsOf } from '../../history/key-slots.ts'
import { type Violation, violationsOf } from '../violation.ts'
import { describeChange, isChange, type Stream, type ChangeEvent, type GoneEvent } from './stream.ts'

const violation = violationsOf('watch')

export interface KeyChange {
  readonly key: string
  readonly version: number
  /** The reason why the entry was removed. Absent if the entry was set. */
  readonly why?: GoneEvent['why']
  /** Absent for a removal, and for a TTL renewal that no client observed. */
  value?: unknown
  readonly hasTtl: boolean
  /** Whether the change only renews the TTL. `maybe` means that it is either a `set` or a later `touch`, both with unknown outcomes. */
  readonly renews: 'yes' | 'no' | 'maybe'
  /** The earliest time at which the change can have happened. Within a slot, it never decreases as the version increases. */
  earliestMs: number
  /** Infinity if the change was never acknowledged to a client. */
  readonly acknowledgedMs: number
  readonly write?: Operation
}

/** The first observation of a change by a watcher or reader. */
interface Observation {
  readonly event: ChangeEvent
  readonly by: string
  readonly atMs: number
}

export class Ledger {
  readonly violations: Violation[] = []
  readonly #keys = new Map<string, KeyLedger>()

  /** `history` must contain a `set` for each key of a transaction, and the evictions that the store reported. */
  constructor(keys: readonly string[], history: readonly Operation[], streams: readonly Stream[]) {
    const operations = Map.groupBy(history, ({ key }) => key)
    for (const key of keys) this.#keys.set(key, new KeyLedger(key, operations.get(key) ?? []))
    for (const observation of firstObservations(history, streams)) {
      const problem = this.#keys.get(observation.event.key)?.enter(observation) ?? null
      if (problem !== null) this.violations.push(problem)
    }
    for (const ledger of this.#keys.values()) ledger.sort()
    for (const ledgers of Map.groupBy([...this.#keys.values()], ({ slot }) => slot).values()) {
      let earliestMs = -Infinity
      for (const change of ledgers.flatMap(({ changes }) => changes).toSorted(byVersion))
        change.earliestMs = earliestMs = Math.max(earliestMs, change.earliestMs)
    }
  }

  of(key: string): KeyLedger {
    const ledger = this.#keys.get(key)
    if (ledger === undefined) throw new Error(`the workload has no key ${key}`)
    return ledger
  }
}

export class KeyLedger {
  readonly slot: number
  /** Sorted by ascending version once the ledger is complete. */
  readonly changes: KeyChange[] = []
  readonly #byVersion = new Map<number, KeyChange>()
  readonly #setsByValue: ReadonlyMap<unknown, Operation>
  /** The version assigned to each `set`, if known. */
  readonly #placed = new Map<Operation, number>()
  /** Writes with an unknown outcome that have not been matched to a change yet, in call order. */
  readonly #unknown: Operation[]
  readonly #canExpire: boolean

  constructor(key: string, operations: readonly Operation[]) {
    this.slot = slotsOf([key])[0] ?? 0
    this.#setsByValue = new Map(operations.filter(({ f }) => f === 'set').map((set) => [set.argument, set]))
    this.#unknown = operations
      .filter(({ type, f }) => type === 'info' && f !== 'get' && f !== 'set')
      .toSorted((left, right) => left.callMs - right.callMs)
    this.#canExpire = operations.some(({ ttl }) => ttl !== undefined)
    for (const write of operations) if (write.type === 'ok' && write.applied) this.#acknowledge(write)
  }

  at(version: number): KeyChange | undefined {
    return this.#byVersion.get(version)
  }

  /** Binary-searches for the index of the first change that satisfies `isMet`. The predicate must then hold for all later changes too. */
  indexOfFirst(isMet: (change: KeyChange) => boolean): number {
    let [low, high] = [0, this.changes.length]
    while (low < high) {
      const middle = (low + high) >> 1
      const change = this.changes[middle]
      if (change !== undefined && isMet(change)) high = middle
      else low = middle + 1
    }
    return low
  }

  /** Returns whether the key may have been absent at some point between the change `since` and the time `byMs`. */
  mayBeAbsent(since: KeyChange, byMs: number, belowVersion: number = Infinity): boolean {
    if (this.#unknown.some(({ f, callMs }) => f === 'del' && callMs <= byMs)) return true
    for (let at = this.indexOfFirst(({ version }) => version >= since.version); ; at += 1) {
      const change = this.changes[at]
      if (change === undefined || change.earliestMs > byMs || change.version >= belowVersion) return false
      // An entry with a TTL reads as absent as soon as it expires, before a sweep assigns a version to its removal.
      if (change.why !== undefined || change.hasTtl) return true
    }
  }

  /** Adds an observation, and returns a violation if no write or expiry explains it. Must be called in version order. */
  enter(observation: Observation): Violation | null {
    const { event, by } = observation
    const known = this.at(event.version)
    const problem = known === undefined ? this.#explain(observation) : this.#compare(known, event)
    if (problem === null) return null
    const write = known?.write ?? (event.type === 'set' ? this.#setsByValue.get(event.value) : undefined)
    return violation(
      `${by} saw ${describeChange(event)}, ${problem}`,
      ...(write === undefined ? [] : [write]),
    )
  }

  sort(): void {
    this.changes.sort(byVersion)
  }

  #acknowledge(write: Operation): void {
    const { f, key, seen, position, ttl, callMs, returnMs } = write
    const version = seen?.version ?? position?.version
    // A version can repeat: two touches in the same millisecond set the same deadline, so the second is a no-op.
    if (version === undefined || this.#byVersion.has(version)) return
    if (f === 'set') this.#placed.set(write, version)
    this.#add({
      key,
      version,
      ...(f === 'del' || f === 'evict' ? { why: f === 'del' ? 'deleted' : 'evicted' } : {}),
      ...(f === 'set' || f === 'incr' ? { value: seen?.value } : {}),
      hasTtl: ttl !== undefined,
      renews: f === 'touch' ? 'yes' : 'no',
      earliestMs: callMs,
      // An eviction's report is not treated as an acknowledgement, because it comes before the eviction is visible to clients.
      acknowledgedMs: f === 'evict' ? Infinity : (returnMs ?? Infinity),
      write,
    })
  }

  #compare(known: KeyChange, event: ChangeEvent): string | null {
    if (event.type === 'gone') return event.why === known.why ? null : `but that is ${describeChange(known)}`
    if (known.renews === 'yes' && known.value === undefined) {
      if (!this.#mayHold(event.value, event.version)) return 'a renewal of a value that the key did not have'
      known.value = event.value
    }
    if (known.why !== undefined || event.value !== known.value) return `but that is ${describeChange(known)}`
    return event.hasTtl === known.hasTtl
      ? null
      : `${event.hasTtl ? 'with an unexpected' : 'without the expected'} time to live`
  }

  /** Adds a change that was never acknowledged to a client. Returns an error message if the change has no possible cause. */
  #explain({ event, atMs }: Observation): string | null {
    const { key, version } = event
    const change = { key, version, hasTtl: false, renews: 'no', acknowledgedMs: Infinity } as const
    if (event.type === 'gone' && event.why !== 'deleted') {
      if (event.why === 'evicted') return 'which no replica has reported'
      if (!this.#canExpire) return 'though the key never had a time to live'
      this.#add({ ...change, why: 'expired', earliestMs: -Infinity })
      return null
    }
    if (event.type === 'gone' || typeof event.value === 'number') {
      const write = this.#takeUnknown(event.type === 'gone' ? 'del' : 'incr', atMs)
      if (write === undefined) return 'which no remaining write of unknown outcome explains'
      const effect = event.type === 'gone' ? { why: event.why } : { value: event.value }
      this.#add({ ...change, ...effect, earliestMs: write.callMs, write })
      return null
    }
    const write = this.#setsByValue.get(event.value)
    if (write === undefined || write.callMs > atMs) return 'which nobody had written'
    if (write.type === 'fail') return 'from a write that failed'
    const set = { ...change, value: event.value, hasTtl: write.ttl !== undefined, earliestMs: write.callMs }
    const placed = this.#placed.get(write)
    if (placed === undefined) {
      this.#placed.set(write, version)
      const mayRenew = this.#unknown.some(({ f, callMs }) => f === 'touch' && callMs <= atMs)
      return this.#compare(this.#add({ ...set, renews: mayRenew ? 'maybe' : 'no', write }), event)
    }
    const touch = this.#mayHold(event.value, version) ? this.#takeUnknown('touch', atMs) : undefined
    if (touch === undefined) return `but that write has the version ${placed}`
    return this.#compare(this.#add({ ...set, renews: 'yes', write: touch }), event)
  }

  /** Returns whether the key may have held `value` immediately before `version`. */
  #mayHold(value: unknown, version: number): boolean {
    const set = this.#setsByValue.get(value)
    if (set === undefined || set.type === 'fail') return false
    const placed = this.#placed.get(set)
    if (placed === undefined) return true
    const isBetween = (other: KeyChange): boolean => other.version > placed && other.version < version
    return placed < version && !this.changes.some((other) => other.renews !== 'yes' && isBetween(other))
  }

  #takeUnknown(kind: Operation['f'], byMs: number): Operation | undefined {
    const at = this.#unknown.findIndex(({ f, callMs }) => f === kind && callMs <= byMs)
    return at === -1 ? undefined : this.#unknown.splice(at, 1)[0]
  }

  #add(change: KeyChange): KeyChange {
    this.changes.push(change)
    this.#byVersion.set(change.version, change)
    return change
  }
}

const byVersion = (left: { version: number }, right: { version: number }): number =>
  left.version - right.version

/** Returns the first observation of each distinct change, sorted by version. */
function firstObservations(history: readonly Operation[], streams: readonly Stream[]): Observation[] {
  const first = new Map<string, Observation>()
  const note = (observation: Observation): void => {
    const { event, atMs } = observation
    const name = `${describeChange(event)} ${event.type === 'set' && event.hasTtl}`
    if (atMs < (first.get(name)?.atMs ?? Infinity)) first.set(name, observation)
  }
  for (const { name, received } of streams)
    for (const one of received) if (isChange(one)) note({ ...one, by: name })
  for (const { process, type, f, key, seen, expiresAt, returnMs } of history) {
    if (type !== 'ok' || f !== 'get' || seen === null || seen.version === null) continue
    const { value, version } = seen
    const event = { type: 'set', key, version, value, hasTtl: expiresAt !== undefined } as const
    note({ event, by: process, atMs: returnMs ?? Infinity })
  }
  return [...first.values()].toSorted((left, right) => byVersion(left.event, right.event))
}
