// The thresholds that a run must reach in addition to having a legal history. Without them, a store that never responds would pass.
import type { TrialResult } from './result.ts'
import type { Finding } from '../../shared/check/violation.ts'
import type { FaultRecord } from '../../shared/history/run-events.ts'

/** Minimum operations per second and client, before and after the faults. Stores exceed this even on a very busy machine. */
const RATE_PER_CLIENT_MIN = 0.25
/** After healing, a store must reach at least this fraction of its rate before the faults. */
const RATE_KEPT_MIN = 0.25

export interface ThresholdInputs {
  readonly clients: number
  readonly nemeses: readonly string[]
  readonly rates: TrialResult['rates']
  readonly faults: readonly FaultRecord[]
  readonly recoveryMsMax: number
  /** How long it took to serve all keys under load without any fault. This is added to the recovery limit. */
  readonly waitMs: number
  /** The number of operations with an unknown outcome. */
  readonly unknown: number
  /** True if no fault affected a majority and the clients retry lost requests. */
  readonly isAlwaysServed: boolean
}

export function checkThresholds(inputs: ThresholdInputs): Finding[] {
  const { clients, nemeses, rates, faults, waitMs, unknown, isAlwaysServed } = inputs
  const recoveryMsMax = inputs.recoveryMsMax + waitMs
  const findings: Finding[] = []
  const find = (by: string, message: string): void => void findings.push({ by, message, operations: [] })
  const min = clients * RATE_PER_CLIENT_MIN
  if (rates.before < min)
    find('rate', `${rates.before.toFixed(0)} operations/s before the faults, expected at least ${min}`)
  const kept = Math.max(min, rates.before * RATE_KEPT_MIN)
  if (rates.after < kept)
    find('rate', `${rates.after.toFixed(0)} operations/s after healing, expected at least ${kept.toFixed(0)}`)
  if (isAlwaysServed && unknown > 0)
    find('outcome', `${unknown} operations have an unknown outcome, though a majority was always available`)
  for (const nemesis of nemeses)
    if (!faults.some((fault) => fault.nemesis === nemesis)) find('proof', `${nemesis} was never injected`)
  for (const { what, proof, problem = null } of faults)
    if (proof === null || problem !== null) find('proof', `${what}: ${problem ?? 'had no effect'}`)
  for (const { what, recoveryMs } of faults)
    if (recoveryMs !== null && recoveryMs > recoveryMsMax)
      find(
        'recovery',
        `${what}: ${recoveryMs.toFixed(0)} ms until all keys were served, expected at most ${recoveryMsMax.toFixed(0)}`,
      )
  return findings
}
