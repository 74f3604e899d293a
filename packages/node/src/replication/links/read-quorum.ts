// Limits a read round to the peers that its quorums need, and falls back to all peers if the answers are slow.
import { type DirId, limits } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { NodeContext } from '../../base/context.ts'
import { minimalQuorum, type VoterConfig } from '../heartbeat/minimal-quorum.ts'
import type { HeartbeatSender } from '../heartbeat/heartbeat-sender.ts'
import type { ReadRounds } from '../heartbeat/read-rounds.ts'
import type { Peer } from './peer.ts'

/** A read round falls back to all peers after twice the last round-trip time plus this margin. */
const HEDGE_MARGIN_MS = 2

export interface ReadQuorumDeps extends Pick<NodeContext, 'self' | 'now' | 'timers'> {
  readonly rounds: Pick<ReadRounds, 'awaited'>
  readonly quiet: {
    readonly heartbeats: Pick<HeartbeatSender, 'lags' | 'latencyOf'>
    /** The voter configurations of the groups that this node leads. Stays the same array until they change. */
    readonly voterConfigs: readonly VoterConfig[]
  }
}

/**
 * Contacting only a quorum makes reads cheaper. An extra peer adds two process wake-ups per read, and about 25% to the read's time when
 * nodes share CPUs. It only helps if the chosen peers are slow.
 */
export class ReadQuorum {
  readonly #deps: ReadQuorumDeps
  readonly #peers: ReadonlyMap<DirId, Peer>
  readonly #sendToAll: () => void
  #chosen: ReadonlySet<DirId> = new Set()
  #voterConfigs: readonly VoterConfig[] | null = null
  #hedgeDelayMs = 0
  /** True if the newest round contacts only some of the peers. */
  #isPartial = false
  #startedAt = 0
  #timer: Timer | null = null

  constructor(deps: ReadQuorumDeps, peers: ReadonlyMap<DirId, Peer>, sendToAll: () => void) {
    this.#deps = deps
    this.#peers = peers
    this.#sendToAll = sendToAll
  }

  get isPartial(): boolean {
    return this.#isPartial
  }

  /** True if the newest round contacts the peer. */
  includes(peer: DirId): boolean {
    return !this.#isPartial || this.#chosen.has(peer)
  }

  /** Starts a round that contacts all peers. The next read round chooses its peers again, using the latencies from these answers. */
  beginFull(): void {
    this.#isPartial = false
    this.#voterConfigs = null
  }

  /** Starts a read round that contacts only the peers needed for a quorum. */
  begin(): void {
    const { quiet, now } = this.#deps
    if (
      this.#voterConfigs !== quiet.voterConfigs ||
      ![...this.#chosen].every((peer) => this.#isAvailable(peer))
    )
      this.#choose()
    this.#startedAt = now()
    if (this.#isPartial) this.#scheduleHedge(this.#hedgeDelayMs)
  }

  close(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  #isAvailable(peer: DirId): boolean {
    return this.#peers.get(peer)?.link.ready === true && !this.#deps.quiet.heartbeats.lags(peer)
  }

  #choose(): void {
    const { quiet, self } = this.#deps
    const peers = [...this.#peers.keys()].filter((peer) => this.#isAvailable(peer))
    const delays = new Map(peers.map((peer) => [peer, quiet.heartbeats.latencyOf(peer)]))
    const ranked = [...delays.keys()].toSorted(
      (one, other) => (delays.get(one) ?? 0) - (delays.get(other) ?? 0),
    )
    this.#voterConfigs = quiet.voterConfigs
    this.#chosen = minimalQuorum(ranked, this.#voterConfigs, self)
    this.#isPartial = this.#chosen.size < ranked.length
    const slowest = Math.max(0, ...[...this.#chosen].map((peer) => delays.get(peer) ?? 0))
    // Cap the delay at the heartbeat interval, because the next regular heartbeat contacts all peers anyway.
    this.#hedgeDelayMs = Math.min(HEDGE_MARGIN_MS + 2 * slowest, limits.heartbeatMs)
    this.close()
  }

  #scheduleHedge(ms: number): void {
    this.#timer ??= this.#deps.timers.after(ms, () => {
      this.#timer = null
      if (!this.#isPartial || this.#deps.rounds.awaited === null) return
      const left = this.#startedAt + this.#hedgeDelayMs - this.#deps.now()
      if (left > 0) this.#scheduleHedge(left)
      else this.#sendToAll()
    })
  }
}
