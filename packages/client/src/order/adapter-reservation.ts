// Gives an adapter's write, which has to read first, its place in the order of the key's calls.
import type { KeyReservation, ReservedFor } from '@quorate/protocol'
import type { Key } from '../api/options.ts'
import type { KeyQueues } from './key-queues.ts'

export function reserveForAdapter(queues: KeyQueues, key: Key, kind: ReservedFor): KeyReservation {
  // Deletes need no order among themselves. If each waited for the one before, a key that is deleted often would fall behind for ever.
  const places = kind === 'set' ? queues.reserve([key]) : queues.reserve([key], 'commuting', Infinity)
  return { within: (start) => queues.within(places, start), release: () => queues.release(places) }
}
