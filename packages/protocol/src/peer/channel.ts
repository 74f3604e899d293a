// Says on which of the three connections of a link a frame travels, so that urgent frames never wait behind data.
import type { Channel, GroupMessage, PeerFrame } from '../peer-frame.ts'
import { unreachable } from '../unreachable.ts'

export const channels: readonly Channel[] = ['control', 'append', 'bulk']

/**
 * Appends without entries travel with the others. An empty one that overtook them would find their entries missing and be rejected, and
 * everything on its way would be sent again.
 */
export function channelOf({ message }: GroupMessage): Channel {
  return message.type === 'appendRequest' ? 'append' : 'control'
}

/** Whether a frame of an open link may come on this connection. Greetings and `progress` never may. */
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
    case 'map':
    case 'join':
    case 'snapshotAnswer':
    case 'stateHash':
    case 'excluded':
    case 'metaReport':
    case 'load':
    case 'demand':
    case 'addressHint':
    case 'plan':
    case 'operate':
    case 'operated':
    case 'findings':
    case 'silences':
    case 'slotMoves':
    case 'slotRequest':
      return channel === 'control'
    case 'slotAnswer':
      // Rows never delay what is urgent.
      return channel === ('entries' in frame.answer ? 'bulk' : 'control')
    case 'hello':
    case 'welcome':
    case 'unwelcome':
    case 'progress':
      return false
    default:
      return unreachable(frame)
  }
}
