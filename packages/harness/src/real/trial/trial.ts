// Runs one trial: starts a store on a lab's machines, runs clients against it, injects faults, and produces a verdict.
import type { ConnectOptions } from '@quorate/client'
import type { Random } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  describeOperation,
  type Violation,
  type Evidence,
  type Finding,
} from '../../shared/check/violation.ts'
import type { RealLab } from '../lab/real-lab.ts'
import { waitingUntil } from '../../shared/os/waits.ts'
import { openContext } from '../../shared/workload/context.ts'
import { type Load, type RunContext, tallyOf, type Workload } from '../../shared/workload/workload.ts'
import { WorkloadCheck } from '../../shared/workload/workload-check.ts'
import type { Nemesis } from '../../shared/nemesis/fault.ts'
import { workloadClient } from '../../shared/store/client.ts'
import type { Store } from '../../shared/store/store.ts'
import { countHistory, type Operation } from '../../shared/history/history.ts'
import { TrialFaultRunner } from './faults.ts'
import { checkThresholds, type ThresholdInputs } from './thresholds.ts'
import { LeaderPoller } from './leader-poller.ts'
import { NearTrial } from './near-trial.ts'
import { timeUntilServed } from '../../shared/workload/probe.ts'
import type { TrialResult, Verdict } from './result.ts'
import type { FaultRecord } from '../../shared/history/run-events.ts'
import { type Script, type ScriptedLoad, ScriptSteps } from './script.ts'
import { startNodes } from './start-nodes.ts'

const SERVED_TIMEOUT_MS = 60_000
const SETTLE_TIMEOUT_MS = 60_000
/**
 * Baseline rates are measured for this fraction of the run, both before the first fault and after the last. The next two constants bound
 * that period.
 */
const BASELINE_FRACTION = 0.12
const BASELINE_MS_MIN = 2_000
const BASELINE_MS_MAX = 5_000
const BASELINE_MEASURED = 'the rate without faults is measured'
const FAILED_SHOWN_MAX = 5

export interface TrialPlan {
  readonly store: Store
  readonly lab: RealLab
  readonly workloads: readonly Workload[]
  readonly nemeses: readonly Nemesis[]
  /** The script's steps replace the nemesis rounds. Its clients run alongside those of the workloads. */
  readonly script?: Script
  /**
   * If true, half of the clients read through a near cache and get client faults. The run fails unless it exercises the near caches enough.
   */
  readonly hasNearCaches?: boolean | undefined
  /** The number of clients per workload. */
  readonly clients: number
  /** The time from the first operation to the last. */
  readonly lengthMs: number
  readonly seed: number
  /** The command that repeats this run. */
  readonly repeat: string
  readonly random: Random
  /** The maximum time allowed between healing a fault and serving all keys again. */
  readonly recoveryMsMax: number
  readonly progress: (text: string) => void
}

export interface TrialOutput {
  readonly result: TrialResult
  /** Times are in ms since the workloads started. */
  readonly history: readonly Operation[]
}

