// Notices that most nodes keep stalling, and extends this node's timeouts meanwhile (docs/internals/time.md, "Starved nodes").
//
// The event `starvation_ended` follows within 15 s of the last stall.
//
// A peer's delay is read from the clock in its heartbeats. For 300 ms after each of its own stalls, any node also has a grace as long as
// that stall, up to 5 s.
import { type DirId, limits } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { PeerHealth } from '../../replication/heartbeat/peer-health.ts'
import type { NodeStatus } from '../../status.ts'
import { RECENT_MS } from '../../base/recent-events.ts'

/** A tick or a heartbeat that is this late shows a stall. Stalls thus count before they are long enough to cause an election. */
const STALL_MS_MIN = limits.electionTimeoutMsMin / 2
/** A node is starved if it has stalled this often within `WINDOW_MS`. One pause, restart or partition says nothing about the next. */
const STALLS_MIN = 3
const WINDOW_MS = 15_000
/** The grace is this multiple of the longest stall, because an answer can wait for both nodes, and the next stall may be longer. */
const GRACE_FACTOR = 3
/** The longest grace. A peer that is silent for longer counts as down. */
const GRACE_MS_MAX = 5_000

export interface StarvationDetectorDeps extends Pick<NodeContext, 'event'> {
  readonly peerHealth: Pick<PeerHealth, 'members' | 'takeStallMs' | 'lastContactAt'>
}

export class StarvationDetector {
  readonly #deps: StarvationDetectorDeps
  readonly #own = new RecentStalls()
  readonly #peers = new Map<DirId, RecentStalls>()
  #tickedAt = Infinity
  #isStarved = false
  #graceMs = 0
  /** The last period in which this node or a majority was starved, with the longest stalls. */
  #period: { readonly from: number; to: number; stallMs: number; ownStallMs: number } | null = null

  constructor(deps: StarvationDetectorDeps) {
    this.#deps = deps
  }

  /**
   * How much longer than usual this node waits before it gives up on a leader, a quorum, a link or its disk. It only ever delays such a
   * decision: no lease and no promise of a voter may depend on it (docs/correctness.md, rule 7).
   */
  get graceMs(): number {
    return this.#graceMs
  }

  statusAt(now: number): Pick<NodeStatus, 'starvation'> {
    const period = this.#period
    if (period === null || now - period.to > RECENT_MS) return {}
    const { from, to, stallMs, ownStallMs } = period
    return {
      starvation: {
        stallMs: Math.round(stallMs),
        ownStallMs: Math.round(ownStallMs),
        forMs: Math.round(to - from),
        lastMsAgo: Math.round(now - to),
      },
    }
  }

  /** Called on each tick, before any timeout is evaluated. `now` is monotonic time in ms. */
  tick(now: number): void {
    this.#own.record(now - this.#tickedAt - limits.heartbeatMs, now)
    this.#tickedAt = now
    const stallMs = this.#majorityStallMs(now)
    // The peers may have stalled together with this node, as on one host, so they get some time to be heard after each of its stalls.
    const ownStallMs = this.#own.totalSince(now - limits.electionTimeoutMsMin)
    this.#graceMs = Math.min(GRACE_MS_MAX, Math.max(GRACE_FACTOR * stallMs, ownStallMs))
    this.#extendPeriod(stallMs, this.#own.longestIfStarved(now), now)
    if (this.#isStarved === stallMs > 0) return
    this.#isStarved = stallMs > 0
    this.#deps.event(
      this.#isStarved
        ? { code: 'starvation_began', stallMs: Math.round(stallMs) }
        : { code: 'starvation_ended' },
    )
  }

  /** A period begins `WINDOW_MS` before it is noticed, because its first stalls may be that old. */
  #extendPeriod(majorityStallMs: number, ownStallMs: number, now: number): void {
    const stallMs = Math.max(majorityStallMs, ownStallMs)
    if (stallMs === 0) return
    const from = now - WINDOW_MS
    if (this.#period === null || this.#period.to < from) this.#period = { from, to: now, stallMs, ownStallMs }
    this.#period.to = now
    this.#period.stallMs = Math.max(this.#period.stallMs, stallMs)
    this.#period.ownStallMs = Math.max(this.#period.ownStallMs, ownStallMs)
  }

  /**
   * Returns the longest recent stall within the promptest majority of the nodes. It is 0 if a majority is not starved, because these nodes
   * should replace a slow leader, and also if a majority is down.
   */
  #majorityStallMs(now: number): number {
    const { peerHealth } = this.#deps
    const { members } = peerHealth
    for (const peer of this.#peers.keys()) if (!members.has(peer)) this.#peers.delete(peer)
    const stallsMs = [this.#own.longestIfStarved(now)]
    for (const peer of members.keys()) {
      const stalls = this.#stallsOf(peer)
      stalls.record(peerHealth.takeStallMs(peer), now)
      const isUp = now - (peerHealth.lastContactAt(peer) ?? -Infinity) <= GRACE_MS_MAX
      if (isUp) stallsMs.push(stalls.longestIfStarved(now))
    }
    const majority = Math.floor((members.size + 1) / 2) + 1
    return stallsMs.toSorted((one, other) => one - other)[majority - 1] ?? 0
  }

  #stallsOf(peer: DirId): RecentStalls {
    const known = this.#peers.get(peer)
    if (known !== undefined) return known
    const stalls = new RecentStalls()
    this.#peers.set(peer, stalls)
    return stalls
  }
}

/** The stalls of one node that ended within the last `WINDOW_MS`. */
class RecentStalls {
  /** Oldest first. Each tick adds at most one. */
  readonly #stalls: { readonly ms: number; readonly endedAt: number }[] = []

  record(ms: number, endedAt: number): void {
    if (ms >= STALL_MS_MIN) this.#stalls.push({ ms, endedAt })
  }

  totalSince(time: number): number {
    return this.#stalls.reduce((sum, { ms, endedAt }) => (endedAt > time ? sum + ms : sum), 0)
  }

  /** Returns the longest stall in ms, or 0 if the node has stalled too rarely to be starved. */
  longestIfStarved(now: number): number {
    while ((this.#stalls[0]?.endedAt ?? now) <= now - WINDOW_MS) this.#stalls.shift()
    return this.#stalls.length < STALLS_MIN ? 0 : Math.max(...this.#stalls.map(({ ms }) => ms))
  }
}
