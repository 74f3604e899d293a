// Orders of an operator, given while other faults go on.
import type { PlanChange } from '@quorate/protocol'
import { waitFor } from '../lab/wait-for.ts'
import type { FaultContext } from './fault.ts'

/** Copies that other faults have destroyed are replaced first, one after the other, and each move may have to begin anew several times. */
export const CARRIED_OUT_MS_MAX = 180_000

type Ordering = Pick<FaultContext, 'lab' | 'operator'>

/**
 * Resolves with true once the order is taken, with false if it certainly changed nothing. If its outcome is unknown, it is given again: the
 * order itself may be lost with the node that heard it, and the proof would wait for nothing.
 */
export async function order({ lab, operator }: Ordering, change: PlanChange): Promise<boolean> {
  let mayBeTaken = false
  const give = async (): Promise<boolean | null> => {
    const outcome = await operator.change(change)
    if (outcome === 'done') return true
    mayBeTaken ||= outcome === 'unknown'
    return mayBeTaken ? null : false
  }
  return (await waitFor(give, CARRIED_OUT_MS_MAX, lab)) ?? true
}

/** Gives the order until it is taken, also after refusals. Rejects if it never is. */
export async function insist({ lab, operator }: Ordering, change: PlanChange, what: string): Promise<void> {
  const give = async (): Promise<true | null> => ((await operator.change(change)) === 'done' ? true : null)
  if ((await waitFor(give, CARRIED_OUT_MS_MAX, lab)) === null)
    throw new Error(`no node accepted the request to ${what}`)
}
