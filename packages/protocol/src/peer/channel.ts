// Assigns each frame to one of the three connections of a peer link, so that bulk data never delays urgent frames.
import type { Channel, GroupMessage, PeerFrame } from './peer-frame.ts'
import { unreachable } from '../unreachable.ts'

export const channels: readonly Channel[] = ['control', 'append', 'bulk']

/**
 * Empty appends use the append channel too. Otherwise they could overtake earlier appends and be rejected for the missing entries, which
 * would make the leader resend everything in flight.
 */
export function channelOf({ message }: GroupMessage): Channel {
  return message.type === 'appendRequest' ? 'append' : 'control'
}

/** Returns whether a frame may arrive on this channel of an established link. Frames of the handshake and of the accepting side never may. */
export function isAllowedOnChannel(frame: PeerFrame, channel: Channel): boolean {
  switch (frame.type) {
    case 'probe':
      return true
    case 'messages':
      return channel !== 'bulk' && frame.messages.every((message) => channelOf(message) === channel)
    case 'snapshotChunk':
    case 'bus':
    case 'busAck':
      return channel === 'bulk'
    case 'heartbeat':
    case 'heartbeatAnswer':
    case 'readRound':
    case 'map':
    case 'join':
    case 'snapshotAnswer':
    case 'stateHash':
    case 'excluded':
    case 'metaReport':
    case 'load':
    case 'addressHint':
    case 'plan':
    case 'operate':
    case 'operated':
    case 'findings':
    case 'silences':
    case 'space':
    case 'slotMoves':
    case 'slotRequest':
      return channel === 'control'
    case 'slotAnswer':
      // Answers with rows use the bulk channel, so that they do not delay urgent frames.
      return channel === ('entries' in frame.answer ? 'bulk' : 'control')
    case 'hello':
    case 'welcome':
    case 'unwelcome':
    case 'progress':
    case 'readRoundAnswer':
      return false
    default:
      return unreachable(frame)
  }
}
