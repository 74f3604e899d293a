// Totals the answers that had to wait for a near cache invalidation. A node's counter resets on every restart, so its final status alone
// would miss most of them.
import type { NodeStatus } from '@quorate/node'

export class BarrierWaitCounter {
  /** A lower bound, because it misses the answers between a process's last status poll and its exit. */
  total = 0
  /** The last count that each node reported, by node name. */
  readonly #last = new Map<string, number>()

  observe({ id, near }: Pick<NodeStatus, 'id' | 'near'>): void {
    const count = near.waits.counts.reduce((sum, one) => sum + one, 0)
    const last = this.#last.get(id) ?? 0
    this.total += count < last ? count : count - last
    this.#last.set(id, count)
  }
}
