// Measures the progress of a cluster's moves by comparing the remaining work with the initial work.
import type { ClusterView, MoveView } from '@quorate/client'
import { byName } from './overview.ts'
import { bytesToCopy, pluralize, humanBytes, humanDuration, type Sizes } from './sizes.ts'

/** One line of `-o jsonl`. */
export interface MoveProgress {
  readonly moves: number
  readonly movesDone: number
  readonly bytes: number
  readonly bytesDone: number
  /** An estimate; null at the start. */
  readonly secondsLeft: number | null
  /** The shards whose replicas are moving. */
  readonly underWay: readonly number[]
  /** Why no planned move can start, or null. */
  readonly waits: string | null
  readonly slots?: number
  readonly slotsDone?: number
}

interface PendingMove {
  /** Identifies the move by its shard and target nodes. */
  readonly key: string
  readonly bytes: number
  readonly hasStarted: boolean
}

/**
 * Derives progress by comparing each cluster view with the previous one. The plan can change over time, so a move that is replaced before
 * it starts is dropped, and a move that reappears is no longer considered done.
 */
export class ProgressMeter {
  readonly #sizes: Sizes
  readonly #startMs: number
  /** The unfinished moves, keyed by shard. */
  #open: ReadonlyMap<number, PendingMove> = new Map()
  /** The size in bytes of each completed move, keyed by `PendingMove.key`. */
  readonly #done = new Map<string, number>()
  /** The total number of slots to move, including those already moved. */
  #slots = 0

  constructor(sizes: Sizes, startMs: number) {
    this.#sizes = sizes
    this.#startMs = startMs
  }

  measure({ underWay, next, waits, slots }: ClusterView, nowMs: number): MoveProgress {
    const open = new Map([
      ...next.map((move) => [move.group, this.#openMove(move, false)] as const),
      ...underWay.map((move) => [move.group, this.#openMove(move, true)] as const),
    ])
    for (const [group, { key, bytes, hasStarted }] of this.#open)
      if (hasStarted || !open.has(group)) this.#done.set(key, bytes)
    for (const { key } of open.values()) this.#done.delete(key)
    this.#open = open
    const bytesDone = sumOf(this.#done.values())
    const bytes = bytesDone + sumOf([...open.values()].map((move) => move.bytes))
    const moves = this.#done.size + open.size
    // If no bytes have been copied, as with empty shards, measure progress by the number of moves instead.
    const fraction = bytesDone > 0 ? bytesDone / bytes : this.#done.size / Math.max(1, moves)
    const elapsedMs = nowMs - this.#startMs
    return {
      moves,
      movesDone: this.#done.size,
      bytes,
      bytesDone,
      secondsLeft: fraction === 0 ? null : Math.round((elapsedMs * (1 - fraction)) / fraction / 1000),
      underWay: underWay.map(({ group }) => group),
      waits: waits ?? slots?.waits ?? null,
      ...this.#slotProgress(slots),
    }
  }

  /** Tracks the slot total locally, because the cluster resets its `done` count once no slots are left to move. */
  #slotProgress(slots: ClusterView['slots']): Pick<MoveProgress, 'slots' | 'slotsDone'> {
    const left = slots?.left ?? 0
    this.#slots = Math.max(this.#slots, left + (slots?.done ?? 0))
    return this.#slots === 0 ? {} : { slots: this.#slots, slotsDone: this.#slots - left }
  }

  #openMove(move: MoveView, hasStarted: boolean): PendingMove {
    const key = `${move.group} ${move.nodes.toSorted(byName).join()}`
    const known = this.#open.get(move.group)
    // After a leader change, the cluster no longer reports which nodes are being added, so reuse the size computed earlier.
    const isKnown = move.coming.length === 0 && known?.key === key
    return { key, bytes: isKnown ? known.bytes : bytesToCopy([move], this.#sizes), hasStarted }
  }
}

const sumOf = (numbers: Iterable<number>): number => {
  let sum = 0
  for (const number of numbers) sum += number
  return sum
}

const barLength = 20

export function formatProgressBar(progress: MoveProgress): string {
  const { moves, movesDone, bytes, bytesDone, slots = 0, slotsDone = 0 } = progress
  const fraction =
    bytes > 0 ? bytesDone / bytes : moves + slots > 0 ? (movesDone + slotsDone) / (moves + slots) : 1
  const filled = Math.round(fraction * barLength)
  return `[${'#'.repeat(filled)}${'-'.repeat(barLength - filled)}] ${formatProgress(progress)}${timeLeft(progress)}`
}

/** Describes the progress of the moves. The text changes only when the moves do, so callers can skip duplicates. */
export function formatProgress(progress: MoveProgress): string {
  const { moves, movesDone, bytes, bytesDone, waits, slots = 0, slotsDone = 0 } = progress
  if (moves + slots === 0) return waits === null ? 'no moves in progress' : `blocked: ${waits}`
  const size = bytes > 0 ? `, ${humanBytes(bytesDone)} of ${humanBytes(bytes)}` : ''
  const parts = [
    ...(moves === 0 ? [] : [`${movesDone} of ${pluralize(moves, 'move')} done${size}`]),
    ...(slots === 0 ? [] : [`${slotsDone} of ${pluralize(slots, 'slot')} moved`]),
    ...(waits === null ? [] : [`blocked: ${waits}`]),
  ]
  return parts.join('; ')
}

const timeLeft = ({ secondsLeft }: MoveProgress): string =>
  secondsLeft === null || secondsLeft === 0 ? '' : `, about ${humanDuration(secondsLeft * 1000)} left`
