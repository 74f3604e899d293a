// Determines which segments the log still needs, which groups prevent their deletion, and which records are worth relocating.
import { REWRITE_RUNS_MAX } from './limits.ts'
import type { ReplicaLog } from './replica-log.ts'
import type { EntryRun } from './entry-run.ts'
import type { Segment } from './segment-files.ts'

export interface PinningGroup {
  readonly group: number
  /** The group's highest log index in the segments that should be deleted. */
  readonly index: number
  readonly firstSegment: number
}

/** Returns the oldest segment that holds an entry of any replica; `newest` if there is none. */
export function oldestNeeded(replicas: Iterable<ReplicaLog>, newest: number): number {
  let oldest = newest
  for (const { runs } of replicas) {
    for (const { location } of runs)
      if (location !== null && location.segment < oldest) oldest = location.segment
  }
  return oldest
}

/**
 * Returns the newest segment that must be deleted to shrink the log to `retainBytes`, or 0 if the log is small enough.
 *
 * Old segments are measured by their file size, because every restart leaves behind a segment that is nearly empty but still occupies disk
 * space. The newest two are measured by the bytes written. An idle log closes its segment early in order to delete old ones. If that
 * segment counted as full, the next one would be due at once, and the log would soon retain nothing for followers.
 */
export function excessUpTo(segments: readonly Segment[], retainBytes: number): number {
  const sizes = segments.map((segment, at) =>
    at < segments.length - 2 ? diskBytesOf([segment]) : segment.end,
  )
  let bytes = sizes.reduce((sum, size) => sum + size, 0)
  let excess = 0
  for (const [at, segment] of segments.slice(0, -1).entries()) {
    if (bytes <= retainBytes) break
    bytes -= sizes[at] ?? 0
    excess = segment.number
  }
  return excess
}

const diskBytesOf = (segments: readonly Segment[]): number =>
  segments.reduce((sum, { bytes, end }) => sum + Math.max(bytes, end), 0)

/** Returns the live groups with entries in segments up to `upTo`; groups in the oldest segment come first. */
export function pinningGroups(replicas: Iterable<ReplicaLog>, upTo: number): PinningGroup[] {
  const found: PinningGroup[] = []
  for (const { group, runs, state } of replicas) {
    if (state !== 'live') continue
    let index = 0
    let firstSegment = upTo
    for (const { location, lastIndex } of runs) {
      if (location === null || location.segment > upTo) continue
      index = lastIndex
      firstSegment = Math.min(firstSegment, location.segment)
    }
    if (index > 0) found.push({ group, index, firstSegment })
  }
  return found.toSorted((a, b) => a.firstSegment - b.firstSegment || a.group - b.group)
}

/**
 * Selects live records to copy into the current segment, so that the oldest segments can be deleted. Selects the oldest records first, up
 * to `bytesMax` bytes and `REWRITE_RUNS_MAX` records.
 *
 * Normally, a segment is selected only if all its live records fit. But a segment with more than `bytesMax` of them could then never be
 * deleted, so it may also be copied piece by piece. This is allowed only if at most half of the data in the excess segments is live.
 * Copying would gain nothing for a log that is entirely live because a follower is lagging. A record that exceeds `bytesMax` by itself is
 * selected alone, under the same condition.
 */
export function selectRunsToRelocate(
  replicas: Iterable<ReplicaLog>,
  segments: readonly Segment[],
  upTo: number,
  bytesMax: number,
): { readonly replica: ReplicaLog; readonly run: EntryRun }[] {
  const all = [...replicas]
  const held = liveDataBySegment(all, upTo)
  const chosen: { replica: ReplicaLog; run: EntryRun }[] = []
  const excess = segments.filter(({ number }) => number <= upTo)
  const keptBytes = diskBytesOf(excess)
  const allowsPartial = 2 * [...held.values()].reduce((sum, { bytes }) => sum + bytes, 0) <= keptBytes
  let bytesLeft = bytesMax
  for (const { number } of excess) {
    const here = held.get(number)
    if (here === undefined) continue
    const fits = here.bytes <= bytesLeft && here.runs <= REWRITE_RUNS_MAX - chosen.length
    if (!fits && !allowsPartial) break
    for (const holding of runsIn(all, number)) {
      bytesLeft -= holding.run.location?.bytes ?? 0
      if (bytesLeft < 0 && chosen.length === 0) return [holding]
      if (bytesLeft < 0 || chosen.length === REWRITE_RUNS_MAX) return chosen
      chosen.push(holding)
    }
  }
  return chosen
}

/**
 * Totals the live records per segment without building a list, because there may be hundreds of thousands of runs and this work must not
 * delay heartbeats.
 */
function liveDataBySegment(
  replicas: readonly ReplicaLog[],
  upTo: number,
): Map<number, { bytes: number; runs: number }> {
  const held = new Map<number, { bytes: number; runs: number }>()
  for (const { runs } of replicas) {
    for (const { location } of runs) {
      if (location === null || location.segment > upTo) continue
      const here = held.get(location.segment)
      if (here === undefined) held.set(location.segment, { bytes: location.bytes, runs: 1 })
      else {
        here.bytes += location.bytes
        here.runs += 1
      }
    }
  }
  return held
}

function* runsIn(
  replicas: readonly ReplicaLog[],
  segment: number,
): Generator<{ readonly replica: ReplicaLog; readonly run: EntryRun }> {
  for (const replica of replicas) {
    for (const run of replica.runs)
      if (run.location?.segment === segment && !run.moving) yield { replica, run }
  }
}
