// What the statuses of a Quorate cluster say of its copies.
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { type GroupHealth, judgeGroups } from '@quorate/protocol'

const isLevel = ({ replicas }: GroupHealth<ShardStatus>): boolean =>
  new Set(replicas.map(({ appliedIndex }) => appliedIndex)).size === 1

/** Returns whether all nodes answer, and all replicas of each group are at the same index. */
export function isSettled(statuses: readonly NodeStatus[], nodes: number): boolean {
  return statuses.length === nodes && judgeGroups(statuses).every(isLevel)
}

/** Watches until each replica has what was committed at the first look, while more is written. */
export class CatchingUp {
  /** By group: the commit index of the first leader that was seen. */
  readonly #wanted = new Map<number, number>()

  /** Returns true once all nodes answer, and every group has its members, all live, with what is wanted of them. */
  isDone(statuses: readonly NodeStatus[], nodes: number): boolean {
    return statuses.length === nodes && judgeGroups(statuses).every((group) => this.#isWhole(group))
  }

  #isWhole({ group, leader, replicas }: GroupHealth<ShardStatus>): boolean {
    if (leader === null) return false
    const wanted = this.#wanted.get(group) ?? leader.commitIndex
    this.#wanted.set(group, wanted)
    const live = replicas.filter(({ state, appliedIndex }) => state === 'live' && appliedIndex >= wanted)
    return leader.learners.length === 0 && live.length >= leader.voters.length
  }
}
