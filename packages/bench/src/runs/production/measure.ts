// Runs one row on one system, on real or emulated cores.
import assert from 'node:assert/strict'
import { cpuMsOf } from '@quorate/harness'
import type { Loader } from '../../load/loader.ts'
import type { Workload } from '../../load/workloads.ts'
import { QuorateSystem } from '../../systems/quorate.ts'
import { pidsOf, type System } from '../../systems/system.ts'
import type { Emulation } from '../machines/emulation.ts'
import type { Round } from '../machines/results.ts'
import { factorFor, firstFactorFor, observe, type Observed } from '../machines/rounds.ts'
import type { Figures } from './results.ts'

/** Only the end of a warm-up is throttled, so that the queues fill. The rest runs as fast as the real cores allow. */
const THROTTLED_WARM_SECONDS = 2
/** The factor suits the busiest of this many seconds, because checkpoints and compactions come in bursts. */
const RECENT_SECONDS = 3

const realClock = { factor: 1, nowMs: (): number => performance.now() }

/** With an emulation, the times are emulated. */
export interface Plan {
  readonly workload: Workload
  readonly seed: number
  readonly warmSeconds: number
  readonly seconds: number
  readonly emulation: Emulation | undefined
  /** Default: the smallest factor that the real cores allow. */
  readonly factor: number | undefined
}

export async function measure(system: System, loader: Loader, plan: Plan): Promise<Figures> {
  const { workload, seed, warmSeconds, seconds, emulation } = plan
  const nodePids = pidsOf(system)
  // On a real clock, the first writes would stall the nodes, which then transfer no leaders for a while.
  emulation?.unthrottle(firstFactorFor(nodePids.length))
  await loader.startWorkload(workload, seed, warmSeconds + seconds)
  const clientsPid = loader.pid ?? assert.fail('the load generator did not start')
  const watch = watcherOf({ nodePids, clientsPid, countOperations: () => loader.step('count') }, plan)
  const sample = async (step: 'reset' | 'count') => ({
    ...(await loader.step(step)),
    nodesCpuMs: cpuMsOf(nodePids),
    clientsCpuMs: cpuMsOf([clientsPid]),
  })
  await watch(warmSeconds - THROTTLED_WARM_SECONDS, false)
  await watch(Math.min(warmSeconds, THROTTLED_WARM_SECONDS), true)
  const before = await sample('reset')
  const samples = await watch(seconds, true)
  const after = await sample('count')
  // The calls in flight count for latencies and failures. For the rate, they would flatter a system that has a backlog.
  const { failed, dropped, p50Ms, p99Ms, maxMs } = await loader.step('stop')
  emulation?.unthrottle(emulation.factor)
  const elapsedMs = after.atMs - before.atMs
  return {
    served: (1_000 * after.completed) / elapsedMs,
    failed,
    dropped,
    p50Ms,
    p99Ms,
    maxMs,
    nodeCores: (after.nodesCpuMs - before.nodesCpuMs) / elapsedMs,
    clientCores: (after.clientsCpuMs - before.clientsCpuMs) / elapsedMs,
    leaders: system instanceof QuorateSystem ? await system.leaders() : [],
    samples,
  }
}

/** Returns a function that observes the running load second by second, and adapts an emulation's factor to it. */
function watcherOf(
  observed: Observed,
  { emulation, factor }: Plan,
): (seconds: number, isThrottled: boolean) => Promise<Round[]> {
  const clock = emulation ?? realClock
  const all: Round[] = []
  // Nodes without a throttle spend spare time on smaller batches, so they would seem to need an ever larger factor.
  const unthrottledMax = firstFactorFor(observed.nodePids.length, 1)
  const needed = (factorMin?: number): number =>
    all.length === 0
      ? firstFactorFor(observed.nodePids.length)
      : Math.max(...all.slice(-RECENT_SECONDS).map((sample) => factorFor(sample, factorMin)))
  return async (seconds, isThrottled) => {
    const first = all.length
    // The time is rounded to whole samples, because the commands between them take some time too.
    for (const lastMs = clock.nowMs() + 1_000 * (seconds - 0.5); clock.nowMs() < lastMs;) {
      if (isThrottled) emulation?.throttle(factor ?? needed())
      else emulation?.unthrottle(Math.min(needed(1), unthrottledMax))
      all.push(await observe(clock, [observed], 1_000 * clock.factor))
    }
    return all.slice(first)
  }
}
