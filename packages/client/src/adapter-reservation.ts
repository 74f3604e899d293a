// Gives an adapter's write, which has to read first, its place in the order of the key's calls.
import type { KeyReservation, ReservedFor } from '@quorate/protocol'
import type { Key } from './api/options.ts'
import type { QuorateCacheOptions } from './cache-options.ts'

export function reserveForAdapter(
  { clientOperations: { order }, removals }: QuorateCacheOptions,
  key: Key,
  kind: ReservedFor,
): KeyReservation {
  // The repeat of an earlier, failed removal must not get behind the place, where it would undo the write.
  if (kind === 'steps') removals.sendAhead(key)
  const resumeRepeats = kind === 'set' ? removals.pauseRepeats(key) : null
  // Deletes need no order among themselves. If each waited for the one before, a key that is deleted often would fall behind for ever.
  const places = order.reserve(
    [key],
    kind === 'delete' ? 'commuting' : 'write',
    kind === 'set' ? 1 : Infinity,
  )
  return {
    within: (start) => order.within(places, start),
    release: () => {
      resumeRepeats?.()
      order.release(places)
    },
  }
}