export async function runTrial(plan: TrialPlan): Promise<TrialOutput> {
  const { store, lab, script, lengthMs, random, progress } = plan
  const { machines } = lab
  const about = describePlan(plan)
  const connect = async (options?: ConnectOptions) => workloadClient(await store.connect(machines, options))
  let startedAtMs = performance.now()
  const now = (): number => performance.now() - startedAtMs
  const untilServed = (timeoutMs = SERVED_TIMEOUT_MS): Promise<number> =>
    waitingUntil('the store serves all keys', timeUntilServed(connect, timeoutMs))
  // The probe's timeout must exceed the recovery limit. Otherwise a store that never recovers would appear to have recovered in time.
  const untilRecovered = (): Promise<number> => untilServed(plan.recoveryMsMax + SERVED_TIMEOUT_MS)
  const faults = new TrialFaultRunner({ ...plan, now, untilServed: untilRecovered })
  for (const machine of machines) machine.install(store.command(machine, machines))
  faults.prepare()
  script?.prepare?.(machines)
  const bootstrapNodes = machines.slice(0, script?.bootstrapNodes)
  await startNodes(bootstrapNodes, async () => (await untilServed()) < SERVED_TIMEOUT_MS)
  if (script === undefined) progress(`the store is up; clients run for about ${lengthMs / 1_000} s`)

  const history: Operation[] = []
  const record = (operation: Operation): void => void history.push(operation)
  startedAtMs = performance.now()
  const leaders = new LeaderPoller(store, machines, now)
  const near = plan.hasNearCaches === true ? new NearTrial(store, machines, random) : undefined
  const { context, check } = openContext({ ...plan, machines, connect, record, near: near?.clients })
  const starting = startLoads(plan, context, record)
  const { checks, scripted } = await waitingUntil('the clients have started', starting)
  const loads = [...checks.values()]
  const rate = new RateMeter(() => history.length, now)
  const baselineMs = baselineMsOf(lengthMs)
  await waitingUntil(BASELINE_MEASURED, sleep(baselineMs))
  // Fail early, because a bug in a workload usually surfaces in its first steps.
  check()
  const before = rate.take()
  const steps = new ScriptSteps(script?.name ?? '', history, now)
  const faultPhase = scripted?.play(steps) ?? faults.run(lengthMs - 2 * baselineMs)
  await waitingUntil('the load ends', near?.during(faultPhase) ?? faultPhase)
  const during = rate.take()
  await waitingUntil(BASELINE_MEASURED, sleep(baselineMs))
  const rates = { before, during, after: rate.take() }
  const waitMs = isSlowByLoad(plan, faults.records) ? await untilServed() : 0
  if (waitMs > 0) progress(`without a fault all keys are served after ${waitMs.toFixed(0)} ms`)
  await Promise.all([...checks].map(([{ name }, load]) => waitingUntil(`${name} has stopped`, load.stop())))
  const endedMs = now()
  progress(`${history.length} operations; checking the history`)

  const violations = await violationsOf(checks, plan)
  const counts = countHistory(history)
  const seen = { faults: [...faults.records, ...steps.records], leaders: await leaders.end() }
  const missed =
    scripted === undefined
      ? thresholdFindingsOf(plan, { rates, faults: faults.records, unknown: counts.info, waitMs })
      : unexpectedFailures(history, scripted).map((violation) => toFinding(violation, startedAtMs))
  const nearEnd = await near?.end(history)
  const unmet = [...missed, ...(nearEnd?.lacks ?? []), ...loads.flatMap((load) => load.lacks?.(seen) ?? [])]
  const result: TrialResult = {
    verdict: verdictOf(violations, unmet),
    ...about,
    linearizable:
      violations.length > 0 ? [] : names([...checks.keys()].filter((one) => one.isLinearizable())),
    lengthMs: endedMs,
    counts,
    rates,
    ...seen,
    ...(nearEnd && { near: nearEnd.near }),
    tally: tallyOf(loads),
    findings: [...violations.map((violation) => toFinding(violation, startedAtMs)), ...unmet],
  }
  return { result, history: history.map((operation) => shifted(operation, startedAtMs)) }
}

/** Starts the workloads and then the script, each with a check of its own. */
async function startLoads(
  { workloads, script, lab }: TrialPlan,
  context: RunContext,
  record: (operation: Operation) => void,
): Promise<{ checks: Map<WorkloadCheck, Load>; scripted?: ScriptedLoad }> {
  const checks = new Map<WorkloadCheck, Load>()
  for (const workload of workloads) {
    const check = new WorkloadCheck(workload.name, context)
    checks.set(check, await workload.start(check.context))
  }
  if (script === undefined) return { checks }
  const check = new WorkloadCheck(script.name, context)
  const scripted = await script.start({ ...check.context, machines: lab.machines, record })
  return { checks: checks.set(check, scripted), scripted }
}

async function violationsOf(
  checks: ReadonlyMap<WorkloadCheck, Load>,
  { store, lab }: TrialPlan,
): Promise<Violation[]> {
  const violations: Violation[] = []
  for (const [check, load] of checks)
    violations.push(...(await waitingUntil(`${check.name} is judged`, check.judge(load))))
  const differences = await waitingUntil(
    'the replicas are compared',
    store.settle?.(lab.machines, SETTLE_TIMEOUT_MS),
  )
  return [...violations, ...(differences ?? [])]
}

