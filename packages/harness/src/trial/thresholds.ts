// What a run has to show besides a legal history. Without these a store that never answers would pass.
import type { FaultRecord, Finding, TrialResult } from './result.ts'

/** Operations per second for each client, before the faults and after them. Stores do more than that even on a machine that is very busy. */
const RATE_PER_CLIENT_MIN = 0.25
/** After healing, a store does at least this share of what it did before. */
const RATE_KEPT_MIN = 0.25

export interface ThresholdInputs {
  readonly clients: number
  readonly nemeses: readonly string[]
  readonly rates: TrialResult['rates']
  readonly faults: readonly FaultRecord[]
  readonly recoveryMsMax: number
  /** What it took without any fault until all keys were served, because of the load alone. */
  readonly waitMs: number
  /** Operations whose outcome nobody knows. */
  readonly unknown: number
  /** No fault of the run hurt a majority, and the clients repeat what was lost. */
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
