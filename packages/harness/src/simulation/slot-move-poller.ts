// An operator who looks at a healed cluster until no slot is to move any more.
import type { SlotsView } from '@quorate/protocol'
import type { SimulatedCluster } from './simulated-cluster.ts'

const POLL_MS = 500
/** A shard needs a node for each copy. Where there are too few, as others are damaged, removed or drained, an operator gives such a plan up. */
const cannotOpenShard = /cannot be opened/

export class SlotMovePoller {
  isSettled = false
  /** What was told last. */
  lastReport = 'nothing'
  readonly #cluster: SimulatedCluster

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
  }

  poll(): void {
    if (this.isSettled) return
    const machine = this.#cluster.machines.find(({ running }) => running)
    machine?.operate({ do: 'view' }, (answer) => {
      if (!answer.ok || answer.view === null) return
      const { slots, nodes, copies } = answer.view
      const free = nodes.filter(({ state, drained }) => state === 'up' && !drained)
      const isShort =
        free.length < copies || this.#cluster.machines.some(({ hasUsableDisk }) => !hasUsableDisk)
      if (isShort && cannotOpenShard.test(slots?.waits ?? ''))
        machine.operate({ do: 'change', change: { moves: [] } }, () => {})
      this.#judge(slots)
    })
    this.#cluster.world.process.schedule(POLL_MS, 'look', () => this.poll())
  }

  /** Nothing is told of slots where nobody has ever moved one. */
  #judge(slots: SlotsView | undefined): void {
    this.lastReport = JSON.stringify(slots)
    this.isSettled = slots === undefined || (slots.left === 0 && slots.underWay.length === 0)
  }
}
