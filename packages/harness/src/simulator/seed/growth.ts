// The operator of a run with `--grow`, who fills the shards unevenly, adds three nodes amid the faults, and then drains three nodes.
//
// In half of the seeds, a new node dies during its copy. The faults destroy no disk. A run fails unless the moves of each step end, and the
// summary counts the runs that have completed each step.
import { type ClusterView, META_GROUP } from '@quorate/protocol'
import { SeededRandom } from '../../shared/seeded-random.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { VirtualOperator } from '../cluster/virtual-operator.ts'
import { ALL_KEYS_TOKEN } from '../../shared/workload/tenant.ts'
import { createSimulatedClient } from './simulated-client.ts'
import type { RunPlan } from './run-plan.ts'

const VALUE = 'x'.repeat(8_192)
/** The values under each of two hash tags. The planner regards shards of up to 64 KiB as equal. */
const VALUES_PER_TAG = [10, 24] as const
/** The planner learns the sizes from reports, which nodes send every ten seconds. */
const REPORT_MS = 10_000
const VIEW_POLL_MS = 200
const COPY_POLL_MS = 5
/** The time that each step may take beyond the duration of the faults. */
const STEP_BUDGET_MS = 60_000

export class Growth {
  /** What the run has achieved, as the nodes report it. */
  readonly tally: Record<string, number> = {}
  readonly #cluster: SimulatedCluster
  readonly #plan: RunPlan
  readonly #operator: VirtualOperator
  readonly #random: SeededRandom

  constructor(cluster: SimulatedCluster, plan: RunPlan) {
    this.#cluster = cluster
    this.#plan = plan
    this.#operator = new VirtualOperator(cluster)
    this.#random = new SeededRandom(cluster.world.seed, 'growth')
  }

  async fillShards(): Promise<void> {
    const cluster = this.#cluster
    const token = this.#plan.tenant?.hasPrefixToken === true ? ALL_KEYS_TOKEN : undefined
    const client = await createSimulatedClient('c-fill', cluster.world, cluster, undefined, {
      token,
    }).connect()
    if (client === null) throw new Error('the client could not connect')
    for (const tag of [this.#random.below(1_000), this.#random.below(1_000)])
      for (let at = this.#random.wholeBetween(...VALUES_PER_TAG); at > 0; at -= 1)
        await client.cache.set(`filler:{${tag}}:${at}`, VALUE)
    await client.cache.close()
    await this.#sleep(REPORT_MS)
    const sizes = cluster
      .statuses()
      .flatMap(({ shards }) => shards.filter(({ group }) => group !== META_GROUP).map(({ bytes }) => bytes))
    this.tally['runs with uneven shards'] = Number(Math.max(...sizes) > 10 * Math.min(...sizes))
  }

  /** Rejects if the moves of a step do not end. */
  async growAndShrink(): Promise<void> {
    const random = this.#random
    const names = this.#cluster.machines.map(({ name }) => name)
    const joining = names.slice(this.#plan.nodes)
    const dying = random.chance(0.5) ? random.pick(joining) : null
    const isInTurn = random.chance(0.5)
    for (const name of joining) {
      this.#cluster.restartNode(name)
      if (name === dying) await this.#killDuringCopy(name)
      if (isInTurn) await this.#untilHosting([name])
    }
    await this.#untilHosting(joining)
    this.tally['runs with replicas on all new nodes'] = 1
    await this.#drain(random.chance(0.5) ? joining : random.shuffle(names).slice(0, joining.length))
    this.tally['runs with completed drains'] = 1
  }

  /** The node stays down until its drain has ended the move. */
  async #killDuringCopy(name: string): Promise<void> {
    const cluster = this.#cluster
    const firstShard = (): number | undefined =>
      cluster
        .machine(name)
        .status()
        ?.shards.find(({ group }) => group !== META_GROUP)?.group
    while (firstShard() === undefined) await this.#sleep(COPY_POLL_MS)
    const isVoter = cluster
      .leaders()
      .some(({ group, voters }) => group === firstShard() && voters.includes(name))
    cluster.crashNode(name, { powerLoss: false })
    await this.#drain([name])
    this.tally['runs that drained a node which died during its copy'] = Number(
      !isVoter && !cluster.machine(name).running,
    )
    cluster.restartNode(name)
    await this.#operator.insist({ undrain: [name] })
  }

  #untilHosting(names: readonly string[]): Promise<void> {
    return this.#untilIdle(`the join of ${names.join()}`, ({ nodes }) =>
      names.every((name) => nodes.some((node) => node.name === name && node.replicas > 0)),
    )
  }

  async #drain(names: readonly string[]): Promise<void> {
    await this.#operator.insist({ drain: names })
    await this.#untilIdle(`the drain of ${names.join()}`, ({ nodes }) =>
      nodes.every(({ name, replicas }) => replicas === 0 || !names.includes(name)),
    )
  }

  async #untilIdle(step: string, isDone: (view: ClusterView) => boolean): Promise<void> {
    const { time } = this.#cluster.world
    const deadlineMs = time.nowMs + this.#plan.durationMs + STEP_BUDGET_MS
    for (;;) {
      const view = await this.#operator.view()
      if (view !== null && view.underWay.length + view.next.length === 0 && isDone(view)) return
      if (time.nowMs > deadlineMs) throw new Error(`${step} has not ended: ${JSON.stringify(view)}`)
      await this.#sleep(VIEW_POLL_MS)
    }
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#cluster.world.process.schedule(ms, 'growth', resolve))
  }
}
