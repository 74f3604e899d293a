// The states of a link (docs/internals/sessions.md, "A silent connection").
import type { ErrorCode } from '@quorate/protocol'

/** Why a link has left service, or may have to. */
export interface Retirement {
  readonly code: ErrorCode
  readonly reason: string
}

export type LinkState =
  /** Calls no longer wait for a handshake that is `overdue`. A failure counts only if the application's work has waited for the link. */
  | { readonly name: 'opening' | 'overdue'; isNeeded: boolean }
  | { readonly name: 'ready' }
  /** A `paused` link holds its calls back while a standby dials the node. */
  | { readonly name: 'paused'; readonly why: Retirement }
  /** A `suspended` link has no successor yet, and may return to service. A `draining` link closes when its sent requests have ended. */
  | { readonly name: 'suspended' | 'draining' | 'closing' | 'closed'; readonly why: Retirement }

export const NEXT_STATES: Readonly<Record<LinkState['name'], readonly LinkState['name'][]>> = {
  opening: ['overdue', 'ready', 'closing', 'closed'],
  overdue: ['ready', 'closing', 'closed'],
  ready: ['paused', 'closing', 'closed'],
  paused: ['ready', 'suspended', 'closing', 'closed'],
  suspended: ['ready', 'draining', 'closing', 'closed'],
  draining: ['closing', 'closed'],
  closing: ['closed'],
  closed: [],
}
