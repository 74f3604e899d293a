// Decides when another cluster has taken the place of this client's own, as after a lost cluster was built again. The client never follows:
// versions and fencing tokens may have begun again there, or it may be somebody else's cluster (docs/guide/client.md, "When the cluster is replaced").
import type { Failure } from '../calls/outcome.ts'
import { REPLACED_MS_MIN } from '../limits.ts'
import type { Topology } from '../route/topology.ts'

export class ReplacementDetector {
  /** Null unless the cluster counts as replaced. */
  failure: Failure | null = null
  readonly #topology: Pick<Topology, 'seeds' | 'map'>
  /** Since when each round through all addresses has found only the other cluster, monotonic ms. */
  #since: number | null = null

  constructor(topology: Pick<Topology, 'seeds' | 'map'>) {
    this.#topology = topology
  }

  /** True while the last round found only another cluster, so that a further round has to confirm or correct it. */
  get isSuspected(): boolean {
    return this.#since !== null
  }

  /** Notes a round in which no node of the client's own cluster answered. Nodes of another cluster answered at the `foreign` addresses. */
  roundFailed(foreign: ReadonlySet<string>, now: number): void {
    const { seeds, map } = this.#topology
    // Another cluster may get the former address of a single node, and the user's list may still have it. In an outage that proves nothing.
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
