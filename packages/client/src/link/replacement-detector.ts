// Detects that another cluster has replaced this client's cluster, for example after a lost cluster was rebuilt. The client never switches
// over, because versions and fencing tokens may have restarted there, or the cluster may be unrelated (docs/guide/client.md, "When the
// cluster is replaced").
//
// The cluster counts as replaced while none of its nodes answers, and another cluster has taken over a majority of the addresses that the
// application gave, or of the nodes' addresses.
import type { Failure } from '../calls/outcome.ts'
import { REPLACED_MS_MIN } from '../limits.ts'
import type { Topology } from '../route/topology.ts'

export class ReplacementDetector {
  /** Null unless the cluster is considered replaced. */
  failure: Failure | null = null
  readonly #topology: Pick<Topology, 'seeds' | 'map'>
  /** Since when only a different cluster has responded at the known addresses, in monotonic ms. */
  #since: number | null = null

  constructor(topology: Pick<Topology, 'seeds' | 'map'>) {
    this.#topology = topology
  }

  /** True if the last round found only another cluster, so that a further round is needed to confirm or clear the suspicion. */
  get isSuspected(): boolean {
    return this.#since !== null
  }

  /**
   * Records a round in which no node of the client's own cluster responded. `foreign` has the addresses at which another cluster responded.
   */
  roundFailed(foreign: ReadonlySet<string>, now: number): void {
    const { seeds, map } = this.#topology
    // Require a different cluster at a majority of the addresses. A single outdated seed address may have been reused by another cluster,
    // and that must not make an outage appear to be a replacement.
    const foreignSeeds = seeds.filter((seed) => foreign.has(seed))
    const isConclusive = 2 * foreignSeeds.length > seeds.length || 2 * foreign.size > (map?.nodes.length ?? 0)
    if (!isConclusive) return this.reset()
    this.#since ??= now
    if (now - this.#since < REPLACED_MS_MIN) return
    const message = `another cluster answers at ${[...foreign].toSorted().join(', ')}, and no node of this client's cluster does`
    this.failure = { code: 'WRONG_CLUSTER', message }
  }

  reset(): void {
    this.#since = null
    this.failure = null
  }
}
