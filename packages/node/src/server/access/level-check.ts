// Keeps what older versions cannot read out of the logs until every node knows it.
import type { PlanRecord } from '@quorate/cluster'
import { levels, type Operation, type OperationAnswer } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { Rejection } from '../../base/overloads.ts'

export interface LevelCheckDeps extends Pick<NodeContext, 'now'> {
  readonly plan: { readonly record: PlanRecord }
  readonly router: { operate(operation: Operation): Promise<OperationAnswer> }
}

/** An older node that is in the way is looked for again after so long. */
const RETRY_MS = 1_000

export class LevelCheck {
  readonly #deps: LevelCheckDeps
  /** The levels that are being asked for. */
  readonly #raising = new Set<number>()
  /** By level: an older node may know one level and not the next. */
  readonly #refusedUntil = new Map<number, number>()

  constructor(deps: LevelCheckDeps) {
    this.#deps = deps
  }

  /** Returns null if a command that needs this level may be proposed now. The first one in the life of a cluster has to wait for a moment. */
  refusal(level: number): Rejection | null {
    const { plan, now } = this.#deps
    if (plan.record.plan.level >= level) return null
    if (now() < (this.#refusedUntil.get(level) ?? -Infinity)) return 'MIXED_VERSIONS'
    if (!this.#raising.has(level)) void this.#raise(level)
    return 'not_ready'
  }

  /** Asks the node that decides to raise the level, which keeps older versions out from then on. */
  async #raise(level: number): Promise<void> {
    const { router, now } = this.#deps
    this.#raising.add(level)
    // Nodes of 02fa112, of which one may decide, know no other name for this level.
    const change = level === levels.transactions ? { transactions: true as const } : { level }
    const answer = await router.operate({ do: 'change', change })
    this.#raising.delete(level)
    // An older version that leads the meta group does not know the level.
    const isOlder = !answer.ok && (answer.code === 'MIXED_VERSIONS' || answer.code === 'BAD_REQUEST')
    if (isOlder) this.#refusedUntil.set(level, now() + RETRY_MS)
  }
}
