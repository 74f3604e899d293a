// Formats the progress of a cluster's moves.
import { blockedText, humanBytes, humanDuration, pluralize } from '@quorate/inspection'
import { shardName } from './cluster-tables.ts'
import type { CopyProgress } from './copy-rates.ts'
import type { MoveProgress } from './progress.ts'

const barLength = 10

export function formatProgressBar(progress: MoveProgress): string {
  const { moves, movesDone, bytes, bytesDone, slots = 0, slotsDone = 0 } = progress
  const fraction =
    bytes > 0 ? bytesDone / bytes : moves + slots > 0 ? (movesDone + slotsDone) / (moves + slots) : 1
  const filled = Math.round(fraction * barLength)
  return `[${'#'.repeat(filled)}${'-'.repeat(barLength - filled)}] ${formatProgress(progress)}`
}

/** A terminal cuts off the end of a long line, so trouble comes before the copies that run well. */
export function formatProgress(progress: MoveProgress): string {
  const { moves, movesDone, bytes, bytesDone, secondsLeft, waits, copies } = progress
  const { slots = 0, slotsDone = 0, slotsCancelled = 0 } = progress
  if (moves + slots === 0) return waits === null ? 'no moves in progress' : blockedText(waits)
  const size = bytes > 0 ? `, ${humanBytes(bytesDone)} of ${humanBytes(bytes)}` : ''
  const cancelled = slotsCancelled > 0 ? `, ${slotsCancelled} cancelled` : ''
  const counts = [
    ...(moves === 0 ? [] : [`${movesDone} of ${pluralize(moves, 'move')} done${size}`]),
    ...(slots === 0 ? [] : [`${slotsDone} of ${pluralize(slots, 'slot')} moved${cancelled}`]),
  ]
  const time =
    secondsLeft === null || secondsLeft === 0 ? '' : `, about ${humanDuration(secondsLeft * 1000)} left`
  return [
    `${counts.join('; ')}${time}`,
    ...(waits === null ? [] : [blockedText(waits)]),
    ...copies
      .toSorted((one, other) => (other.stalledSeconds ?? 0) - (one.stalledSeconds ?? 0))
      .map(formatCopy),
  ].join('; ')
}

function formatCopy(copy: CopyProgress): string {
  const { shard, toNodes = [], toShard, bytes, copiedBytes, bytesPerSecond, stalledSeconds } = copy
  const target = toShard === undefined ? toNodes.join(', ') : `shard ${toShard}`
  const route = `shard ${shardName(shard)}${target === '' ? '' : ` to ${target}`}`
  const amount = `${humanBytes(copiedBytes)} of ${humanBytes(bytes)}`
  if (stalledSeconds !== undefined)
    return `${route}: no progress for ${humanDuration(stalledSeconds * 1000)}, at ${amount}`
  return `${route}: ${amount}${bytesPerSecond === null ? '' : `, ${humanBytes(bytesPerSecond)}/s`}`
}

/** Returns a text that changes at each step, such as a move that starts, ends or stalls, but not while only bytes arrive. */
export function stepOf(progress: MoveProgress): string {
  const { moves, movesDone, slots, slotsDone, slotsCancelled, waits, copies } = progress
  const stalled = copies
    .filter(({ stalledSeconds }) => stalledSeconds !== undefined)
    .map(({ shard }) => shard)
  return JSON.stringify([moves, movesDone, slots, slotsDone, slotsCancelled, waits, stalled])
}
