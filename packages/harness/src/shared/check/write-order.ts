// Checks that one client's writes of a key apply in the order of their calls, by the changes that the shards have applied.
//
// A write whose outcome is unknown applies before the client's later writes, or never. A write that was `not-done` never applies, and no
// write applies twice. Increments need no order among themselves. A push returns the size that it has given its list, and does not apply
// later than its deadline and the clock skew.
import { limits } from '@quorate/protocol'
import type { AppliedChange } from './applied-changes.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('write-order')

/** The `ttl` of a write is this plus its id, so that the log shows which `touch` or large `set` has applied. No entry expires in a run. */
const TTL_BASE_MS = 360_000_000

export const ttlOfWrite = (id: number): number => TTL_BASE_MS + id
export const textOfWrite = (id: number): string => `<write ${id}>`

/** One call's write of one key. */
export interface OrderedWrite {
  /** Ascends with the calls. A `set` writes it as an integer, in `textOfWrite` or in `ttlOfWrite`, an `incr` adds it, and a `push` appends its text. */
  readonly id: number
  readonly effect: 'set' | 'del' | 'touch' | 'persist' | 'incr' | 'push'
  /** The method and the options, for messages. */
  readonly form: string
  readonly callMs: number
  /** `unknown` while the call runs, because its client may crash. */
  outcome: 'ok' | 'not-done' | 'unknown'
  /** The code of the error. */
  code: string | null
  /** For `ok`: the version of its position, and false if the answer says that nothing has changed. */
  answer: { readonly version: number; readonly mayHaveChanged: boolean } | null
  /** The result of a `push`. */
  size?: number
  /** When the timeout of a `push` has ended. Absent unless its client has kept the right time. */
  deadlineMs?: number
}

/** A change, with as much as it shows of the write that made it. A deletion and a `persist` show no id. */
interface Effect extends Pick<OrderedWrite, 'effect'> {
  readonly id: number | null
  readonly version: number
  /** For a `push`: the size of the list after it, and the stamp of its log entry. */
  readonly size?: number
  readonly stampMs?: number | undefined
}

/** A place in the key's order. A write that changed nothing lies behind the change whose version it reports. */
interface Place {
  readonly rank: number
  readonly effect: OrderedWrite['effect']
  /** Null for a change that shows no id and that no answer claims. */
  readonly write: OrderedWrite | null
}

/** Returns the first violation of the key. `writes` must be all writes of the key, from one client, in the order of their calls. */
export function checkWriteOrder(
  key: string,
  writes: readonly OrderedWrite[],
  changes: readonly AppliedChange[],
): Violation[] {
  const isList = writes.some(({ effect }) => effect === 'push')
  const effects = effectsOf(changes, isList)
  const places = placesOf(writes, effects, (version) => isList && isRemovedAtOnce(changes, version))
  const problem =
    typeof places === 'string'
      ? places
      : (findInversion(writes, places) ?? findWrongPush(writes, effects) ?? findLoss(changes))
  return problem === null ? [] : [violation(`${key}: ${problem}`)]
}

function effectsOf(changes: readonly AppliedChange[], isList: boolean): Effect[] {
  return changes.flatMap((change, at): Effect[] => {
    const { kind, value, ttl, version } = change
    const idInTtl = ttl === 0 ? null : ttl - TTL_BASE_MS
    switch (kind) {
      case 'set':
        if (isList) return pushesIn(change)
        // An `incr` with a `ttl` first creates its counter.
        return value === 0 ? [] : [{ effect: 'set', id: idIn(value) ?? idInTtl, version }]
      case 'counted':
        return [{ effect: 'incr', id: Number(value) - Number(changes[at - 1]?.value ?? 0), version }]
      case 'redated':
        return [{ effect: ttl === 0 ? 'persist' : 'touch', id: idInTtl, version }]
      case 'deleted':
        return [{ effect: 'del', id: null, version }]
      case 'evicted':
      case 'expired':
        return []
    }
  })
}

function pushesIn({ list, version, stampMs }: AppliedChange): Effect[] {
  if (list === undefined) return []
  const { size, added } = list
  // No write has the id 0.
  return added.map((value, at) => ({
    effect: 'push',
    id: idIn(value) ?? 0,
    version,
    size: size - added.length + at + 1,
    stampMs,
  }))
}

/** Whether the list, as it was at this version, was removed by the log entry that had changed it, so that nobody could read its values. */
function isRemovedAtOnce(changes: readonly AppliedChange[], version: number): boolean {
  const change = changes.findLast((one) => one.version <= version)
  return change?.kind === 'set' && change.list === undefined
}

