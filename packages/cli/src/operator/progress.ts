// Measures the progress of a cluster's moves from successive views. Only what has happened counts as done.
import type { ClusterView, MoveView } from '@quorate/client'
import { byName } from '@quorate/inspection'
import { type CopyProgress, CopyRates } from './copy-rates.ts'
import { type Hosts, hostsAtView } from './hosts.ts'
import { bytesToCopy, type Sizes } from './sizes.ts'

/** One line of `-o jsonl`. */
export interface MoveProgress {
  readonly moves: number
  readonly movesDone: number
  /** The bytes that the replica moves copy, by the sizes of the shards when the wait began. */
  readonly bytes: number
  /** Includes the running copies, so it falls if one is rolled back or starts again. */
  readonly bytesDone: number
  /** An estimate; null at the start, and while moves are blocked or a copy stands still. */
  readonly secondsLeft: number | null
  /** The shards whose replicas are moving. */
  readonly underWay: readonly number[]
  /** Why no planned move can start, or null. */
  readonly waits: string | null
  /** The running copies. */
  readonly copies: readonly CopyProgress[]
  readonly slots?: number
  readonly slotsDone?: number
  /** The part of `slots` that is no longer planned to move. Absent if it is 0. */
  readonly slotsCancelled?: number
}

interface OpenMove extends Pick<MoveView, 'group' | 'nodes'> {
  /** The nodes that lose their replica in this step. */
  readonly going: readonly string[]
  readonly bytes: number
  readonly bytesDone: number
}

/** An estimate from less time would mostly measure how long the first move takes to start. */
const ESTIMATE_AFTER_MS = 2_000

/** Invariant: the counts of finished moves and slots never fall, and neither does the total of slots. */
export class ProgressMeter {
  readonly #sizes: Sizes
  readonly #rates = new CopyRates()
  /** The moves that have neither happened nor been given up, by `keyOf`. */
  #open: ReadonlyMap<string, OpenMove> = new Map()
  #previous: ClusterView | null = null
  /** The first measurement. Estimates leave out the work that was done before it. */
  #first: { readonly atMs: number; readonly work: readonly Work[] } | null = null
  #movesDone = 0
  #bytesOfDoneMoves = 0
  #slots = 0
  #slotsDone = 0

  constructor(sizes: Sizes) {
    this.#sizes = sizes
  }

  /** `hosts` may lag behind the view. A move then counts as done only at a later call. */
  measure(view: ClusterView, hosts: Hosts, nowMs: number): MoveProgress {
    const copies = this.#rates.measure(view, nowMs)
    this.#countMoves(view, hosts, copies)
    this.#countSlots(view)
    this.#previous = view
    const open = [...this.#open.values()]
    const [movesDone, slots, slotsDone] = [this.#movesDone, this.#slots, this.#slotsDone]
    const moves = movesDone + open.length
    const bytes = this.#bytesOfDoneMoves + sumOf(open.map((move) => move.bytes))
    const bytesDone = this.#bytesOfDoneMoves + sumOf(open.map((move) => move.bytesDone))
    const slotsLeft = view.slots?.left ?? 0
    const slotsCancelled = slots - slotsDone - slotsLeft
    const waits = explainStall(view) ?? view.waits ?? view.slots?.waits ?? null
    const work = [
      // Empty shards have no bytes to measure by.
      bytes > 0 ? { done: bytesDone, left: bytes - bytesDone } : { done: movesDone, left: open.length },
      { done: slotsDone, left: slotsLeft },
    ]
    this.#first ??= { atMs: nowMs, work }
    const isHeld = waits !== null || copies.some(({ stalledSeconds }) => stalledSeconds !== undefined)
    return {
      moves,
      movesDone,
      bytes,
      bytesDone,
      secondsLeft: isHeld ? null : secondsLeft(this.#first.work, work, nowMs - this.#first.atMs, copies),
      underWay: view.underWay.map(({ group }) => group),
      waits,
      copies,
      ...(slots > 0 && { slots, slotsDone }),
      ...(slotsCancelled > 0 && { slotsCancelled }),
    }
  }

  /**
   * A move leaves the view when it is done, but also when it is rolled back, cancelled or replaced, so only the shard's hosts can tell.
   * While a node is late or moves are blocked, the plan omits moves that will come back. They stay in the total, which would otherwise
   * jump.
   */
  #countMoves(view: ClusterView, hosts: Hosts, copies: readonly CopyProgress[]): void {
    const open = this.#listedMoves(view, copies)
    const listedGroups = new Set([...open.values()].map(({ group }) => group))
    const { names, isCurrent } = hostsAtView(view, hosts)
    const isHeld = view.waits !== null || view.awaitedNodes !== undefined
    for (const [key, move] of this.#open) {
      if (open.has(key)) continue
      const { group } = move
      if (hasHappened(move, names.get(group) ?? [], isCurrent || listedGroups.has(group))) {
        this.#movesDone += 1
        this.#bytesOfDoneMoves += move.bytes
      } else if (!listedGroups.has(group) && (isHeld || !isCurrent))
        open.set(key, isCurrent ? { ...move, bytesDone: 0 } : move)
    }
    this.#open = open
  }

  /** Lists every step of a shard that moves several times, so that the total does not grow with each step. */
  #listedMoves({ underWay, next }: ClusterView, copies: readonly CopyProgress[]): Map<string, OpenMove> {
    const listed = new Map<string, OpenMove>()
    const earlierSteps = new Map<number, readonly string[]>()
    for (const move of [...underWay, ...next]) {
      const { group, nodes } = move
      const key = keyOf(move)
      const earlier = earlierSteps.get(group)
      const coming = move.coming.filter((name) => earlier?.includes(name) !== true)
      const going = earlier === undefined ? move.going : earlier.filter((name) => !nodes.includes(name))
      earlierSteps.set(group, nodes)
      // A step back to the present hosts is listed only once it is the first, because a rollback of the earlier step would pass for it.
      if (earlier !== undefined && move.coming.length === 0 && nodes.some((name) => !earlier.includes(name)))
        continue
      const copy = underWay.includes(move)
        ? copies.find(({ shard, toNodes }) => shard === group && toNodes !== undefined)
        : undefined
      // A move keeps its first size, because writes change the shard's size.
      const bytes =
        this.#open.get(key)?.bytes || bytesToCopy([{ ...move, coming }], this.#sizes) || (copy?.bytes ?? 0)
      const fraction = copy === undefined ? 0 : Math.min(1, copy.copiedBytes / copy.bytes)
      listed.set(key, { group, nodes, going, bytes, bytesDone: Math.floor(bytes * fraction) })
    }
    return listed
  }

  /** Counts locally, because the cluster resets its `done` count once no slots are left to move. */
  #countSlots({ slots }: ClusterView): void {
    this.#slotsDone += this.#previous === null ? (slots?.done ?? 0) : slotsMoved(this.#previous.slots, slots)
    this.#slots = Math.max(this.#slots, this.#slotsDone + (slots?.left ?? 0))
  }
}

