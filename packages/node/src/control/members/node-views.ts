// This node's view of the health and version of each node. It always regards itself as active, eligible and at the newest feature level.
import type { MetaState } from '@quorate/cluster'
import { type DirId, LEVEL, LEVEL_MIN, type LeaderEligibility, type OperationAnswer } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { PeerHealth } from '../../replication/heartbeat/peer-health.ts'
import type { PeerTransport } from '../../replication/links/peer-transport.ts'

export interface NodeViewsDeps extends Pick<NodeContext, 'self'> {
  readonly peerHealth: Pick<PeerHealth, 'isActive' | 'isEligible' | 'eligibilityOf'>
  readonly pairs: Pick<PeerTransport, 'levelOf'>
}

export class NodeViews {
  readonly #deps: NodeViewsDeps

  constructor(deps: NodeViewsDeps) {
    this.#deps = deps
  }

  /** Returns true if there was recent contact with the node. */
  readonly isActive = (node: DirId): boolean =>
    node === this.#deps.self || this.#deps.peerHealth.isActive(node)

  /** Returns true if the node responds and its disk is healthy, so that it could lead or host another replica now. */
  readonly isEligible = (node: DirId): boolean =>
    node === this.#deps.self || this.#deps.peerHealth.isEligible(node)

  /** Returns the eligibility that the node last reported, or null if there was no recent contact. */
  eligibilityOf(node: DirId): LeaderEligibility | null {
    return node === this.#deps.self ? 'fit' : this.#deps.peerHealth.eligibilityOf(node)
  }

  /** Returns true if the node has announced this feature level or a higher one. */
  supportsLevel(node: DirId, level: number): boolean {
    return (this.#levelOf(node) ?? 0) >= level
  }

  /**
   * Returns a refusal if the plan cannot be raised to `level` because an active node does not support it. An older node that is down does
   * not block the change, and is rejected when it returns.
   */
  levelBlocker({ map, plan }: MetaState, level: number): Extract<OperationAnswer, { ok: false }> | null {
    if (level <= Math.max(LEVEL_MIN, plan.plan.level)) return null
    const active = map.nodes.filter(({ dirId }) => this.isActive(dirId))
    const names = (lacks: (known: number | null) => boolean): string =>
      active
        .filter(({ dirId }) => lacks(this.#levelOf(dirId)))
        .map(({ name }) => name)
        .join(', ')
    const older = names((known) => known !== null && known < level)
    if (older !== '') {
      const message = `${older} must be upgraded first: older versions do not support this feature`
      return { ok: false, code: 'MIXED_VERSIONS', message }
    }
    // An active node with an unknown level has just lost its connection, and will soon either reconnect or become inactive. The operation
    // is retried until then.
    const unknown = names((known) => known === null)
    if (unknown === '') return null
    return { ok: false, code: 'NO_LEADER', message: `the version of ${unknown} is not known yet` }
  }

  /** Returns null if the node has not completed the handshake. */
  #levelOf(node: DirId): number | null {
    return node === this.#deps.self ? LEVEL : this.#deps.pairs.levelOf(node)
  }
}
