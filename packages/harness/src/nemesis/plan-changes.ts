// Orders of an operator, given while other faults go on.
import type { PlanChange } from '@quorate/protocol'
import { waitFor } from '../lab/wait-for.ts'
import type { FaultContext } from './fault.ts'

/** Copies that other faults have destroyed are replaced first, one after the other, and each move may have to begin anew several times. */
export const PLAN_CHANGE_TIMEOUT_MS = 180_000

type OperatorContext = Pick<FaultContext, 'lab' | 'operator'>

/**
 * Resolves with true once the order is taken, with false if it certainly changed nothing. If its outcome is unknown, it is given again: the
 * order itself may be lost with the node that heard it, and the proof would wait for nothing.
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

/** Gives the order until it is taken, also after refusals. Rejects if it never is. */
export async function submitUntilAccepted(
  { lab, operator }: OperatorContext,
  change: PlanChange,
  what: string,
): Promise<void> {
  const submit = async (): Promise<true | null> => ((await operator.change(change)) === 'done' ? true : null)
  if ((await waitFor(submit, PLAN_CHANGE_TIMEOUT_MS, lab)) === null)
    throw new Error(`no node accepted the request to ${what}`)
}
