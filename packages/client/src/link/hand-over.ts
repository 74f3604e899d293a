// Decides which requests leave a silent or blocked link for its successor (docs/internals/sessions.md, "A blocked connection").
import type { Request } from '../calls/call.ts'
import type { AttemptEvents } from './attempt-events.ts'
import type { LinkParts } from './link-parts.ts'
import { isLargeRequest, readsValues } from './request-kinds.ts'

/**
 * Whether a new connection would help a blocked link. It would not if the backlog begins with something large that cannot stay, because
 * that would start over on each connection.
 */
export function isWorthReplacing(link: LinkParts): boolean {
  const large = link.calls.requests.find(
    (request) => request.state === 'sent' && isLargeRequest(request) && !mayStay(link, request),
  )
  const firstId = Math.min(large?.id ?? Infinity, link.watches.waitingAfterId, link.adminRequests.oldestId)
  return link.backlog.hasAbandonedUpTo(firstId)
}

/** Sends the calls that have no prospect on the link to its successor. */
export function handOverCalls(
  link: LinkParts & { readonly isBlocked: boolean },
  isSilent: boolean,
  events: AttemptEvents,
): void {
  for (const request of link.calls.requests) {
    const leaves = link.isBlocked && !mayStay(link, request)
    if (!leaves && !isSilent && request.state !== 'queued') continue
    const calls = leaves && request.state === 'sent' ? link.calls.end(request) : Array.from(request.calls)
    for (const call of calls) events.superseded(call, request, 'TIMEOUT')
  }
}

/**
 * Whether the request stays on a blocked link, because its reply may be the large value that is arriving. A write that stayed would undo
 * newer ones. A late request for a lock would take it again after its release, so the connection must then not stay open at all.
 */
const mayStay = ({ backlog, locks }: LinkParts, request: Request): boolean =>
  readsValues(request) && request.id <= backlog.lastIdBeforePing && !locks.isAcquireInTransit
