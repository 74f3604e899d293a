// The workload of a run with `--upgrade`, in which the level rises amid faults instead of before them.
import { isRaised } from '../../shared/nemesis/upgrades.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { longKeys } from '../../shared/workload/long-keys.ts'
import type { DrawnWorkload } from './swarm.ts'

const POLL_MS = 20
/** The fault `raise-level` gets this long. If it finds no occasion, the first long key raises the level. */
const OPERATOR_MS_MAX = 1_000

/** Returns the workloads with `long-keys` delayed until the raise, which is due `raiseAtMs` after the start of the load. */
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
    return longKeys.start(context)
  }
  return mix.map((drawn) =>
    drawn.workload === longKeys ? { ...drawn, workload: { ...longKeys, start } } : drawn,
  )
}
