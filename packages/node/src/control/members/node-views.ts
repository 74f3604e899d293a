// This node's view of the health of each node. It always regards itself as active and eligible.
import type { DirId, LeaderEligibility } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { PeerHealth } from '../../replication/heartbeat/peer-health.ts'

export interface NodeViewsDeps extends Pick<NodeContext, 'self'> {
  readonly peerHealth: Pick<PeerHealth, 'isActive' | 'isEligible' | 'eligibilityOf'>
}

export class NodeViews {
  readonly #deps: NodeViewsDeps

  constructor(deps: NodeViewsDeps) {
    this.#deps = deps
  }

  /** Returns true if there was recent contact with the node. */
  readonly isActive = (node: DirId): boolean =>
    node === this.#deps.self || this.#deps.peerHealth.isActive(node)

  /** Returns true if the node responds and its disk is healthy, so that it could host another replica now. */
  readonly isEligible = (node: DirId): boolean =>
    node === this.#deps.self || this.#deps.peerHealth.isEligible(node)

  /** Returns the eligibility that the node last reported, or null if there was no recent contact. */
  eligibilityOf(node: DirId): LeaderEligibility | null {
    return node === this.#deps.self ? 'fit' : this.#deps.peerHealth.eligibilityOf(node)
  }
}
