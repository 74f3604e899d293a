// The states of a link, and the steps between them (docs/internals/sessions.md, "A silent connection").
import assert from 'node:assert/strict'
import type { ErrorCode } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { WelcomingNode } from './frame-channel.ts'

/** Why a link has left service, or may have to. */
export interface LinkFault {
  readonly code: ErrorCode
  readonly reason: string
  /** Whether the connection works, but has a backlog (`BacklogDetector`). */
  readonly isBlocked: boolean
}

export const SILENT: LinkFault = { code: 'TIMEOUT', reason: 'the node stopped responding', isBlocked: false }
export const BLOCKED: LinkFault = {
  code: 'TIMEOUT',
  reason: 'the connection is too slow for the calls that have timed out on it',
  isBlocked: true,
}

/** One period in which a link is in service. It begins with the welcome, or when a suspended link returns. */
export interface ServicePeriod {
  readonly node: WelcomingNode
  /** The last request id before the period. The near cache leases that earlier requests were granted may have been released. */
  readonly afterId: number
}

/** The first fault that took a link out of service. Later faults do not replace it. */
export interface Retirement extends LinkFault {
  /** The ids of the near cache leases that the link held, until the next link to the node releases them. */
  readonly holders: number[]
}

export type LinkState =
  /** Calls no longer wait for a handshake that is `overdue`. A failure counts only if the application's work has waited for the link. */
  | { readonly name: 'opening' | 'overdue'; isNeeded: boolean; readonly timer: Timer }
  | { readonly name: 'ready'; readonly service: ServicePeriod }
  /** A `paused` link holds its calls back while a standby dials the node. */
  | { readonly name: 'paused'; readonly service: ServicePeriod; readonly fault: LinkFault }
  /** A `suspended` link has no successor yet, and may return to service. */
  | { readonly name: 'suspended'; readonly node: WelcomingNode; readonly retirement: Retirement }
  /** A `draining` link closes when its sent requests have ended. */
  | { readonly name: 'draining' | 'closing' | 'closed'; readonly retirement: Retirement }

const NEXT_STATES: Readonly<Record<LinkState['name'], readonly LinkState['name'][]>> = {
  opening: ['overdue', 'ready', 'closing', 'closed'],
  overdue: ['ready', 'closing', 'closed'],
  ready: ['paused', 'closing', 'closed'],
  paused: ['ready', 'suspended', 'closing', 'closed'],
  suspended: ['ready', 'draining', 'closing', 'closed'],
  draining: ['closing', 'closed'],
  closing: ['closed'],
  closed: [],
}

/** Asserts that a link may take this step. */
export function assertTransition(from: LinkState, to: LinkState): void {
  assert(NEXT_STATES[from.name].includes(to.name), `a link cannot go from ${from.name} to ${to.name}`)
  if ('service' in from && 'service' in to)
    assert(from.service === to.service, 'a pause does not end the period of service')
  if ('retirement' in from && 'retirement' in to)
    assert(from.retirement === to.retirement, 'a link keeps the fault for which it left service')
}

export function isBlockedState(state: LinkState): boolean {
  if (state.name === 'paused') return state.fault.isBlocked
  return 'retirement' in state && state.retirement.isBlocked
}
