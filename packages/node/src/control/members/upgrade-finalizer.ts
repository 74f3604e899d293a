// Raises the cluster to this release's level once every member has run the release for a day (docs/internals/shards.md, "Finalizing").
//
// Each node counts its own time, and the meta group's leader asks all members just before the raise. A member that does not answer blocks
// it, because that member may have gone back to the previous release.
import {
  FIRST_LEVEL,
  isUpgradeHeld,
  type Operation,
  type OperationAnswer,
  type ShardMap,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { NodeOptions } from '../../node.ts'
import type { NodeStatus } from '../../status.ts'
import type { ClusterLevel } from './cluster-level.ts'
import type { PlanHolder } from './plan-holder.ts'
import { ReleaseAge, type ReleaseAgeDeps } from './release-age.ts'

type LevelStatus = NodeStatus['level']

export interface UpgradeFinalizerDeps extends ReleaseAgeDeps, Pick<NodeContext, 'self' | 'event'> {
  readonly settings: NodeContext['settings']
  readonly options: Pick<NodeOptions, 'holdUpgrade'>
  readonly map: { readonly map: ShardMap | null }
  readonly plan: Pick<PlanHolder, 'record'>
  readonly level: Pick<ClusterLevel, 'min' | 'supported' | 'formatRaised'>
  readonly meta: { readonly leaderState: object | null }
  readonly router: {
    operate(operation: Operation): Promise<OperationAnswer>
    queryLevel(node: string): Promise<Partial<LevelStatus> | undefined>
  }
}

/** The checks during `finalizeAfterMs`. By default that is one a minute, which is also the most time that a restart loses. */
const CHECKS = 24 * 60

export class UpgradeFinalizer {
  readonly #deps: UpgradeFinalizerDeps
  readonly #age: ReleaseAge
  /** The monotonic time of the next check in ms, or Infinity while a check is in flight. */
  #dueAt = -Infinity
  /** True if this embedded node was the only member at its start. A cluster that shrinks to one member keeps its waiting time. */
  #wasAlone = false

  constructor(deps: UpgradeFinalizerDeps) {
    this.#deps = deps
    this.#age = new ReleaseAge(deps)
  }

  get status(): LevelStatus {
    const { plan, level } = this.#deps
    const levels = { cluster: plan.record.plan.level, supported: level.supported }
    if (!this.#isPending) return isUpgradeHeld(plan.record.plan) ? { ...levels, isHeld: true } : levels
    return this.#isHeld ? { ...levels, isHeld: true } : { ...levels, finalizesInMs: this.#waitMs }
  }

  /** Called at the end of a start, so that the application of a lone embedded node finds the newest level at its first call. */
  async start(): Promise<void> {
    const { settings, map, plan, level } = this.#deps
    this.#wasAlone = settings.finalizesAlone && map.map?.nodes.length === 1
    // A cluster that is being formed has `FIRST_LEVEL`, and gets the newest level with its first plan.
    const isUpgraded = plan.record.plan.level > FIRST_LEVEL && plan.record.plan.level < level.supported
    if (!isUpgraded || !this.#wasAlone || this.#isHeld) return
    await this.#finalize()
    await level.formatRaised
  }

  tick(now: number): void {
    if (!this.#isPending || now < this.#dueAt) return
    const isLeader = this.#deps.meta.leaderState !== null
    if (this.#wasAlone && !isLeader && this.#deps.map.map?.nodes.length === 1) return
    this.#age.save()
    if (isLeader && this.#isDue) void this.#finalize()
    else this.#scheduleCheck()
  }

  /** Below `level.min`, the `LevelRaiser` comes first, and nothing can hold it. */
  get #isPending(): boolean {
    const { plan, level } = this.#deps
    return plan.record.plan.level >= level.min && plan.record.plan.level < level.supported
  }

  get #isHeld(): boolean {
    return this.#deps.options.holdUpgrade === true || isUpgradeHeld(this.#deps.plan.record.plan)
  }

  get #isDue(): boolean {
    return !this.#isHeld && this.#waitMs === 0
  }

  get #waitMs(): number {
    return this.#wasAlone ? 0 : Math.max(0, Math.ceil(this.#deps.settings.finalizeAfterMs - this.#age.ms))
  }

  async #finalize(): Promise<void> {
    this.#dueAt = Infinity
    // The plan often changes just after a start, for example when the `LevelRaiser` raises it. Each repeat follows a committed change.
    let answer = await this.#raiseIfDue()
    while (answer?.ok === false && answer.code === 'STALE') answer = await this.#raiseIfDue()
    if (answer?.ok === true) this.#deps.event({ code: 'level_raised', to: this.#deps.level.supported })
    // An election can outlast the router's attempts, for example the first one on a slow disk. The next leader then checks at once.
    if (answer?.ok === false && answer.code === 'NO_LEADER') this.#dueAt = -Infinity
    else this.#scheduleCheck()
  }

  /** Returns null if a member is not due. */
  async #raiseIfDue(): Promise<OperationAnswer | null> {
    const { router, level } = this.#deps
    // The change names this view, so it is refused if a hold or a new member comes between the answers and the raise.
    const answer = await router.operate({ do: 'view' })
    if (!answer.ok) return answer
    if (answer.view === null || !(await this.#areAllDue())) return null
    return router.operate({ do: 'change', change: { level: level.supported }, basis: answer.view.basis })
  }

  async #areAllDue(): Promise<boolean> {
    const { self, map, router, level } = this.#deps
    const others = (map.map?.nodes ?? []).filter(({ dirId }) => dirId !== self)
    const statuses = await Promise.all(others.map(({ dirId }) => router.queryLevel(dirId)))
    return (
      this.#isDue && statuses.every((one) => one?.supported === level.supported && one.finalizesInMs === 0)
    )
  }

  #scheduleCheck(): void {
    this.#dueAt = this.#deps.now() + this.#deps.settings.finalizeAfterMs / CHECKS
  }
}
