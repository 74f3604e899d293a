// Decides which segments the log still needs, which groups keep them, and which records are worth writing again.
import { REWRITE_RUNS_MAX } from './limits.ts'
import type { ReplicaLog } from './replica-log.ts'
import type { EntryRun } from './entry-run.ts'
import type { Segment } from './segment-files.ts'

export interface PinningGroup {
  readonly group: number
  /** The group's last index in the segments up to the limit. */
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
 * Returns the number of the newest segment that makes the log longer than `retainBytes`; 0 if none does. The newest segment counts as far
 * as it is filled, and every other by its size on disk: each start leaves one behind that holds next to nothing.
 */
export function excessUpTo(segments: readonly Segment[], retainBytes: number): number {
  const older = segments.slice(0, -1)
  let bytes = (segments.at(-1)?.end ?? 0) + diskBytesOf(older)
  let excess = 0
  for (const segment of older) {
    if (bytes <= retainBytes) break
    bytes -= diskBytesOf([segment])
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
 * Chooses records to write again into the current segment, so that the oldest segments can be deleted: oldest first, at most `bytesMax`
 * and `REWRITE_RUNS_MAX`.
 *
 * It takes only whole segments, unless the records in use are less than half of what the log keeps: then it takes a part. Otherwise one
 * group with more than `bytesMax` in the oldest segment would keep the log for ever. A log that is in use as a whole, since a follower
 * lags behind all of it, is not copied to its own end.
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
      if (bytesLeft < 0 || chosen.length === REWRITE_RUNS_MAX) return chosen
      chosen.push(holding)
    }
  }
  return chosen
}

/** Counts and makes no list: there may be hundreds of thousands of runs, and this happens between two heartbeats. */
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
