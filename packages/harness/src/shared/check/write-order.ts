// Checks that one client's writes of a key apply in the order of their calls, by the changes that the shards have applied.
//
// A write whose outcome is unknown applies before the client's later writes, or never. A write that was `not-done` never applies, and no
// write applies twice. Increments need no order among themselves.
import type { AppliedChange } from './applied-changes.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('write-order')

/** The `ttl` of a write is this plus its id, so that the log shows which `touch` or large `set` has applied. No entry expires in a run. */
const TTL_BASE_MS = 360_000_000

export const ttlOfWrite = (id: number): number => TTL_BASE_MS + id
export const textOfWrite = (id: number): string => `<write ${id}>`

/** One call's write of one key. */
export interface OrderedWrite {
  /** Ascends with the calls. A `set` writes it as an integer, in `textOfWrite` or in `ttlOfWrite`, and an `incr` adds it. */
  readonly id: number
  readonly effect: 'set' | 'del' | 'touch' | 'persist' | 'incr'
  /** The method and the options, for messages. */
  readonly form: string
  readonly callMs: number
  /** `unknown` while the call runs, because its client may crash. */
  outcome: 'ok' | 'not-done' | 'unknown'
  /** The code of the error. */
  code: string | null
  /** For `ok`: the version of its position, and false if the answer says that nothing has changed. */
  answer: { readonly version: number; readonly mayHaveChanged: boolean } | null
}

/** A change, with as much as it shows of the write that made it. A deletion and a `persist` show no id. */
interface Effect extends Pick<OrderedWrite, 'effect'> {
  readonly id: number | null
  readonly version: number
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
  const places = placesOf(writes, effectsOf(changes))
  const problem = typeof places === 'string' ? places : findInversion(writes, places)
  return problem === null ? [] : [violation(`${key}: ${problem}`)]
}

function effectsOf(changes: readonly AppliedChange[]): Effect[] {
  return changes.flatMap(({ kind, value, ttl, version }, at): Effect[] => {
    const idInTtl = ttl === 0 ? null : ttl - TTL_BASE_MS
    switch (kind) {
      case 'set':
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

/** Returns the id of the write that a value names. The head of a large value names none. */
export function idIn(value: unknown): number | null {
  if (typeof value === 'number') return value
  const [, id] = /<write (\d+)>/.exec(String(value)) ?? []
  return id === undefined ? null : Number(id)
}

/** Returns the places in the order of the log, or a description of a change or an answer that contradicts the other. */
function placesOf(writes: readonly OrderedWrite[], effects: readonly Effect[]): Place[] | string {
  const byId = new Map(writes.map((write) => [write.id, write]))
  const placed = new Set<OrderedWrite>()
  const places: Place[] = []
  for (const { effect, id, version } of effects) {
    const claims = ({ effect: own, answer }: OrderedWrite): boolean =>
      own === effect && answer?.version === version && answer.mayHaveChanged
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
    if (answer.mayHaveChanged && (effect === 'set' || effect === 'incr'))
      return `${describe(write)} is not in the log`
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

function describe({ id, form, callMs, outcome, code, answer }: OrderedWrite): string {
  const end = answer === null ? (code ?? 'no answer') : `version ${answer.version}`
  return `write ${id} (${form}, called at ${callMs.toFixed(2)}, ${outcome}: ${end})`
}
