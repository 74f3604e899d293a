// Passes each frame that follows the handshake to the part of the link that it concerns.
import type { ServerFrame } from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'
import type { LinkEvents } from './link-events.ts'
import type { LinkParts } from './link-parts.ts'

/** Throws if the connection has to be closed. */
export function routeFrame(
  frame: Exclude<ServerFrame, { type: 'welcome' | 'unwelcome' }>,
  link: LinkParts,
  links: Pick<LinkEvents<unknown>, 'map' | 'mapEpoch' | 'granted'>,
  topology: Topology,
): void {
  switch (frame.type) {
    case 'replies':
      for (const reply of frame.replies) {
        if (reply.type === 'invalidation' || reply.type === 'renewed') link.near?.notice(reply)
        else if (!link.calls.receive(reply)) {
          link.backlog.answered(reply.requestId)
          link.direct.receive(reply)
        }
      }
      link.near?.ackInvalidations()
      return links.mapEpoch(frame.mapEpoch)
    case 'map':
      return links.map(frame.map)
    case 'hints':
      // The node is about to refuse requests for slots that have moved. These hints give the slots' new shards.
      for (const hint of frame.hints) topology.follow(hint)
      return
    case 'grants':
      // Buffer only the grants (proofs of ownership) of sessions that are not open yet. A grant can also arrive for an open session, if
      // the node learned of this client's token late.
      return link.grants.add(frame.grants.filter((grant) => !links.granted(grant)))
    case 'locks':
      if (frame.answers.length === 0) link.backlog.pong(link.calls.isReceivingLargeReply)
      return link.locks.receive(frame.answers)
    case 'status':
    case 'operated':
    case 'copied':
      return link.adminRequests.answered(frame)
    case 'begun':
    case 'changes':
    case 'ended':
    case 'progress':
      return link.watches.notice(frame)
    case 'admin':
      // This client never sends the request that this frame answers.
      return
  }
}
