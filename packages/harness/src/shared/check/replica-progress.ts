// Checks that a replica's indexes and terms never decrease, by comparing the statuses of its node over time.
import type { NodeStatus, ShardStatus } from '@quorate/node'
import type { Violation } from './violation.ts'

/** The highest commit index that any replica has reported, and the highest term among the reports that raised it. */
interface Committed {
  readonly index: number
  readonly term: number
}

/** These fields must not decrease while a node runs. They are kept in memory, so they may be lower after a restart. */
const volatileFields = ['firstIndex', 'commitIndex', 'appliedIndex', 'term'] as const
/** These fields are durable, so they must never decrease for the same data directory. */
const durableFields = ['durableTerm', 'checkpointIndex'] as const
type ProgressName = (typeof volatileFields | typeof durableFields)[number]

export class ReplicaProgress {
  readonly violations: Violation[] = []
  /** The highest values that each replica has reported, per node run and per data directory. */
  readonly #known = new Map<string, Map<ProgressName, number>>()
  /**
   * The number of starts of each node. The node's own boot count is not used, because it repeats if an old copy of its directory is
   * restored.
   */
  readonly #runIds = new Map<string, number>()
  readonly #committed = new Map<number, Committed>()

  /** Records that the named node has started or restarted. */
  started(id: string): void {
    this.#runIds.set(id, (this.#runIds.get(id) ?? 0) + 1)
  }

  /** `isIntact` is true if no fault has damaged this node's data directory. */
  observe(status: NodeStatus, isIntact: boolean): void {
    for (const shard of status.shards) {
      if (shard.state === 'stopped' && isIntact)
        this.#violate(
          status,
          shard,
          `stopped by an invariant violation: ${shard.reason ?? 'no reason given'}`,
        )
      if (shard.state !== 'live') continue
      const directory = `${status.dirId}/${shard.group}/${shard.incarnation}`
      this.#checkMonotonic(
        `${directory}/life ${this.#runIds.get(status.id) ?? 0}`,
        status,
        shard,
        volatileFields,
      )
      if (isIntact) this.#checkMonotonic(directory, status, shard, durableFields)
      this.#observeOrder(status, shard)
      if (isIntact) this.#observeLeader(status, shard)
    }
  }

  #checkMonotonic(
    scope: string,
    status: NodeStatus,
    shard: ShardStatus,
    names: readonly ProgressName[],
  ): void {
    let known = this.#known.get(scope)
    if (known === undefined) {
      known = new Map()
      this.#known.set(scope, known)
    }
    for (const name of names) {
      const before = known.get(name) ?? 0
      const now = shard[name]
      if (now < before) this.#violate(status, shard, `${name} went back from ${before} to ${now}`)
      if (now > before) known.set(name, now)
    }
  }

  /** Checks that checkpoint <= applied <= commit <= last, and durable <= last. */
  #observeOrder(status: NodeStatus, shard: ShardStatus): void {
    const { checkpointIndex, appliedIndex, commitIndex, durableIndex, lastIndex } = shard
    if (
      checkpointIndex > appliedIndex ||
      appliedIndex > commitIndex ||
      commitIndex > lastIndex ||
      durableIndex > lastIndex
    )
      this.#violate(
        status,
        shard,
        `indexes out of order: checkpoint ${checkpointIndex}, applied ${appliedIndex}, commit ${commitIndex}, durable ${durableIndex}, last ${lastIndex}`,
      )
  }

  /** Checks leader completeness: a leader's log contains every entry committed in earlier terms. */
  #observeLeader(status: NodeStatus, shard: ShardStatus): void {
    const { group, role, term, commitIndex, lastIndex } = shard
    const known = this.#committed.get(group) ?? { index: 0, term: 0 }
    if (role === 'leader' && term >= known.term && lastIndex < known.index)
      this.#violate(
        status,
        shard,
        `is leader in term ${term} with last index ${lastIndex}, but index ${known.index} was committed`,
      )
    if (commitIndex > known.index)
      this.#committed.set(group, { index: commitIndex, term: Math.max(term, known.term) })
  }

  #violate({ id, boot }: NodeStatus, { group }: ShardStatus, text: string): void {
    const message = `${id} in boot ${boot}, group ${group}: ${text}`
    this.violations.push({ checker: 'progress', message, operations: [] })
  }
}
