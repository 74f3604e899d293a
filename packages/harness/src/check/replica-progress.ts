// Checks what must never go back on a replica, from the statuses of its node over time.
import type { NodeStatus, ShardStatus } from '@quorate/node'
import type { Violation } from './violation.ts'

/** The highest commit index that any replica knew, and the highest term of a replica that knew one so high. */
interface Committed {
  readonly index: number
  readonly term: number
}

/** Must not go back within one life of a node. After a restart memory may be behind. */
const volatileFields = ['firstIndex', 'commitIndex', 'appliedIndex', 'term'] as const
/** Durable, so it must not go back within one directory. */
const durableFields = ['durableTerm', 'checkpointIndex'] as const
type ProgressName = (typeof volatileFields | typeof durableFields)[number]

export class ReplicaProgress {
  readonly violations: Violation[] = []
  /** The highest values that each replica reported, by life and by directory. */
  readonly #known = new Map<string, Map<ProgressName, number>>()
  /** Lives of each node, counted here: an old copy of a directory counts its boots a second time. */
  readonly #runIds = new Map<string, number>()
  readonly #committed = new Map<number, Committed>()

  /** Notes that the node of this name has begun another life. */
  started(id: string): void {
    this.#runIds.set(id, (this.#runIds.get(id) ?? 0) + 1)
  }

  /** `isIntact`: no fault has damaged the directory of this node. */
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

  /** Checks leader completeness: the leader of a later term holds all that was committed before. */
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
