// Tracks the clock and disk state that each other member last reported.
import { type DirId, limits, type LeaderEligibility } from '@quorate/protocol'
import type { Clock } from '@quorate/runtime'
import { QuorumClock } from './quorum-clock.ts'
import { agreedTime, type QuorumTime, type ClockSample } from './log-clock.ts'

interface PeerReport {
  /** Monotonic time in ms of the last contact with the member, or -Infinity if there was none. */
  lastContactAt: number
  /** The member's newest clock sample that was fresh on arrival, or null if there is none yet. */
  clock: ClockSample | null
  eligibility: LeaderEligibility
  hasExpiredCertificate: boolean
  /** True if the member is idle, so that its next heartbeat may take up to `idleHeartbeatMs`. */
  isIdle: boolean
  /** The member's wall clock in its newest heartbeat or answer, or Infinity if there was none. */
  wallMs: number
  /** The longest delay of a heartbeat since `takeStallMs`. It is on the member's own clock, so a stall of this node cannot hide it. */
  stallMs: number
  /** The shortest round trip of a heartbeat or probe since `resetRoundTrips`, or Infinity if there was none. */
  roundTripMs: number
}

/** Tracks only the nodes passed to `setMembers`, and ignores reports from all others. */
export class PeerHealth {
  readonly #self: DirId
  readonly #clock: Clock
  readonly #members = new Map<DirId, PeerReport>()
  /** Quorum clocks, cached by node list, because a node may lead a thousand groups that are all on the same few nodes. */
  readonly #agreed = new Map<string, QuorumClock>()

  constructor(self: DirId, clock: Clock) {
    this.#self = self
    this.#clock = clock
  }

  /** The other members of the cluster. */
  get members(): ReadonlyMap<DirId, unknown> {
    return this.#members
  }

  /** Sets the other members of the cluster. */
  setMembers(members: ReadonlySet<DirId>): void {
    // The cache can be dropped, because groups fetch their quorum clock again after every map change.
    this.#agreed.clear()
    for (const dirId of this.#members.keys()) if (!members.has(dirId)) this.#members.delete(dirId)
    for (const dirId of members)
      if (!this.#members.has(dirId))
        this.#members.set(dirId, {
          lastContactAt: -Infinity,
          clock: null,
          eligibility: 'fit',
          hasExpiredCertificate: false,
          isIdle: false,
          wallMs: Infinity,
          stallMs: 0,
          roundTripMs: Infinity,
        })
  }

  /**
   * Records the peer's wall clock from a heartbeat or answer. `readAfter` is the earliest local monotonic time in ms at which the peer can
   * have read its clock, or -Infinity if unknown.
   *
   * Delayed samples are discarded. Otherwise two clocks that were wrong at different times could appear to agree.
   */
  recordClock(peer: DirId, wallMs: number, readAfter: number): void {
    const member = this.#members.get(peer)
    if (member === undefined) return
    const lastContactAt = this.#clock.monotonicMs()
    member.lastContactAt = lastContactAt
    const intervalMs = member.isIdle ? limits.idleHeartbeatMs : limits.heartbeatMs
    member.stallMs = Math.max(member.stallMs, wallMs - member.wallMs - intervalMs)
    member.wallMs = wallMs
    member.roundTripMs = Math.min(member.roundTripMs, lastContactAt - readAfter)
    if (lastContactAt - readAfter <= limits.electionTimeoutMsMax)
      member.clock = { wallMs, receivedAt: lastContactAt }
  }

