// Liveness checks for a simulated cluster after the faults have ended. Each function fails the run if its condition is not met in time.
import { limits } from '@quorate/protocol'
import { PlanPoller } from '../cluster/plan-poller.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { SlotMovePoller } from '../cluster/slot-move-poller.ts'
import type { RunPlan } from './run-plan.ts'

/** After everything is healed, every shard must be served within this time. */
const RECOVERY_BUDGET_MS = 20_000
/** The time allowed for replica placement to match the plan: a base budget plus an amount per shard. */
const PLAN_BUDGET_MS = 40_000
const PLAN_BUDGET_MS_PER_SHARD = 2_000
/** The time allowed for all requested slot moves to complete. */
const SLOTS_BUDGET_MS = 120_000
const CONVERGENCE_BUDGET_MS = 20_000
/** A reply that its client has not released stays in rows for this long. */
const STORED_REPLY_MS = 600_000
/** The interval at which open membership changes are polled and cancelled. */
const WITHDRAW_AGAIN_MS = 500

/** Repairs the network, starts all nodes, and waits until every shard is served. */
export async function heal(cluster: SimulatedCluster, plan: RunPlan): Promise<void> {
  const { world, machines } = cluster
  world.conditions.profile = { ...plan.climate, loss: 0, duplication: 0, overtakingMs: 0 }
  for (const { name, refused } of machines) if (!refused) cluster.restartNode(name)
  world.note('world', 'healed all faults')
  // In runs with operators, stuck membership changes are not cancelled, because the planner must resolve them by itself.
  if (plan.operatorPauseMsMean === undefined) withdrawChanges(cluster)
  const isServed = (): boolean =>
    cluster.machines.every(({ running, refused }) => running || refused) && cluster.served()
  if (!(await world.until(isServed, RECOVERY_BUDGET_MS)))
    world.fail(
      `the cluster is still unavailable ${RECOVERY_BUDGET_MS} ms after healing: ${cluster.describe()}`,
    )
}

/**
 * Cancels open membership changes, because some wait for a node that will never return. A move that the planner starts again is left to
 * finish: the planner restarts it at once, so on slow links every poll would find it open and cancel it again. `firstIds` holds the id of
 * the first change that was seen for each group and target.
 */
function withdrawChanges(cluster: SimulatedCluster, firstIds = new Map<string, number>()): void {
  const open = new Map(cluster.statuses().flatMap(({ changes }) => changes.map((one) => [one.group, one])))
  for (const { group, id, target, cancelled } of open.values()) {
    const move = `${group} ${target.toSorted().join()}`
    if (!firstIds.has(move)) firstIds.set(move, id)
    if (!cancelled && firstIds.get(move) === id) cluster.metaLeader()?.cancelMembershipChange(group, id)
  }
  if (open.size > 0 || cluster.metaLeader() === null)
    cluster.world.process.schedule(WITHDRAW_AGAIN_MS, 'withdraw', () => withdrawChanges(cluster, firstIds))
}

/** Waits until the placement of replicas matches the plan. */
export async function waitForPlan(cluster: SimulatedCluster, { shards }: RunPlan): Promise<void> {
  const { world } = cluster
  const poller = new PlanPoller(cluster)
  poller.poll()
  const budgetMs = PLAN_BUDGET_MS + PLAN_BUDGET_MS_PER_SHARD * shards
  if (!(await world.until(() => poller.isSettled, budgetMs)))
    world.fail(`the plan has not completed after ${budgetMs} ms: ${poller.problems.join('; ')}`)
}

/** Waits until all requested slot moves have completed. */
export async function waitForSlotMoves(cluster: SimulatedCluster): Promise<void> {
  const { world } = cluster
  const poller = new SlotMovePoller(cluster)
  poller.poll()
  if (!(await world.until(() => poller.isSettled, SLOTS_BUDGET_MS)))
    world.fail(`slot moves have not completed after ${SLOTS_BUDGET_MS} ms: ${poller.lastReport}`)
  else if (!(await world.until(() => cluster.slotsOwned() === limits.slots, RECOVERY_BUDGET_MS)))
    world.fail(`the shards own ${cluster.slotsOwned()} slots in total, expected ${limits.slots}`)
}

/**
 * Lets the lifetime of stored replies pass, also for a timer that was set while its clock was slow. All nodes are paused meanwhile, because
 * ten minutes of heartbeats are slow to simulate.
 */
export async function outliveStoredReplies(cluster: SimulatedCluster): Promise<void> {
  const { world, machines } = cluster
  const processes = machines.map(({ process }) => process)
  const pauseMs = Math.ceil(STORED_REPLY_MS / Math.min(...processes.map(({ slowestRate }) => slowestRate)))
  world.note('world', `all nodes pause for ${pauseMs} ms`)
  for (const process of processes) process.pause()
  await world.pass(pauseMs)
  for (const process of processes) process.resume()
  if (!(await world.until(() => cluster.served(), RECOVERY_BUDGET_MS)))
    world.fail(
      `the cluster is still unavailable ${RECOVERY_BUDGET_MS} ms after a pause: ${cluster.describe()}`,
    )
}

/** Waits until the replicas of each group are equal. */
export async function waitForConvergence(cluster: SimulatedCluster): Promise<void> {
  if (!(await cluster.world.until(() => cluster.converged(), CONVERGENCE_BUDGET_MS)))
    cluster.world.fail(`replicas did not converge: ${cluster.describe()}`)
}
