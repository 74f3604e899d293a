// Adds the fields that every input to the Raft core must carry: the time and a random number.
import type { Input } from '@quorate/raft'

type WithoutMoment<T> = T extends unknown ? Omit<T, 'now' | 'draw'> : never
export type ReplicaInput = WithoutMoment<Input>

/**
 * Completes an input. Frequent input types are copied field by field, because a spread over so many object shapes costs as much as a whole
 * step of the Raft core.
 */
export function completeInput(input: ReplicaInput, now: number, draw: number): Input {
  switch (input.type) {
    case 'message':
      return { type: 'message', from: input.from, message: input.message, now, draw }
    case 'propose':
      return { type: 'propose', bytes: input.bytes, now, draw }
    case 'persisted':
      return { type: 'persisted', number: input.number, now, draw }
    case 'applied':
      return { type: 'applied', index: input.index, now, draw }
    case 'confirmed': {
      const { from, term, round, sentAt } = input
      return { type: 'confirmed', from, term, round, sentAt, now, draw }
    }
    case 'heartbeat': {
      const { from, term, commitIndex } = input
      return { type: 'heartbeat', from, term, commitIndex, now, draw }
    }
    case 'read':
      return { type: 'read', round: input.round, tag: input.tag, now, draw }
    case 'tick':
      return { type: 'tick', now, draw }
    case 'compacted':
    case 'leaderLost':
    case 'proposeConfiguration':
    case 'snapshotFailed':
    case 'snapshotInstalled':
    case 'snapshotSent':
    case 'stepDown':
    case 'transferLeadership':
    case 'unavailable':
      return { ...input, now, draw }
  }
}
