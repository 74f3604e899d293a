// Counts the answers that have waited at a gate. A node counts from 0 after each start, so its status alone would lose most of them.
import type { NodeStatus } from '@quorate/node'

export class BarrierWaitCounter {
  /** A lower bound: it lacks the answers between the last look at a process and its end. */
  total = 0
  /** What each node said last, by its name. */
  readonly #last = new Map<string, number>()

  observe({ id, near }: Pick<NodeStatus, 'id' | 'near'>): void {
    const count = near?.waits.counts.reduce((sum, one) => sum + one, 0) ?? 0
    const last = this.#last.get(id) ?? 0
    this.total += count < last ? count : count - last
    this.#last.set(id, count)
  }
}
