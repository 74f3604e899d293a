/**
 * Checks that a watch stream misses no change. `gap` events split the stream into segments. For each slot, a segment must contain every
 * change between the first and the last that it delivered.
 *
 * A gap only excuses writes that were called before the watcher consumed the `gap` event, because a program that rereads its keys after a
 * gap must not miss a later write.
 */
import type { Operation } from '../../history/history.ts'
import { type Violation, violationsOf } from '../violation.ts'
import type { KeyChange, KeyLedger, Ledger } from './ledger.ts'
import { describeChange, isChange, type Stream, type ChangeEvent } from './stream.ts'

/** The checker name for violations that may be temporary: the last events of the stream are missing, but may still be in flight. */
export const BEHIND = 'watch-end'

const violation = violationsOf('watch')
const behind = violationsOf(BEHIND)

/** The events between two gaps. */
interface Segment {
  /** Every write called after this time must be delivered as a change event. Infinity until the scan for `current` has finished. */
  sinceMs: number
  isScanning: boolean
  readonly events: Map<string, ChangeEvent[]>
  /** The last version of each key that was received before the `current` event. */
  readonly scanned: Map<string, number>
  /** The first and last version of each slot that was received as a live change, outside a scan. */
  readonly slots: Map<number, { readonly first: number; last: number }>
}

/** Returns the first violation for each key in each segment. `finalReads` has a successful read for each key that could be read. */
export function checkCompleteness(
  stream: Stream,
  ledger: Ledger,
  finalReads: ReadonlyMap<string, Operation>,
): Violation[] {
  const segments = segmentsOf(stream, ledger)
  return segments.flatMap((segment) => {
    const isEnd = stream.isOpen && segment === segments.at(-1)
    if (isEnd && segment.sinceMs === Infinity)
      return [behind(`${stream.name} is still waiting for \`${stream.hasCurrent ? 'current' : 'ready'}\``)]
    return stream.keys.flatMap((key) => {
      const keySegment = { stream, segment, key, ledger: ledger.of(key) }
      const read = isEnd ? finalReads.get(key) : undefined
      return (
        findHole(keySegment, isEnd) ?? checkScan(keySegment) ?? (read && compareEnd(keySegment, read)) ?? []
      )
    })
  })
}

function segmentsOf(stream: Stream, ledger: Ledger): Segment[] {
  const begin = (atMs: number): Segment => ({
    sinceMs: stream.hasCurrent ? Infinity : atMs,
    isScanning: stream.hasCurrent,
    events: new Map(stream.keys.map((key) => [key, []])),
    scanned: new Map(),
    slots: new Map(),
  })
  let segment = begin(stream.readyMs)
  const segments = [segment]
  for (const received of stream.received) {
    if (received.event.type === 'gap') segments.push((segment = begin(received.atMs)))
    if (received.event.type === 'current') [segment.sinceMs, segment.isScanning] = [received.atMs, false]
    if (!isChange(received) || !segment.events.has(received.event.key)) continue
    const { key, version } = received.event
    segment.events.get(key)?.push(received.event)
    const { slot } = ledger.of(key)
    if (segment.isScanning) segment.scanned.set(key, version)
    else segment.slots.set(slot, { first: segment.slots.get(slot)?.first ?? version, last: version })
  }
  return segments
}

/** One key within one segment of a stream. */
interface KeySegment {
  readonly stream: Stream
  readonly segment: Segment
  readonly key: string
  readonly ledger: KeyLedger
}

function findHole({ stream, segment, key, ledger }: KeySegment, isEnd: boolean): Violation | undefined {
  const events = segment.events.get(key) ?? []
  const versions = new Set(events.map(({ version }) => version))
  const slot = segment.slots.get(ledger.slot)
  const first = Math.min(events[0]?.version ?? Infinity, slot?.first ?? Infinity)
  const last = Math.max(events.at(-1)?.version ?? 0, slot?.last ?? 0)
  const isDue = ({ version, earliestMs }: KeyChange): boolean =>
    version > first || earliestMs > segment.sinceMs
  for (let at = ledger.indexOfFirst(isDue); ; at += 1) {
    const change = ledger.changes[at]
    if (change === undefined || (change.version > last && !isEnd)) return undefined
    if (versions.has(change.version) || (change.renews !== 'no' && !stream.hasRenewals)) continue
    const message = `${stream.name} missed ${describeChange(change)} without a gap event`
    return (change.version > last ? behind : violation)(message, ...evidenceOf(change))
  }
}

/**
 * Checks that the entries scanned before `current` are no older than the `watch` call, and that no change is lost between scan and stream.
 */
function checkScan({ stream, segment, key, ledger }: KeySegment): Violation | undefined {
  if (!stream.hasCurrent || segment.isScanning) return undefined
  const wrong = (change: KeyChange): Violation =>
    violation(`${stream.name} received \`current\` without ${describeChange(change)}`, ...evidenceOf(change))
  const called = ledger.changes.slice(
    0,
    ledger.indexOfFirst(({ earliestMs }) => earliestMs >= stream.openedMs),
  )
  const floor = called.findLast(({ acknowledgedMs }) => acknowledgedMs < stream.openedMs)
  const scanned = segment.scanned.get(key)
  if (scanned !== undefined) {
    const missed = called.findLast(
      ({ renews, acknowledgedMs }) => renews === 'no' && acknowledgedMs < stream.openedMs,
    )
    return missed !== undefined && missed.version > scanned ? wrong(missed) : undefined
  }
  if (floor !== undefined && !ledger.mayBeAbsent(floor, segment.sinceMs)) return wrong(floor)
  // The scan did not return the key, so the key must have been absent just before its first change event.
  const next = segment.events.get(key)?.[0]?.version
  if (next === undefined) return undefined
  const before = ledger.changes[ledger.indexOfFirst(({ version }) => version >= next) - 1]
  return before === undefined || ledger.mayBeAbsent(before, Infinity, next) ? undefined : wrong(before)
}

/** Compares the watcher's last event for the key with the final read. */
function compareEnd({ stream, segment, key }: KeySegment, read: Operation): Violation | undefined {
  const last = segment.events.get(key)?.at(-1)
  if (last === undefined && !stream.hasCurrent) return undefined
  const [lastSeen, found] = [last?.type === 'set' ? last.value : null, read.seen?.value ?? null]
  if (lastSeen === found) return undefined
  return behind(
    `${stream.name} last saw ${String(lastSeen)} for ${key}, but the final value is ${String(found)}`,
    read,
  )
}

const evidenceOf = ({ write }: KeyChange): Operation[] => (write === undefined ? [] : [write])
