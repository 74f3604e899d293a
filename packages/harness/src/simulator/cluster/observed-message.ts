// Describes the messages between nodes that matter for elections and replication, as observed on the wire.
import { decodePeerFrame, type GroupMessage, type PeerFrame, peerFrameTypes } from '@quorate/protocol'

export interface ObservedMessage {
  readonly timeMs: number
  readonly from: string
  readonly to: string
  readonly group: number
  readonly text: string
}

/**
 * Decodes a frame between nodes. Returns null for an invalid frame, which is left to its receiver to reject, and for a frame that `wanted`
 * excludes, which is usually a heartbeat or its response.
 */
export function readPeerFrame(bytes: Uint8Array, wanted: 'messages' | 'all'): PeerFrame | null {
  if (wanted === 'messages' && bytes[0] !== peerFrameTypes.messages) return null
  try {
    return decodePeerFrame(bytes)
  } catch {
    return null
  }
}

/** Returns the frame's election, replication and snapshot messages, if it has any. */
export function observeFrame(timeMs: number, from: string, to: string, frame: PeerFrame): ObservedMessage[] {
  const observed: ObservedMessage[] = []
  const emit = (group: number, text: string | null): void => {
    if (text !== null) observed.push({ timeMs, from, to, group, text })
  }
  if (frame.type === 'messages') for (const message of frame.messages) emit(message.group, describe(message))
  else if (frame.type === 'snapshotChunk' && frame.last)
    emit(frame.group, `snapshot up to ${frame.snapshot.index} t${frame.term}`)
  else if (frame.type === 'snapshotAnswer' && frame.outcome !== 'more')
    emit(frame.group, `snapshot ${frame.outcome}`)
  return observed
}

function describe({ message }: GroupMessage): string | null {
  switch (message.type) {
    case 'voteRequest':
      return `${message.preVote ? 'pre-vote' : 'vote'}? t${message.term} log ${message.lastIndex}@t${message.lastTerm}`
    case 'voteReply':
      return `${message.preVote ? 'pre-vote' : 'vote'} ${message.granted ? 'granted' : 'refused'} t${message.term}`
    case 'appendRequest': {
      const { previousIndex, entries, term, commitIndex } = message
      if (entries.length === 0) return null
      return `append ${previousIndex + 1}..${previousIndex + entries.length} t${term} commit ${commitIndex}`
    }
    case 'appendAccepted':
      return `holds ..${message.matchIndex} t${message.term}`
    case 'appendRejected':
      return `rejects ${message.rejectedIndex} t${message.term}`
    case 'timeoutNow':
      return `campaign now t${message.term}`
    case 'termNotice':
      return `newer term t${message.term}`
  }
}
