// Measures how far the moves of a cluster are: what is left against what there was at first.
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
  /** The shard and the nodes that shall host it. */
  readonly key: string
  readonly bytes: number
  readonly hasStarted: boolean
}

/**
 * Compares each view with the one before. Plans change on the way: a move that was never begun and has become another one is forgotten, and
 * one that comes back was not done.
 */
export class ProgressMeter {
  readonly #sizes: Sizes
  readonly #startMs: number
  /** By shard. */
  #open: ReadonlyMap<number, PendingMove> = new Map()
  /** Bytes of the moves that are done, by their keys. */
  readonly #done = new Map<string, number>()
  /** Slots that have moved or will. */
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
    // Empty shards move too: then moves tell the pace.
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

  /** What was done is forgotten by the cluster when nothing of it is left. */
  #slotProgress(slots: ClusterView['slots']): Pick<MoveProgress, 'slots' | 'slotsDone'> {
    const left = slots?.left ?? 0
    this.#slots = Math.max(this.#slots, left + (slots?.done ?? 0))
    return this.#slots === 0 ? {} : { slots: this.#slots, slotsDone: this.#slots - left }
  }

  #openMove(move: MoveView, hasStarted: boolean): PendingMove {
    const key = `${move.group} ${move.nodes.toSorted(byName).join()}`
    const known = this.#open.get(move.group)
    // After a change of the leader nobody knows any more who comes.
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

/** Draws the bar for a terminal. */
export function formatProgressBar(progress: MoveProgress): string {
  const { moves, movesDone, bytes, bytesDone, slots = 0, slotsDone = 0 } = progress
  const fraction =
    bytes > 0 ? bytesDone / bytes : moves + slots > 0 ? (movesDone + slotsDone) / (moves + slots) : 1
  const filled = Math.round(fraction * barLength)
  return `[${'#'.repeat(filled)}${'-'.repeat(barLength - filled)}] ${formatProgress(progress)}${timeLeft(progress)}`
}

/** Says how far the moves are, in a form that changes only when something has happened. */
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
