// Keeps commands that older versions cannot decode out of the logs until every node supports them.
import type { PlanRecord } from '@quorate/cluster'
import { levels, type Operation, type OperationAnswer } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { Rejection } from '../../base/overloads.ts'

export interface LevelCheckDeps extends Pick<NodeContext, 'now'> {
  readonly plan: { readonly record: PlanRecord }
  readonly router: { operate(operation: Operation): Promise<OperationAnswer> }
}

/** If an older node prevents raising the feature level, the next attempt waits at least this long. */
const RETRY_MS = 1_000

export class LevelCheck {
  readonly #deps: LevelCheckDeps
  /** The feature levels for which a raise request is in flight. */
  readonly #raising = new Set<number>()
  /** Tracked per feature level, because an older node may support one level but not the next. */
  readonly #refusedUntil = new Map<number, number>()

  constructor(deps: LevelCheckDeps) {
    this.#deps = deps
  }

  /**
   * Returns null if a command that needs this feature level may be proposed now. A cluster's first such command has to wait briefly while
   * the level is raised.
   */
  refusal(level: number): Rejection | null {
    const { plan, now } = this.#deps
    if (plan.record.plan.level >= level) return null
    if (now() < (this.#refusedUntil.get(level) ?? -Infinity)) return 'MIXED_VERSIONS'
    if (!this.#raising.has(level)) void this.#raise(level)
    return 'not_ready'
  }

  /** Requests that the meta group's leader raise the feature level, which locks out older versions from then on. */
  async #raise(level: number): Promise<void> {
    const { router, now } = this.#deps
    this.#raising.add(level)
    // The meta group's leader may run 0.2.0, which understands this level only as `transactions`.
    const change = level === levels.transactions ? { transactions: true as const } : { level }
    const answer = await router.operate({ do: 'change', change })
    this.#raising.delete(level)
    // `BAD_REQUEST` means that the meta group's leader runs an older version that does not know this level.
    const isOlder = !answer.ok && (answer.code === 'MIXED_VERSIONS' || answer.code === 'BAD_REQUEST')
    if (isOlder) this.#refusedUntil.set(level, now() + RETRY_MS)
  }
}
