// Lets the log entries of a node's groups share their frames and syncs (docs/internals/node.md, "Group commit").
//
// Each group paces its own entries, so at a busy leader of many groups one of them is due in almost every turn. Each such turn costs a
// frame to every follower and a sync on every node, however small the entries are. A due entry is therefore delayed by a turn while more
// writes keep arriving. The thread never sleeps for this, so a group that cannot commit holds up no other.
//
// Without this, several shards cause about 50 % more syncs than one. If all shards proposed in lockstep instead, each would wait for the
// slowest. A limit on the shards in flight would give larger entries but more syncs. Waiting for more writes while nothing is in flight
// would leave the leader idle afterwards.
import assert from 'node:assert/strict'
import type { Turn } from '../../base/turn.ts'

/** A steady stream of writes delays an entry by at most this many turns. */
export const DELAYED_TURNS_MAX = 4
/** No further turn is added after this long, because long turns already collect many writes. */
export const COMMIT_DELAY_MS_MAX = 5

export interface GroupCommitDeps {
  readonly turn: Pick<Turn, 'number'>
  /** Monotonic time in ms. */
  readonly now: () => number
}

/** Safety never depends on group commit: it can only make an entry later. */
export class GroupCommit {
  readonly #deps: GroupCommitDeps
  /** The number of groups that this node leads and that have uncommitted entries. Invariant: never negative. */
  #groupsInFlight = 0
  /** True if a client's write was queued since the last decision. */
  #hasNewWrites = false
  /** All groups get the same decision in one turn, so that their entries leave together. */
  #decidedInTurn = -1
  /** The number of consecutive turns up to `#decidedInTurn` in which entries were delayed. Invariant: at most `DELAYED_TURNS_MAX`. */
  #delayedTurns = 0
  #delayedSince = 0
  #lastEntryAt = Number.NEGATIVE_INFINITY
  /** Each function is called once, before the next entry of any group is made. It may queue a section that then shares that entry's sync. */
  readonly beforeNextEntry: Set<() => void> = new Set()

  constructor(deps: GroupCommitDeps) {
    this.#deps = deps
  }

  writeQueued(): void {
    this.#hasNewWrites = true
  }

  get msSinceLastEntry(): number {
    return this.#deps.now() - this.#lastEntryAt
  }

  /** Called before a leader takes the sections of an entry from its queue. */
  entryDue(): void {
    this.#lastEntryAt = this.#deps.now()
    if (this.beforeNextEntry.size === 0) return
    const waiting = [...this.beforeNextEntry]
    this.beforeNextEntry.clear()
    for (const enqueue of waiting) enqueue()
  }

  /** Called when a group begins or ceases to have entries in flight. */
  inFlightChanged(isInFlight: boolean): void {
    this.#groupsInFlight += isInFlight ? 1 : -1
    assert(this.#groupsInFlight >= 0, 'only a group with entries in flight ceases to have them')
  }

  /** Returns true if a group's due entry should wait. The group must then ask again in the next turn. */
  delays(hasOwnInFlight: boolean): boolean {
    const { number } = this.#deps.turn
    if (number !== this.#decidedInTurn) {
      this.#decidedInTurn = number
      // Without another group's entry in flight, a delay would leave the followers and the disks idle.
      const othersInFlight = this.#groupsInFlight - (hasOwnInFlight ? 1 : 0)
      const delays = othersInFlight > 0 && this.#hasNewWrites && this.#isWithinLimits()
      if (delays && this.#delayedTurns === 0) this.#delayedSince = this.#deps.now()
      this.#delayedTurns = delays ? this.#delayedTurns + 1 : 0
      this.#hasNewWrites = false
    }
    return this.#delayedTurns > 0
  }

  #isWithinLimits(): boolean {
    if (this.#delayedTurns === 0) return true
    return (
      this.#delayedTurns < DELAYED_TURNS_MAX && this.#deps.now() - this.#delayedSince < COMMIT_DELAY_MS_MAX
    )
  }
}
