// A request for a change of members, by an operator or a test, and how the meta group's leader refuses it.
import type { BanCommand, MembershipCommand, MetaState, Refusal } from '@quorate/cluster'

/** `NOT_LEADER`: nothing happened, and the node that leads the meta group has to be asked. `UNKNOWN`: the change may still happen. */
export type MembershipRefusal = Refusal | 'NOT_LEADER' | 'OVERLOADED' | 'UNKNOWN'

/** Thrown if a change of members was not accepted. */
export class MembershipRefusedError extends Error {
  /** Always `MembershipRefusedError`. */
  override readonly name = 'MembershipRefusedError'
  /** Why the change was not accepted. After `UNKNOWN` it may still happen. */
  readonly code: MembershipRefusal

  constructor(code: MembershipRefusal, message: string) {
    super(message)
    this.code = code
  }
}

/** A change of the plan, which replaces all of it. */
export interface PlanRequest {
  readonly type: 'plan'
  /**
   * Computes the new plan from a state that includes all earlier changes, so that concurrent operators do not overwrite each other. Returns
   * null for no change.
   */
  readonly textFor: (state: MetaState) => string | null
}

/**
 * Exactly one of its functions is called, once: `accepted` with the log index of the command, which becomes the change's id, or `refused`.
 */
export interface MembershipRequest {
  readonly command: MembershipCommand | BanCommand | PlanRequest
  readonly accepted: (id: number) => void
  readonly refused: (code: MembershipRefusal) => void
}
