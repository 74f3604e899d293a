// The operator of a simulated cluster, which calls the nodes directly instead of using a client.
import {
  type ClusterView,
  limits,
  type Operation,
  type OperationAnswer,
  type PlanChange,
} from '@quorate/protocol'
import type { Operator } from '../../shared/lab/lab.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

/** Requests need a timeout, because a node that dies or is paused does not respond. */
const ANSWER_MS_MAX = 2_000

export class VirtualOperator implements Operator {
  readonly #cluster: SimulatedCluster

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
  }

  async leaders(): Promise<string[]> {
    return this.#cluster
      .statuses()
      .flatMap(({ id, shards }) => shards.filter(({ role }) => role === 'leader').map(() => id))
  }

  async slotOwners(): Promise<number[]> {
    const led = this.#cluster.leaders()
    const ownerOf = (slot: number): number | undefined =>
      led.find(({ group, leader }) => this.#cluster.machine(leader).slotOwner(group, slot)?.state === 'owned')
        ?.group
    return Array.from({ length: limits.slots }, (_, slot) => ownerOf(slot) ?? 0)
  }

  async view(): Promise<ClusterView | null> {
    const answer = await this.#request({ do: 'view' })
    return answer.ok ? answer.view : null
  }

  async change(change: PlanChange): Promise<'done' | 'not-done' | 'unknown'> {
    const answer = await this.#request({ do: 'change', change })
    if (answer.ok) return 'done'
    return answer.code === 'UNKNOWN' ? 'unknown' : 'not-done'
  }

  /** Repeats the change until it is confirmed. */
  async insist(change: PlanChange): Promise<void> {
    while ((await this.change(change)) !== 'done')
      await new Promise<void>((resolve) =>
        this.#cluster.world.process.schedule(ANSWER_MS_MAX, 'retry', resolve),
      )
  }

  #request(operation: Operation): Promise<OperationAnswer> {
    return new Promise((resolve) => {
      const leader = this.#cluster.metaLeader()
      if (leader === null)
        return resolve({ ok: false, code: 'NO_LEADER', message: 'the meta group has no leader' })
      leader.operate(operation, resolve)
      this.#cluster.world.process.schedule(ANSWER_MS_MAX, 'no-answer', () =>
        resolve({ ok: false, code: 'UNKNOWN', message: 'no answer' }),
      )
    })
  }
}
