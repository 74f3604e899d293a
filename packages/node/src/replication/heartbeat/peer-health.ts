// Keeps what the other members last said about themselves: their clocks and their disks.
import { type DirId, limits, type LeaderEligibility } from '@quorate/protocol'
import type { Clock } from '@quorate/runtime'
import { QuorumClock } from './quorum-clock.ts'
import { agreedTime, type QuorumTime, type ClockSample } from './log-clock.ts'

interface PeerReport {
  /** Monotonic ms at which the member last said anything; -Infinity before. */
  lastContactAt: number
  /** Its newest clock that was read lately; null before there was one. */
  clock: ClockSample | null
  eligibility: LeaderEligibility
  /** True if its next heartbeat may take `idleHeartbeatMs`. */
  isIdle: boolean
}

/** Listens only to members, which `setMembers` names. */
export class PeerHealth {
  readonly #self: DirId
  readonly #clock: Clock
  readonly #members = new Map<DirId, PeerReport>()
  /** By the nodes whose clocks they read. A node may lead a thousand groups, which are on the same few nodes. */
  readonly #agreed = new Map<string, QuorumClock>()

  constructor(self: DirId, clock: Clock) {
    this.#self = self
    this.#clock = clock
  }

  /** Sets the other members of the cluster. */
  setMembers(members: ReadonlySet<DirId>): void {
    // The groups ask again with the map that brought these members.
    this.#agreed.clear()
    for (const dirId of this.#members.keys()) if (!members.has(dirId)) this.#members.delete(dirId)
    for (const dirId of members)
      if (!this.#members.has(dirId))
        this.#members.set(dirId, { lastContactAt: -Infinity, clock: null, eligibility: 'fit', isIdle: false })
  }

  /**
   * Called with each heartbeat and answer. The peer has read its clock after `readAfter`, monotonic ms of this node; -Infinity if nobody knows. What a
   * network has held back tells how it once was: two clocks that were wrong one after the other would seem to agree.
   */
  recordClock(peer: DirId, wallMs: number, readAfter: number): void {
    const member = this.#members.get(peer)
    if (member === undefined) return
    const lastContactAt = this.#clock.monotonicMs()
    member.lastContactAt = lastContactAt
    if (lastContactAt - readAfter <= limits.electionTimeoutMsMax)
      member.clock = { wallMs, receivedAt: lastContactAt }
  }

  recordIdle(peer: DirId, isIdle: boolean): void {
    const member = this.#members.get(peer)
    if (member !== undefined) member.isIdle = isIdle
  }

  recordEligibility(peer: DirId, eligibility: LeaderEligibility): void {
    const member = this.#members.get(peer)
    if (member !== undefined) member.eligibility = eligibility
  }

  /** Returns when the peer was last heard, monotonic ms; null if it never was. */
  lastContactAt(peer: DirId): number | null {
    const lastContactAt = this.#members.get(peer)?.lastContactAt ?? -Infinity
    return lastContactAt === -Infinity ? null : lastContactAt
  }

  /** Returns the clock that `agreedTime` of these nodes makes, the same one for all who ask. */
  clockOf(nodes: readonly (DirId | null)[]): QuorumClock {
    const name = nodes.join()
    let clock = this.#agreed.get(name)
    if (clock === undefined) {
      clock = new QuorumClock(() => this.agreedTime(nodes))
      this.#agreed.set(name, clock)
    }
    return clock
  }

  /**
   * Returns what a majority of these nodes agrees on by their wall clocks, of which this one may be one. Null in `nodes` stands for a node that
   * the map does not name.
   */
  agreedTime(nodes: readonly (DirId | null)[]): QuorumTime | null {
    const now = this.#clock.monotonicMs()
    const own: ClockSample = { wallMs: this.#clock.wallMs(), receivedAt: now }
    const samples = nodes.map((node) =>
      node === this.#self ? own : node === null ? null : (this.#members.get(node)?.clock ?? null),
    )
    return agreedTime(samples, now)
  }

  /**
   * Returns by how much this node's wall clock is ahead of all that a majority of the members can agree on, ms; negative if it is behind. Null if no
   * majority was heard lately. Of two clocks that differ nobody knows which one is wrong.
   */
  clockAheadMs(): number | null {
    const agreed = this.agreedTime([this.#self, ...this.#members.keys()])
    if (agreed === null) return null
    const { reached, atMost } = agreed
    const own = this.#clock.wallMs()
    const [low, high] = [Math.min(reached, atMost), Math.max(reached, atMost)]
    return Math.round(own > high ? own - high : Math.min(0, own - low))
  }

  /** True if the peer was heard within the longest election timeout. */
  isActive(peer: DirId): boolean {
    const lastContactAt = this.lastContactAt(peer)
    return lastContactAt !== null && this.#clock.monotonicMs() - lastContactAt < limits.electionTimeoutMsMax
  }

  /** True if the peer was heard within the shortest election timeout and last said that its disk is neither full nor stuck. */
  isEligible(peer: DirId): boolean {
    const member = this.#members.get(peer)
    if (member?.eligibility !== 'fit') return false
    const intervalMs = member.isIdle ? limits.idleHeartbeatMs : limits.heartbeatMs
    return (
      this.#clock.monotonicMs() - member.lastContactAt <
      limits.electionTimeoutMsMin - limits.heartbeatMs + intervalMs
    )
  }

  /** Returns what the peer last said of its disk; null if it was not heard lately. */
  eligibilityOf(peer: DirId): LeaderEligibility | null {
    return this.isActive(peer) ? (this.#members.get(peer)?.eligibility ?? null) : null
  }

  /** True if any peer last said that its disk is full. */
  get anyDiskIsFull(): boolean {
    for (const { eligibility } of this.#members.values()) if (eligibility === 'full') return true
    return false
  }
}
