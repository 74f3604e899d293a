// Membership change requests from operators or tests, and the reasons for which the meta group's leader refuses them.
import type { BanCommand, MembershipCommand, MetaState, Refusal } from '@quorate/cluster'

/** `NOT_LEADER`: nothing happened, so retry at the meta group's leader. `UNKNOWN`: the change may still happen. */
export type MembershipRefusal = Refusal | 'NOT_LEADER' | 'OVERLOADED' | 'UNKNOWN'

/** Thrown if a membership change was not accepted. */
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

/** A request to replace the whole plan. */
export interface PlanRequest {
  readonly type: 'plan'
  /**
   * Returns the new plan's text, or null for no change. It is called only after all earlier changes have been applied to `state`. Otherwise
   * concurrent operators would overwrite each other's changes.
   */
  readonly textFor: (state: MetaState) => string | null
}

/**
 * Exactly one of `accepted` and `refused` is called, once. `accepted` receives the command's log index, which becomes the id of the change.
 */
export interface MembershipRequest {
  readonly command: MembershipCommand | BanCommand | PlanRequest
  readonly accepted: (id: number) => void
  readonly refused: (code: MembershipRefusal) => void
}
