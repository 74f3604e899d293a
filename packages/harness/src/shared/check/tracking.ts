// Checks that `CLIENT TRACKING` loses no invalidation while a connection lives.
import { type Violation, violationsOf } from './violation.ts'

/** The longest time for which a client may keep an outdated value while no fault is active. */
export const CALM_BOUND_MS = 1_000
/** The same under faults. The port waits for a silent leader on its own clock, which may run at half its rate. */
export const FAULT_BOUND_MS = 12_000
/** A flush is always safe, so a port that sent nothing else would break no other rule. */
const CALM_FLUSHES_MAX = 1

const violation = violationsOf('tracking')

/** What a client did or received, in the order of its socket. */
export type TrackingEvent = { readonly atMs: number } & (
  | { readonly type: 'cached'; readonly key: string; readonly value: string }
  /** `asked` is a read that the server should track. `wrote` is the reply to an own change that must invalidate the key. */
  | { readonly type: 'asked' | 'invalidated' | 'dropped' | 'wrote'; readonly key: string }
  /** `replied` is the first reply after `wrote`. */
  | { readonly type: 'replied' | 'flushed' | 'closed' }
  | { readonly type: 'malformed'; readonly text: string }
)

export interface TrackedConnection {
  readonly name: string
  /** The nodes that its invalidations pass through. */
  readonly nodes: readonly string[]
  /** The prefixes of `BCAST`, or null if the connection may only hear of keys that it has asked for. */
  readonly prefixes: readonly string[] | null
  readonly events: readonly TrackingEvent[]
}

/** A linearizable read with its value, or without a value an acknowledged write that certainly changed the key. */
export interface Observation {
  readonly key: string
  readonly value?: string
  readonly callMs: number
  readonly returnMs: number
}

/** A paused node sends nothing, so this time does not count against a bound. */
export interface Pause {
  readonly node: string
  readonly fromMs: number
  readonly toMs: number
}

export interface TrackingHistory {
  readonly connections: readonly TrackedConnection[]
  readonly observations: readonly Observation[]
  readonly pauses: readonly Pause[]
  /** From this time on, the cluster is healed and has no faults. */
  readonly calmFromMs: number
  readonly endMs: number
}

/** A value that a client kept after an observation had shown it to be outdated. */
export interface OutdatedValue {
  readonly description: string
  readonly sinceMs: number
  /** How long the client kept the value after `sinceMs`, without the pauses of its nodes. */
  readonly keptMs: number
  readonly isStillKept: boolean
}

type Cached = Extract<TrackingEvent, { type: 'cached' }>

export function checkTracking(history: TrackingHistory): Violation[] {
  const late = outdatedValues(history).flatMap(({ description, sinceMs, keptMs, isStillKept }) => {
    if (isStillKept) return [`${description}, and never got its invalidation`]
    const boundMs = sinceMs >= history.calmFromMs ? CALM_BOUND_MS : FAULT_BOUND_MS
    return keptMs > boundMs ? [`${description}, and kept it for ${Math.round(keptMs)} ms more`] : []
  })
  const others = history.connections.flatMap((connection) => [
    ...protocolErrors(connection),
    ...needlessFlushes(connection, history.calmFromMs),
  ])
  return [...late, ...others].map((message) => violation(message))
}

/** Only an observation that began after the value had arrived counts, because an earlier one may show an older state. */
export function outdatedValues(history: TrackingHistory): OutdatedValue[] {
  const byKey = new Map<string, Observation[]>()
  for (const one of history.observations.toSorted((a, b) => a.returnMs - b.returnMs))
    if (byKey.get(one.key)?.push(one) === undefined) byKey.set(one.key, [one])
  return history.connections.flatMap(({ name, nodes, events }) =>
    [...lifetimes(events)].flatMap(([{ key, value, atMs }, endedMs]): OutdatedValue[] => {
      const sinceMs = byKey.get(key)?.find((one) => one.callMs >= atMs && one.value !== value)?.returnMs
      const toMs = endedMs ?? history.endMs
      if (sinceMs === undefined || sinceMs > toMs) return []
      const pausedMs = history.pauses
        .filter(({ node }) => nodes.includes(node))
        .reduce((sum, one) => sum + Math.max(0, Math.min(toMs, one.toMs) - Math.max(sinceMs, one.fromMs)), 0)
      const description = `${name} cached ${key} = ${value} at ${atMs.toFixed(2)}, which was outdated by ${sinceMs.toFixed(2)}`
      return [{ description, sinceMs, keptMs: toMs - sinceMs - pausedMs, isStillKept: endedMs === null }]
    }),
  )
}

/** Returns the time at which each value left the client's cache, or null if it is still there. */
function lifetimes(events: readonly TrackingEvent[]): Map<Cached, number | null> {
  const ends = new Map<Cached, number | null>()
  const kept = new Map<string, Cached>()
  for (const event of events) {
    const { type, atMs } = event
    const endsOne = type === 'invalidated' || type === 'dropped' || type === 'cached'
    for (const key of type === 'flushed' || type === 'closed' ? kept.keys() : endsOne ? [event.key] : []) {
      const cached = kept.get(key)
      if (cached !== undefined) ends.set(cached, atMs)
      kept.delete(key)
    }
    if (type !== 'cached') continue
    kept.set(event.key, event)
    ends.set(event, null)
  }
  return ends
}

function protocolErrors({ name, prefixes, events }: TrackedConnection): string[] {
  const errors: string[] = []
  const asked = new Set<string>()
  const kept = new Set<string>()
  let written = ''
  for (const event of events) {
    const fail = (what: string): void => void errors.push(`${name} ${what} at ${event.atMs.toFixed(2)}`)
    if (event.type === 'asked') asked.add(event.key)
    else if (event.type === 'cached') kept.add(event.key)
    else if (event.type === 'flushed') kept.clear()
    else if (event.type === 'dropped') kept.delete(event.key)
    else if (event.type === 'wrote') written = event.key
    else if (event.type === 'malformed') fail(`received ${event.text}`)
    else if (event.type === 'replied' && kept.has(written))
      fail(`got its next reply before the invalidation of its own write to ${written}`)
    else if (event.type === 'invalidated') {
      const { key } = event
      kept.delete(key)
      if (!(prefixes?.some((prefix) => key.startsWith(prefix)) ?? asked.has(key)))
        fail(`heard of ${key}, which it does not track,`)
    }
  }
  return errors
}

function needlessFlushes({ name, events }: TrackedConnection, calmFromMs: number): string[] {
  const { length } = events.filter(({ type, atMs }) => type === 'flushed' && atMs >= calmFromMs)
  return length > CALM_FLUSHES_MAX
    ? [`${name} had all its keys invalidated ${length} times without a fault`]
    : []
}
