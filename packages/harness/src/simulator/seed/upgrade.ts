// The workloads of a run with `--upgrade`, in which the level rises amid faults instead of before them.
//
// The cluster begins at level 12, as the stopped cluster of an older release does, and so serves no client. Its nodes do not demand a
// higher level yet. From a drawn time on, a node that restarts does, and races the operator and the nodes' own finalizing for the raise.
// Clients then work at `LEVEL_MIN`, as they do after a rolling upgrade, and go on while the upgrade is finalized.
import { LEVEL, LEVEL_MIN } from '@quorate/protocol'
import { hasReached } from '../../shared/nemesis/upgrades.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import type { DrawnWorkload } from './swarm.ts'

const POLL_MS = 20
/** The nodes and the fault `raise-level` get this long to raise the level. If they do not, the operator raises it. */
const OPERATOR_MS_MAX = 1_000

/** The operator finalizes the upgrade this long after the first raise, and tries again while an older release runs. */
const FINALIZE_MS = 300

export const isFinalized = (cluster: SimulatedCluster): boolean => hasReached(cluster, LEVEL)

/** Raises the level to `LEVEL_MIN`, and from there to the newest level. */
function raiseAfter(ms: number, cluster: SimulatedCluster): void {
  cluster.world.process.schedule(ms, 'finalize-upgrade', () => {
    if (isFinalized(cluster)) return
    const level = hasReached(cluster, LEVEL_MIN) ? LEVEL : LEVEL_MIN
    cluster.metaLeader()?.operate({ do: 'change', change: { level } }, () => {})
    raiseAfter(FINALIZE_MS, cluster)
  })
}

/** Returns the workloads, delayed until the raise. It is due `raiseAtMs` after the start of the load, and the raise to the newest level follows. */
export function startingAfterRaise(
  mix: readonly DrawnWorkload[],
  cluster: SimulatedCluster,
  raiseAtMs: number,
): DrawnWorkload[] {
  const raised = raise(cluster, raiseAtMs)
  return mix.map((drawn) => ({
    ...drawn,
    workload: { ...drawn.workload, start: (context) => raised.then(() => drawn.workload.start(context)) },
  }))
}

async function raise(cluster: SimulatedCluster, raiseAtMs: number): Promise<void> {
  const { world } = cluster
  const dueAt = world.time.nowMs + raiseAtMs
  const waitUntil = async (untilMs: number): Promise<void> => {
    while (world.time.nowMs < untilMs && !hasReached(cluster, LEVEL_MIN))
      await new Promise<void>((resolve) => world.process.schedule(POLL_MS, 'raise', resolve))
  }
  await waitUntil(dueAt)
  for (const machine of cluster.machines) machine.levelMin = LEVEL_MIN
  await waitUntil(dueAt + OPERATOR_MS_MAX)
  raiseAfter(hasReached(cluster, LEVEL_MIN) ? FINALIZE_MS : 0, cluster)
  await waitUntil(Infinity)
}