/** Lagging hosts may still list a new replica that was rolled back. They prove a move only if it has also removed a replica. */
function hasHappened({ nodes, going }: OpenMove, hosts: readonly string[], areCurrent: boolean): boolean {
  if (going.length === 0 && !areCurrent) return false
  return nodes.every((name) => hosts.includes(name)) && !going.some((name) => hosts.includes(name))
}

/**
 * A change of the plan lowers `left` although no slot moves, so then only the gains of the shards count. Otherwise `left` is more exact,
 * because a shard may gain and lose slots between two views.
 */
function slotsMoved(before: ClusterView['slots'], after: ClusterView['slots']): number {
  if (before === undefined || after === undefined) return 0
  const former = new Map(before.shards.map((shard) => [shard.shard, shard]))
  const isSamePlan = after.shards.every(
    ({ shard, slotsPlanned }) => former.get(shard)?.slotsPlanned === slotsPlanned,
  )
  if (isSamePlan) return Math.max(0, before.left - after.left)
  return sumOf(after.shards.map(({ shard, slots }) => Math.max(0, slots - (former.get(shard)?.slots ?? 0))))
}

/** An amount of bytes, moves or slots. */
interface Work {
  readonly done: number
  readonly left: number
}

/** Extrapolates the mean rate of each kind of work. One slot may hold most of the bytes, so the running copies set a lower bound. */
function secondsLeft(
  first: readonly Work[],
  now: readonly Work[],
  elapsedMs: number,
  copies: readonly CopyProgress[],
): number | null {
  if (now.every(({ left }) => left === 0)) return now.some(({ done }) => done > 0) ? 0 : null
  if (elapsedMs < ESTIMATE_AFTER_MS) return null
  const estimates = [
    ...now.map(({ done, left }, at) => (left * elapsedMs) / 1000 / (done - (first[at]?.done ?? 0))),
    ...copies.map(({ bytes, copiedBytes, bytesPerSecond }) => (bytes - copiedBytes) / (bytesPerSecond ?? 0)),
  ].filter((seconds) => seconds > 0 && Number.isFinite(seconds))
  return estimates.length === 0 ? null : Math.ceil(Math.max(...estimates))
}

/** Identifies a move by its shard and target nodes. */
const keyOf = ({ group, nodes }: MoveView): string => `${group} ${nodes.toSorted(byName).join()}`

/**
 * Names an unreachable node to which a running move copies, or returns null. Only `doctor` says what to do, as the node may be back at
 * once.
 */
export function explainStall({ nodes, underWay }: ClusterView): string | null {
  const absent = nodes.find(
    ({ name, state, drained }) =>
      state === 'silent' && !drained && underWay.some(({ coming }) => coming.includes(name)),
  )
  return absent === undefined ? null : `a copy waits for ${absent.name}, which is unreachable`
}

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0)