  /** Records an answered probe. Idle nodes delay their answers to heartbeats, so only probes show the round trip between them. */
  recordProbe(peer: DirId, sentAt: number): void {
    const member = this.#members.get(peer)
    if (member !== undefined)
      member.roundTripMs = Math.min(member.roundTripMs, this.#clock.monotonicMs() - sentAt)
  }

  /** Returns the shortest round trip to the peer in ms since `resetRoundTrips`, or Infinity if there was none. */
  roundTripMs(peer: DirId): number {
    return this.#members.get(peer)?.roundTripMs ?? Infinity
  }

  resetRoundTrips(): void {
    for (const member of this.#members.values()) member.roundTripMs = Infinity
  }

  recordIdle(peer: DirId, isIdle: boolean): void {
    const member = this.#members.get(peer)
    if (member !== undefined) member.isIdle = isIdle
  }

  recordEligibility(peer: DirId, eligibility: LeaderEligibility, hasExpiredCertificate = false): void {
    const member = this.#members.get(peer)
    if (member === undefined) return
    member.eligibility = eligibility
    member.hasExpiredCertificate = hasExpiredCertificate
  }

  /** Returns the monotonic time in ms of the last contact with the peer, or null if there was none. */
  lastContactAt(peer: DirId): number | null {
    const lastContactAt = this.#members.get(peer)?.lastContactAt ?? -Infinity
    return lastContactAt === -Infinity ? null : lastContactAt
  }

  /** Returns the longest time in ms by which the peer has sent a heartbeat late, among those that arrived since the last call. */
  takeStallMs(peer: DirId): number {
    const member = this.#members.get(peer)
    if (member === undefined) return 0
    const { stallMs } = member
    member.stallMs = 0
    return stallMs
  }

  /** Returns a clock based on the `agreedTime` of these nodes. Callers that pass the same nodes get the same instance. */
  clockOf(nodes: readonly (DirId | null)[]): QuorumClock {
    const name = nodes.join()
    let clock = this.#agreed.get(name)
    if (clock === undefined) {
      clock = new QuorumClock(
        () => this.agreedTime(nodes),
        () => this.#clock.wallMs(),
      )
      this.#agreed.set(name, clock)
    }
    return clock
  }

  /**
   * Returns the wall clock time on which a majority of `nodes` agree. The list may include this node, and has null for a node that is
   * missing from the map.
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
   * Returns how many ms this node's wall clock is ahead of the majority's time (negative if behind), or null if no majority has reported
   * recently. The majority's time is a range, because when two clocks differ, either could be wrong.
   */
  clockAheadMs(): number | null {
    const agreed = this.agreedTime([this.#self, ...this.#members.keys()])
    if (agreed === null) return null
    const { reached, atMost } = agreed
    const own = this.#clock.wallMs()
    const [low, high] = [Math.min(reached, atMost), Math.max(reached, atMost)]
    return Math.round(own > high ? own - high : Math.min(0, own - low))
  }

  /** True if there was contact with the peer within the maximum election timeout. */
  isActive(peer: DirId): boolean {
    const lastContactAt = this.lastContactAt(peer)
    return lastContactAt !== null && this.#clock.monotonicMs() - lastContactAt < limits.electionTimeoutMsMax
  }

  /**
   * True if there was contact with the peer within the minimum election timeout, and it last reported that its disk is neither full nor
   * stuck.
   */
  isEligible(peer: DirId): boolean {
    return this.freshEligibilityOf(peer) === 'fit'
  }

  /** Like `eligibilityOf`, but returns null as soon as the peer has been silent for the minimum election timeout. */
  freshEligibilityOf(peer: DirId): LeaderEligibility | null {
    const member = this.#members.get(peer)
    if (member === undefined) return null
    const intervalMs = member.isIdle ? limits.idleHeartbeatMs : limits.heartbeatMs
    const silentMs = this.#clock.monotonicMs() - member.lastContactAt
    return silentMs < limits.electionTimeoutMsMin - limits.heartbeatMs + intervalMs
      ? member.eligibility
      : null
  }

  hasExpiredCertificate(peer: DirId): boolean {
    return this.#members.get(peer)?.hasExpiredCertificate ?? false
  }

  /** Returns the disk state that the peer last reported, or null if there was no recent contact. */
  eligibilityOf(peer: DirId): LeaderEligibility | null {
    return this.isActive(peer) ? (this.#members.get(peer)?.eligibility ?? null) : null
  }

  /** True if any peer's latest report shows a full disk. */
  get anyDiskIsFull(): boolean {
    for (const { eligibility } of this.#members.values()) if (eligibility === 'full') return true
    return false
  }
}
