// The queue of one key blocks exactly the places that a search of all earlier calls would block.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { KeyQueue, type KeyPlace, WritePlace } from '../../src/calls/key-queue.ts'

const step = fc.oneof(
  fc.record({ take: fc.constantFrom('read', 'read', 'write', 'commuting', 'invisible') }),
  fc.record({ end: fc.constantFrom('remove', 'remove', 'abandon', 'insert'), at: fc.nat() }),
)

test('a read waits for all earlier changes, and a write for the reads that were not waiting at its call', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const queue = new KeyQueue<null>(1)
      const waitsFor = new Map<KeyPlace<null>, Set<KeyPlace<null>>>()
      const isChange = (place: KeyPlace<null>) =>
        place instanceof WritePlace && place.kind !== 'invisible' && place.abandoned === null
      for (const one of steps) {
        const places = [...waitsFor.keys()]
        if ('take' in one) {
          const sent = places.filter((place) => place.kind === 'read' && waitsFor.get(place)?.size === 0)
          if (one.take === 'read') waitsFor.set(queue.appendRead(), new Set(places.filter(isChange)))
          else waitsFor.set(queue.appendWrite(one.take), new Set(one.take === 'invisible' ? [] : sent))
        } else {
          const place = places[one.at % places.length]
          if (place === undefined) continue
          if (one.end === 'insert') {
            if (!(place instanceof WritePlace) || place.abandoned !== null) continue
            const inserted = queue.insertBefore(place)
            for (const earlier of waitsFor.values()) if (earlier.has(place)) earlier.add(inserted)
            waitsFor.set(inserted, new Set(waitsFor.get(place)))
          } else {
            if (one.end === 'abandon' && place instanceof WritePlace) place.abandoned = {} as never
            else {
              queue.remove(place)
              waitsFor.delete(place)
            }
            for (const earlier of waitsFor.values()) earlier.delete(place)
            while (queue.unblock() !== null);
          }
        }
        for (const [place, earlier] of waitsFor) expect(place.isBlocked).toBe(earlier.size > 0)
        expect(queue.isEmpty).toBe(waitsFor.size === 0)
      }
    }),
    { numRuns: 500 },
  )
})
