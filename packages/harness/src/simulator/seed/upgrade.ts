// The workload of a run with `--upgrade`, in which the level rises amid faults instead of before them.
import { LEVEL } from '@quorate/protocol'
import { isRaised } from '../../shared/nemesis/upgrades.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { longKeys } from '../../shared/workload/long-keys.ts'
import type { DrawnWorkload } from './swarm.ts'

const POLL_MS = 20
/** The fault `raise-level` gets this long. If it finds no occasion, the first long key raises the level. */
const OPERATOR_MS_MAX = 1_000

/** The operator finalizes the upgrade this long after the first long key, and tries again while an older release runs. */
const FINALIZE_MS = 300

export const isFinalized = (cluster: SimulatedCluster): boolean =>
  cluster.statuses().some(({ level }) => level?.cluster === LEVEL)

/** A node that is down counts as unaware, because it could return and lead a shard before it learns the level. */
export const isFinalizedEverywhere = ({ machines }: SimulatedCluster): boolean =>
  machines.every((machine) => machine.refused || machine.status()?.level?.cluster === LEVEL)

function finalizeSoon(cluster: SimulatedCluster): void {
  cluster.world.process.schedule(FINALIZE_MS, 'finalize-upgrade', () => {
    if (isFinalized(cluster)) return
    cluster.metaLeader()?.operate({ do: 'change', change: { level: LEVEL } }, () => {})
    finalizeSoon(cluster)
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
    while (world.time.nowMs < dueAt && !isRaised(cluster)) await sleep(POLL_MS)
    finalizeSoon(cluster)
    return longKeys.start(context)
  }
  return mix.map((drawn) =>
    drawn.workload === longKeys ? { ...drawn, workload: { ...longKeys, start } } : drawn,
  )
}
