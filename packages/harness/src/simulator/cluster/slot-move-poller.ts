// A simulated operator that polls a healed cluster until all slot moves have completed.
import type { SlotsView } from '@quorate/protocol'
import type { SimulatedCluster } from './simulated-cluster.ts'

const POLL_MS = 500
/**
 * Matches the message for a new shard that cannot be created, because too many nodes are damaged, removed or drained to host its replicas.
 * The operator then cancels the plan.
 */
const cannotOpenShard = /cannot be opened/

export class SlotMovePoller {
  isSettled = false
  /** The most recently polled state of the slot moves, for failure messages. */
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

  /** `slots` is undefined if no slot has ever been moved in this cluster. */
  #judge(slots: SlotsView | undefined): void {
    this.lastReport = JSON.stringify(slots)
    this.isSettled = slots === undefined || (slots.left === 0 && slots.underWay.length === 0)
  }
}