/** Returns the id of the write that a value names. The head of a large value names none. */
export function idIn(value: unknown): number | null {
  if (typeof value === 'number') return value
  const [, id] = /<write (\d+)>/.exec(String(value)) ?? []
  return id === undefined ? null : Number(id)
}

/** Returns the places in the order of the log, or a description of a change or an answer that contradicts the other. */
function placesOf(
  writes: readonly OrderedWrite[],
  effects: readonly Effect[],
  hidesPushes: (version: number) => boolean,
): Place[] | string {
  const byId = new Map(writes.map((write) => [write.id, write]))
  const placed = new Set<OrderedWrite>()
  const places: Place[] = []
  for (const { effect, id, version } of effects) {
    // The answer to a push has the version after its whole bundle.
    const claims = ({ effect: own, answer }: OrderedWrite): boolean =>
      own === effect &&
      answer?.mayHaveChanged === true &&
      (effect === 'push' ? answer.version >= version : answer.version === version)
    // A `persist` that changed nothing has the same answer as the one that made the change.
    const write = (id === null ? writes.find((one) => effect === 'del' && claims(one)) : byId.get(id)) ?? null
    if (id !== null && write?.effect !== effect)
      return `nobody called the ${effect} ${id} of version ${version}`
    places.push({ rank: version, effect, write })
    if (write === null) continue
    if (placed.has(write)) return `${describe(write)} applied again at version ${version}`
    if (write.outcome === 'not-done' || (write.answer !== null && !claims(write)))
      return `${describe(write)} applied at version ${version}, which contradicts its outcome`
    placed.add(write)
  }
  for (const write of writes) {
    const { effect, answer } = write
    if (answer === null || placed.has(write)) continue
    const mustShow = effect === 'push' ? !hidesPushes(answer.version) : effect === 'set' || effect === 'incr'
    if (answer.mayHaveChanged && mustShow) return `${describe(write)} is not in the log`
    places.push({ rank: answer.version + 0.5, effect, write })
  }
  // The sort is stable, so writes between the same two changes stay in the order of their calls.
  return places.toSorted((left, right) => left.rank - right.rank)
}

function findInversion(writes: readonly OrderedWrite[], places: readonly Place[]): string | null {
  /** The latest call that has applied so far, and the latest that is no increment. */
  let latest: OrderedWrite | null = null
  let latestOther: OrderedWrite | null = null
  for (const { rank, effect, write: known } of places) {
    const bound: OrderedWrite | null = effect === 'incr' ? latestOther : latest
    const after: number = bound?.id ?? 0
    const mayBeCause = ({ effect: own, id, outcome, answer }: OrderedWrite): boolean =>
      own === effect &&
      id > after &&
      (outcome === 'unknown' || (effect === 'persist' && answer?.version === rank))
    // The earliest candidate leaves the most room for the changes that follow.
    const write: OrderedWrite | undefined = known ?? writes.find(mayBeCause)
    const at = `at version ${Math.floor(rank)}`
    if (write === undefined)
      return `a ${effect} applied ${at}, but no call that explains it follows ${bound === null ? 'the start' : describe(bound)}`
    if (bound !== null && write.id < after)
      return `${describe(write)} applied ${at}, after the later ${describe(bound)}`
    if (latest === null || write.id > latest.id) latest = write
    if (effect !== 'incr') latestOther = write
  }
  return null
}

function findWrongPush(writes: readonly OrderedWrite[], effects: readonly Effect[]): string | null {
  const byId = new Map<number | null, OrderedWrite>(writes.map((write) => [write.id, write]))
  for (const { effect, id, size, stampMs = 0 } of effects) {
    const write = byId.get(id)
    if (effect !== 'push' || write === undefined) continue
    if ((write.size ?? size) !== size)
      return `${describe(write)} returned the size ${write.size}, but is value ${size} of its list`
    const lateMs = stampMs - (write.deadlineMs ?? Infinity)
    if (lateMs > limits.clockSkewMs)
      return `${describe(write)} applied ${lateMs.toFixed(0)} ms after its deadline`
  }
  return null
}

/** Only the removal of a list may take values from it. */
function findLoss(changes: readonly AppliedChange[]): string | null {
  let size = 0
  for (const { value, list, version } of changes) {
    if (list !== undefined && list.size < size) return `the list has lost values at version ${version}`
    size = list?.size ?? (value === null ? 0 : size)
  }
  return null
}

function describe({ id, form, callMs, outcome, code, answer }: OrderedWrite): string {
  const end = answer === null ? (code ?? 'no answer') : `version ${answer.version}`
  return `write ${id} (${form}, called at ${callMs.toFixed(2)}, ${outcome}: ${end})`
}
