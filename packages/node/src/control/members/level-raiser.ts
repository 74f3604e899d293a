// Raises the cluster to `LEVEL_MIN`, and decides whether any raise is safe (docs/internals/shards.md, "Mixed versions").
//
// A node that finds its cluster below that level asks for the raise, and serves no client until the raise has committed. A higher level ends
// the way back to the previous release, so it waits for the operator or the `UpgradeFinalizer`.
//
// If `recover` brings back an older plan, the meta group's leader restores the level that the cluster has had, because the shards may hold
// its data.
//
// A member that was refused as too old blocks the raise, and every other change of the plan, until it returns upgraded or is removed. A
// member that stays away does not, and is refused if it returns too old.
import {
  type DirId,
  limits,
  type MapNode,
  type Operation,
  type OperationAnswer,
  type ShardMap,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { PeerAcceptor } from '../../replication/links/peer-acceptor.ts'
import type { ClusterLevel } from './cluster-level.ts'
import type { NodeViews } from './node-views.ts'
import type { PlanHolder } from './plan-holder.ts'

export interface LevelRaiserDeps extends Pick<NodeContext, 'self' | 'event'> {
  readonly map: { readonly map: ShardMap | null }
  readonly plan: Pick<PlanHolder, 'record'>
  readonly level: Pick<ClusterLevel, 'min' | 'needed' | 'supported'>
  readonly meta: { readonly leaderState: object | null }
  readonly nodes: Pick<NodeViews, 'isActive'>
  readonly pairs: { readonly acceptor: Pick<PeerAcceptor, 'levelOf'>; reaches(peer: DirId): boolean }
  readonly router: { operate(operation: Operation): Promise<OperationAnswer> }
}

/** After its start, a node gives every member 3 s to connect. A node that alone is a quorum could otherwise lock out running members. */
const START_TICKS = 3_000 / limits.heartbeatMs
const RETRY_TICKS = 250 / limits.heartbeatMs

export class LevelRaiser {
  readonly #deps: LevelRaiserDeps
  #ticks = 0
  /** The tick of the next attempt, or Infinity while an attempt is in flight. */
  #dueAt = 0

  constructor(deps: LevelRaiserDeps) {
    this.#deps = deps
  }

  /** Every node asks, because the meta group's leader may run the previous release, which does not demand this level. */
  tick(): void {
    this.#ticks += 1
    if (this.#ticks < this.#dueAt) return
    const { meta, level } = this.#deps
    // Any node but the leader may know more than its plan only because the newest plan has not reached it.
    const wanted = meta.leaderState === null ? level.min : level.needed
    if (this.#isDue(wanted)) void this.#raise(wanted)
  }

  /** Returns the names of the members that are known to lack the level. They are connected, or this node has refused them. */
  membersBelow(level: number, map: ShardMap): string[] {
    return namesOf(map.nodes.filter(({ dirId }) => (this.#levelOf(dirId) ?? level) < level))
  }

  /** Returns a refusal if the plan cannot be raised to `level` now. A member that has stayed away does not block the raise. */
  blocker(level: number, map: ShardMap): Extract<OperationAnswer, { ok: false }> | null {
    const older = this.membersBelow(level, map)
    if (older.length > 0) {
      const message = `${older.join(', ')} must be upgraded first: older versions do not support this feature`
      return { ok: false, code: 'MIXED_VERSIONS', message }
    }
    // Only a member's own link to this node shows its level. The router retries `NO_LEADER` until the member connects or counts as down.
    const { nodes, pairs } = this.#deps
    const mayRun = (node: DirId): boolean =>
      this.#ticks < START_TICKS || nodes.isActive(node) || pairs.reaches(node)
    const unknown = map.nodes.filter(({ dirId }) => this.#levelOf(dirId) === null && mayRun(dirId))
    if (unknown.length === 0) return null
    return {
      ok: false,
      code: 'NO_LEADER',
      message: `the version of ${namesOf(unknown).join(', ')} is not known yet`,
    }
  }

  /** Checks the members here too, because the leader may not reach an older node that this node has refused. */
  #isDue(level: number): boolean {
    const { map } = this.#deps
    const { plan, isReadable } = this.#deps.plan.record
    if (plan.level >= level || !isReadable || map.map === null) return false
    return this.blocker(level, map.map) === null
  }

  async #raise(level: number): Promise<void> {
    const { router, event } = this.#deps
    this.#dueAt = Infinity
    // A node that has just started or joined may only lack the newest plan. The leader sends that plan before its first answer.
    if ((await router.operate({ do: 'view' })).ok && this.#isDue(level)) {
      const { ok } = await router.operate({ do: 'change', change: { level } })
      if (ok) event({ code: 'level_raised', to: level })
    }
    this.#dueAt = this.#ticks + RETRY_TICKS
  }

  #levelOf(node: DirId): number | null {
    const { self, level, pairs } = this.#deps
    return node === self ? level.supported : pairs.acceptor.levelOf(node)
  }
}

const namesOf = (nodes: readonly MapNode[]): string[] => nodes.map(({ name }) => name)