/** Returns the part of the result that is known before the trial begins. */
function describePlan({ store, lab, workloads, nemeses, script, clients, seed, repeat }: TrialPlan) {
  const scripts = script === undefined ? [] : [script]
  return {
    store: store.name,
    workloads: names([...workloads, ...scripts]),
    nemeses: names([...nemeses, ...scripts]),
    nodes: lab.machines.length,
    clients,
    seed,
    repeat,
    startedAt: new Date().toISOString(),
    isolation: { network: lab.network.kind, disks: lab.machines[0]?.disk.kind ?? 'folder' },
  }
}

/**
 * Checks that no operation failed or had an unknown outcome while the nodes were changed one at a time. A script needs no other threshold,
 * because its steps verify their own effects.
 */
function unexpectedFailures(history: readonly Operation[], load: ScriptedLoad): Violation[] {
  const failed = history.filter(
    (operation) => operation.type !== 'ok' && load.allowsFailure?.(operation) !== true,
  )
  if (failed.length === 0) return []
  const message = `${failed.length} operations failed or have an unknown outcome, expected none`
  return [{ checker: 'outcome', message, operations: failed.slice(0, FAILED_SHOWN_MAX) }]
}

const names = (items: readonly { readonly name: string }[]): string[] => items.map(({ name }) => name)

const baselineMsOf = (lengthMs: number): number =>
  Math.min(BASELINE_MS_MAX, Math.max(BASELINE_MS_MIN, lengthMs * BASELINE_FRACTION))

const thresholdFindingsOf = (
  plan: TrialPlan,
  seen: Pick<ThresholdInputs, 'rates' | 'faults' | 'unknown' | 'waitMs'>,
): Finding[] =>
  checkThresholds({ ...plan, ...seen, nemeses: names(plan.nemeses), isAlwaysServed: isAlwaysServed(plan) })

/** Returns whether the load may explain a slow recovery, since an overloaded store also delays the probe. */
const isSlowByLoad = ({ workloads, recoveryMsMax }: TrialPlan, faults: readonly FaultRecord[]): boolean =>
  workloads.some(({ overloads }) => overloads === true) &&
  faults.some(({ recoveryMs }) => (recoveryMs ?? 0) > recoveryMsMax)

/** Returns whether the plan guarantees that a majority is always available, and that clients reach it and retry lost requests. */
const isAlwaysServed = ({ store, workloads, nemeses, hasNearCaches }: TrialPlan): boolean =>
  hasNearCaches !== true &&
  store.features.includes('quorate') &&
  workloads.every(({ overloads, hasShortTimeouts }) => overloads !== true && hasShortTimeouts !== true) &&
  nemeses.every((nemesis) => nemesis.sparesMajority === true)

/** Measures operations per second between successive calls of `take`. */
class RateMeter {
  readonly #count: () => number
  readonly #now: () => number
  #from: { readonly count: number; readonly ms: number }

  constructor(count: () => number, now: () => number) {
    this.#count = count
    this.#now = now
    this.#from = { count: count(), ms: now() }
  }

  take(): number {
    const { count, ms } = this.#from
    this.#from = { count: this.#count(), ms: this.#now() }
    return ((this.#from.count - count) / Math.max(1, this.#from.ms - ms)) * 1_000
  }
}

function verdictOf(violations: readonly Violation[], failed: readonly Finding[]): Verdict {
  if (violations.some(({ isUndecided }) => isUndecided !== true)) return 'illegal'
  if (violations.length > 0) return 'unknown'
  return failed.length > 0 ? 'failed' : 'ok'
}

export function toFinding(violation: Violation, startedAtMs: number): Finding {
  const { checker, message, operations, suspects = [], refutesLinearizability } = violation
  const evidence = operations.map((operation): Evidence => {
    const own = shifted(operation, startedAtMs)
    return suspects.includes(operation) ? { ...own, isSuspect: true } : own
  })
  return {
    by: checker,
    message,
    operations: evidence.map((one) => describeOperation(one)),
    evidence,
    ...(refutesLinearizability === true && { refutesLinearizability }),
  }
}

/** Returns the operation with its times relative to the start of the workloads. */
function shifted(operation: Operation, startedAtMs: number): Operation {
  const { callMs, returnMs } = operation
  return {
    ...operation,
    callMs: callMs - startedAtMs,
    returnMs: returnMs === null ? null : returnMs - startedAtMs,
  }
}
