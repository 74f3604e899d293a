// A simulated operator that polls a healed cluster until it matches its plan.
import type { ClusterView } from '@quorate/protocol'
import { placementProblems } from '../../shared/check/planned-placement.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

const POLL_MS = 500
/** The number of consecutive polls that must find no pending work, because an oscillating plan could appear settled in a single poll. */
const SETTLED_POLLS_MIN = 6

export class PlanPoller {
  readonly #cluster: SimulatedCluster
  #settledPolls = 0
  #refusals = 0
  #problems: readonly string[] = ['no node has reported the plan']

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
  }

  get isSettled(): boolean {
    return this.#settledPolls >= SETTLED_POLLS_MIN
  }

  get problems(): readonly string[] {
    return this.#problems
  }

  /**
   * Polls until the cluster has settled. Every poll resumes the plan if it is paused, because an earlier pause request may take effect
   * late.
   */
  poll(): void {
    if (this.isSettled) return
    const running = this.#cluster.machines.filter((one) => one.running)
    const machine = running[this.#refusals % running.length]
    machine?.operate({ do: 'view' }, (answer) => {
      // A removed node belongs to no cluster and has no view, so the next poll tries another node.
      if (!answer.ok || answer.view === null) return void (this.#refusals += 1)
      if (answer.view.paused) machine.operate({ do: 'change', change: { paused: false } }, () => {})
      this.#judge(answer.view)
    })
    this.#cluster.world.process.schedule(POLL_MS, 'look', () => this.poll())
  }

  #judge(view: ClusterView): void {
    const { machines } = this.#cluster
    const broken = new Set(machines.filter(({ hasUsableDisk }) => !hasUsableDisk).map(({ name }) => name))
    this.#problems = [
      ...(view.paused ? ['the plan is paused'] : []),
      ...placementProblems(view, this.#cluster.statuses(), broken),
    ]
    this.#settledPolls = this.#problems.length === 0 ? this.#settledPolls + 1 : 0
  }
}
