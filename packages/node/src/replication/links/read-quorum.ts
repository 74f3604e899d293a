// Sends a read round to a minimal quorum of peers, and hedges to all peers if the answer is late.
import { type DirId, limits } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { NodeContext } from '../../base/context.ts'
import { minimalQuorum, type VoterConfig } from '../heartbeat/minimal-quorum.ts'
import type { HeartbeatSender } from '../heartbeat/heartbeat-sender.ts'
import type { ReadRounds } from '../heartbeat/read-rounds.ts'
import type { Peer } from './peer.ts'

/** A round is hedged after twice the last round trip plus this margin, in ms. */
const HEDGE_MARGIN_MS = 2

export interface ReadQuorumDeps extends Pick<NodeContext, 'self' | 'now' | 'timers'> {
  readonly rounds: Pick<ReadRounds, 'awaited'>
  readonly quiet: {
    readonly heartbeats: Pick<HeartbeatSender, 'lags' | 'latencyOf'>
    /** The quorums of the groups led here: the same list as long as they are the same. */
    readonly voterConfigs: readonly VoterConfig[]
  }
}

/** Where nodes share CPUs, each extra peer costs a read two wake-ups and a quarter more time. It helps only if the other peers are slow. */
export class ReadQuorum {
  readonly #deps: ReadQuorumDeps
  readonly #peers: ReadonlyMap<DirId, Peer>
  readonly #sendToAll: () => void
  #chosen: ReadonlySet<DirId> = new Set()
  #voterConfigs: readonly VoterConfig[] | null = null
  #hedgeDelayMs = 0
  /** True if the latest round was not sent to all peers. */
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

  /** True if the latest round includes the peer. */
  includes(peer: DirId): boolean {
    return !this.#isPartial || this.#chosen.has(peer)
  }

  /** Starts a round with all peers. The next read round chooses its quorum again, from the latencies that this round measures. */
  beginFull(): void {
    this.#isPartial = false
    this.#voterConfigs = null
  }

  /** Begins a round for reads. */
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
    // The next regular heartbeat goes to all peers anyway.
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
