// Submits an operator's plan changes while other faults are active.
import type { PlanChange } from '@quorate/protocol'
import { waitFor } from '../lab/wait-for.ts'
import type { FaultContext } from './fault.ts'

/**
 * Generous, because replicas destroyed by other faults are replaced first, one at a time, and each move may have to restart several times.
 */
export const PLAN_CHANGE_TIMEOUT_MS = 180_000

type OperatorContext = Pick<FaultContext, 'lab' | 'operator'>

/**
 * Resolves with true once the change is accepted, or false if it definitely had no effect. After an unknown outcome the change is
 * resubmitted, because it may have been lost with the node that received it, and `proof` would then wait in vain.
 */
export async function submitChange({ lab, operator }: OperatorContext, change: PlanChange): Promise<boolean> {
  let mayBeAccepted = false
  const submit = async (): Promise<boolean | null> => {
    const outcome = await operator.change(change)
    if (outcome === 'done') return true
    mayBeAccepted ||= outcome === 'unknown'
    return mayBeAccepted ? null : false
  }
  return (await waitFor(submit, PLAN_CHANGE_TIMEOUT_MS, lab)) ?? true
}

/** Resubmits the change until it is accepted, even after refusals. Rejects on timeout. */
export async function submitUntilAccepted(
  { lab, operator }: OperatorContext,
  change: PlanChange,
  what: string,
): Promise<void> {
  const submit = async (): Promise<true | null> => ((await operator.change(change)) === 'done' ? true : null)
  if ((await waitFor(submit, PLAN_CHANGE_TIMEOUT_MS, lab)) === null)
    throw new Error(`no node accepted the request to ${what}`)
}
