// Runs one row on one system, on real or emulated cores: its first seconds, the wait for its steady state, and the timed seconds.
import assert from 'node:assert/strict'
import { cpuMsOf } from '@quorate/harness'
import type { Loader, Report, Step } from '../../load/loader.ts'
import type { Workload } from '../../load/workloads.ts'
import { QuorateSystem } from '../../systems/quorate.ts'
import { pidsOf, type System } from '../../systems/system.ts'
import type { Emulation } from '../machines/emulation.ts'
import type { Round } from '../machines/results.ts'
import { factorFor, firstFactorFor, observe, type Observed } from '../machines/rounds.ts'
import type { Figures, Measured } from './results.ts'
import { cacheStateOf, secondsUntilSteady } from './steady-state.ts'
import { MAX_BYTES } from './subjects.ts'

/** The beginning of a load is reported separately, because Node compiles and the clients connect during it. */
const FIRST_SECONDS = 15
/** Only the end of a warm-up is throttled, so that the queues fill. The rest runs as fast as the real cores allow. */
const THROTTLED_WARM_SECONDS = 2
/** The factor suits the busiest of this many seconds, because checkpoints and compactions come in bursts. */
const RECENT_SECONDS = 3

type Sample = Report & Readonly<Record<'nodesCpuMs' | 'clientsCpuMs', number>>

const realClock = { factor: 1, nowMs: (): number => performance.now() }

/** With an emulation, the times are emulated. */
export interface Plan {
  readonly workload: Workload
  readonly seed: number
  /** The seconds of load from the beginning of the steady state to the timed seconds. */
  readonly warm: number
  /** The run waits for a steady state that it expects within this many seconds. */
  readonly steadyMax: number
  readonly seconds: number
  readonly emulation: Emulation | undefined
  /** Default: the smallest factor that the real cores allow. */
  readonly factor: number | undefined
}

/** `settleSeconds` is the least warm-up of new processes, and null if the processes have served another row. */
export async function measure(
  system: System,
  loader: Loader,
  plan: Plan,
  settleSeconds: number | null,
): Promise<Measured> {
  const { workload, seed, seconds, emulation } = plan
  const nodePids = pidsOf(system)
  const expectedSeconds = secondsUntilSteady(workload, system.evictions === undefined ? Infinity : MAX_BYTES)
  const waits = expectedSeconds <= plan.steadyMax
  const warmSecondsAfter = (steadySeconds: number): number =>
    Math.max(steadySeconds + plan.warm, settleSeconds ?? 0)
  const expectedWarmSeconds = warmSecondsAfter(waits ? Math.ceil(expectedSeconds) : 0)
  const evictions = async (): Promise<number> => (await system.evictions?.()) ?? 0
  const earlierEvictions = await evictions()
  // On a real clock, the first writes would stall the nodes, which then transfer no leaders for a while.
  emulation?.unthrottle(firstFactorFor(nodePids.length))
  await loader.startWorkload(workload, seed, expectedWarmSeconds + seconds)
  const clientsPid = loader.pid ?? assert.fail('the load generator did not start')
  const watch = watcherOf({ nodePids, clientsPid, countOperations: () => loader.step('count') }, plan)
  const sample = async (step: Step): Promise<Sample> => ({
    ...(await loader.step(step)),
    nodesCpuMs: cpuMsOf(nodePids),
    clientsCpuMs: cpuMsOf([clientsPid]),
  })
  const began = await sample('count')
  // An emulation does not throttle the beginning of a warm-up, so its first seconds would mean nothing.
  const firstSeconds = emulation === undefined ? Math.min(FIRST_SECONDS, expectedWarmSeconds) : 0
  await watch(firstSeconds, false)
  const firstFigures = figuresBetween(began, await sample('report'))
  const first = { seconds: firstSeconds, isCold: settleSeconds !== null, ...firstFigures }

  const elapsedSeconds = async (): Promise<number> => ((await loader.step('count')).atMs - began.atMs) / 1_000
  const stateNow = async (): Promise<ReturnType<typeof cacheStateOf>> =>
    cacheStateOf(workload, await elapsedSeconds(), (await evictions()) - earlierEvictions, waits)
  let reached = await stateNow()
  for (; reached === null; reached = await stateNow()) await watch(1, false)
  const { state, sinceSeconds } = reached
  const warmSeconds = warmSecondsAfter(sinceSeconds)
  const leftSeconds = warmSeconds - (await elapsedSeconds())
  await watch(leftSeconds - THROTTLED_WARM_SECONDS, false)
  await watch(Math.min(leftSeconds, THROTTLED_WARM_SECONDS), true)

  const before = await sample('reset')
  const samples = await watch(seconds, true)
  const after = await sample('count')
  // The calls in flight count for latencies and failures. For the rate, they would flatter a system that has a backlog.
  const figures = figuresBetween(before, after, await loader.step('stop'))
  emulation?.unthrottle(emulation.factor)
  const leaders = system instanceof QuorateSystem ? await system.leaders() : []
  return { warmSeconds, state, ...figures, leaders, samples, ...(firstSeconds > 0 && { first }) }
}

function figuresBetween(before: Sample, after: Sample, calls: Report = after): Figures {
  const { failed, dropped, p50Ms, p99Ms, maxMs } = calls
  const perMs = (field: keyof Sample): number => (after[field] - before[field]) / (after.atMs - before.atMs)
  const cores = { nodeCores: perMs('nodesCpuMs'), clientCores: perMs('clientsCpuMs') }
  return { served: 1_000 * perMs('completed'), failed, dropped, p50Ms, p99Ms, maxMs, ...cores }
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
