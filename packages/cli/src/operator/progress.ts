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
  readonly group: number
  readonly bytes: number
  readonly hasStarted: boolean
}

/**
 * Derives progress by comparing each cluster view with the previous one. The totals follow the plan, which can change over time.
 * Invariant: the counts of finished moves, bytes and slots never fall.
 */
export class ProgressMeter {
  readonly #sizes: Sizes
  readonly #startMs: number
  /** The unfinished moves, by `keyOf`. */
  #open: ReadonlyMap<string, PendingMove> = new Map()
  #previous: ClusterView | null = null
  #movesDone = 0
  #bytesDone = 0
  #slotsDone = 0

  constructor(sizes: Sizes, startMs: number) {
    this.#sizes = sizes
    this.#startMs = startMs
  }

  measure(view: ClusterView, nowMs: number): MoveProgress {
    const { underWay, waits, slots } = view
    this.#countMoves(view)
    this.#countSlots(view)
    this.#previous = view
    const [movesDone, bytesDone, slotsDone] = [this.#movesDone, this.#bytesDone, this.#slotsDone]
    const bytes = bytesDone + sumOf([...this.#open.values()].map((move) => move.bytes))
    const moves = movesDone + this.#open.size
    const allSlots = slotsDone + (slots?.left ?? 0)
    // If no bytes have been copied, as with empty shards, measure progress by the number of moves instead.
    const fraction = bytesDone > 0 ? bytesDone / bytes : movesDone / Math.max(1, moves)
    const elapsedMs = nowMs - this.#startMs
    return {
      moves,
      movesDone,
      bytes,
      bytesDone,
      secondsLeft: fraction === 0 ? null : Math.round((elapsedMs * (1 - fraction)) / fraction / 1000),
      underWay: underWay.map(({ group }) => group),
      waits: explainStall(view) ?? waits ?? slots?.waits ?? null,
      ...(allSlots === 0 ? {} : { slots: allSlots, slotsDone }),
    }
  }

  /** A planned move that has left the view has run between two views, unless it was replaced, is blocked, or awaits a node. */
  #countMoves(view: ClusterView): void {
    const open = this.#pendingMoves(view)
    const movingGroups = new Set([...view.underWay, ...view.next].map(({ group }) => group))
    const undone = new Set(view.underWay.filter(({ cancelled }) => cancelled === true).map(keyOf))
    const isNewlyBlocked = view.waits !== null && view.waits !== this.#previous?.waits
    for (const [key, move] of this.#open) {
      if (open.has(key) || undone.has(key) || (!move.hasStarted && movingGroups.has(move.group))) continue
      if (!move.hasStarted && view.awaitedNodes !== undefined) open.set(key, move)
      else if (move.hasStarted || !isNewlyBlocked) {
        this.#movesDone += 1
        this.#bytesDone += move.bytes
      }
    }
    this.#open = open
  }

  /** Counts locally, because the cluster resets its `done` count once no slots are left to move. */
  #countSlots({ slots }: ClusterView): void {
    if (this.#previous === null) this.#slotsDone = slots?.done ?? 0
    else this.#slotsDone += Math.max(0, (this.#previous.slots?.left ?? 0) - (slots?.left ?? 0))
  }

  /** Lists every step of a shard that moves several times, so that the total does not grow with each step. */
  #pendingMoves({ underWay, next }: ClusterView): Map<string, PendingMove> {
    const pending = new Map<string, PendingMove>()
    const hosts = new Map<number, readonly string[]>()
    for (const move of [...underWay, ...next]) {
      const { group, nodes, cancelled } = move
      if (cancelled === true) continue
      const key = keyOf(move)
      const coming = move.coming.filter((node) => hosts.get(group)?.includes(node) !== true)
      hosts.set(group, nodes)
      // After a leader change, the cluster no longer reports which nodes are being added, so reuse the size computed earlier.
      const bytes = this.#open.get(key)?.bytes ?? bytesToCopy([{ ...move, coming }], this.#sizes)
      pending.set(key, { group, bytes, hasStarted: underWay.includes(move) })
    }
    return pending
  }
}

/** Identifies a move by its shard and target nodes. */
const keyOf = ({ group, nodes }: MoveView): string => `${group} ${nodes.toSorted(byName).join()}`

/** Names an unreachable node to which a running move copies, and the command that ends the move. Returns null if there is no such node. */
export function explainStall({ nodes, underWay }: ClusterView): string | null {
  const absent = nodes.find(
    ({ name, state, drained }) =>
      state === 'silent' && !drained && underWay.some(({ coming }) => coming.includes(name)),
  )
  if (absent === undefined) return null
  return `a copy waits for ${absent.name}, which is unreachable; if it is gone for good: quorate node drain ${absent.name}`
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
