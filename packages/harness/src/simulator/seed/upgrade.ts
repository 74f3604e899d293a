// The workload of a run with `--upgrade`, in which the level rises amid faults instead of before them.
//
// The cluster begins at level 12, and its nodes keep that level as those of the previous release do. From a drawn time on, a node that
// restarts runs today's release, and so raises the level.
import { LEVEL, LEVEL_MIN } from '@quorate/protocol'
import { hasReached } from '../../shared/nemesis/upgrades.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { longKeys } from '../../shared/workload/long-keys.ts'
import type { DrawnWorkload } from './swarm.ts'

const POLL_MS = 20
/** A restarted node and the fault `raise-level` get this long to raise the level. If neither does, the operator raises it. */
const OPERATOR_MS_MAX = 1_000

/** The operator finalizes the upgrade this long after the first long key, and tries again while an older release runs. */
const FINALIZE_MS = 300

export const isFinalized = (cluster: SimulatedCluster): boolean => hasReached(cluster, LEVEL)

/** A node that is down counts as unaware, because it could return and lead a shard before it learns the level. */
export const isFinalizedEverywhere = ({ machines }: SimulatedCluster): boolean =>
  machines.every((machine) => machine.refused || machine.status()?.level?.cluster === LEVEL)

/** Raises the level to `LEVEL_MIN`, and from there to the newest level. */
function raiseAfter(ms: number, cluster: SimulatedCluster): void {
  cluster.world.process.schedule(ms, 'finalize-upgrade', () => {
    if (isFinalized(cluster)) return
    const level = hasReached(cluster, LEVEL_MIN) ? LEVEL : LEVEL_MIN
    cluster.metaLeader()?.operate({ do: 'change', change: { level } }, () => {})
    raiseAfter(FINALIZE_MS, cluster)
  })
}

/**
 * Returns the workloads with `long-keys` delayed until the raise, which is due `raiseAtMs` after the start of the load. The raise to the
 * newest level follows.
 */
export function withDelayedLongKeys(
  mix: readonly DrawnWorkload[],
  cluster: SimulatedCluster,
  raiseAtMs: number,
): DrawnWorkload[] {
  const { world } = cluster
  const start: typeof longKeys.start = async (context) => {
    const dueAt = world.time.nowMs + raiseAtMs + OPERATOR_MS_MAX
    const sleep = (ms: number): Promise<void> =>
      new Promise((resolve) => world.process.schedule(ms, 'long-keys', resolve))
    await sleep(raiseAtMs)
    for (const machine of cluster.machines) machine.levelMin = LEVEL_MIN
    while (world.time.nowMs < dueAt && !hasReached(cluster, LEVEL_MIN)) await sleep(POLL_MS)
    raiseAfter(hasReached(cluster, LEVEL_MIN) ? FINALIZE_MS : 0, cluster)
    return longKeys.start(context)
  }
  return mix.map((drawn) =>
    drawn.workload === longKeys ? { ...drawn, workload: { ...longKeys, start } } : drawn,
  )
}
