import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { KeyMap, KeySet } from '../../src/keys/key-map.ts'

const keys = ['a', 'b', '\ud800', '\ud801'].flatMap((end) =>
  [1, 16_383, 16_384].map((length) => end.padStart(length, 'k')),
)
const steps = fc.array(fc.tuple(fc.nat(20), fc.nat(keys.length - 1)), { maxLength: 40 })
const numbered = (entries: Iterable<[string, unknown]>): unknown[] =>
  Array.from(entries, ([key, value]) => [keys.indexOf(key), value])

test('a KeyMap and a KeySet behave like a Map, including its order', async () => {
  await fc.assert(
    fc.property(steps, (drawn) => {
      const [model, map, set] = [
        new Map<string, number>(),
        new KeyMap<string, number>(),
        new KeySet<string>(),
      ]
      for (const [action, at] of drawn) {
        const key = keys[at] ?? ''
        const isKnown = model.has(key)
        expect([map.get(key), map.has(key), set.has(key)]).toEqual([model.get(key), isKnown, isKnown])
        if (action === 0) for (const one of [model, map, set]) one.clear()
        else if (action < 8) for (const one of [model, map, set]) one.delete(key)
        else {
          for (const one of [model, map]) one.set(key, action)
          set.add(key)
        }
      }
      expect(numbered(new KeyMap(map))).toEqual(numbered(model))
      for (const order of [map.keys(), new KeySet(set)])
        expect(Array.from(order, (key) => keys.indexOf(key))).toEqual(
          Array.from(model.keys(), (key) => keys.indexOf(key)),
        )
    }),
  )
})

test('V8 gets no key that it would hash only by its length', () => {
  const stored = [
    ...Map.prototype.keys.call(new KeyMap(keys.map((key) => [key, 1]))),
    ...Set.prototype.keys.call(new KeySet(keys)),
  ]
  expect(stored).toHaveLength(2 * keys.length)
  expect(stored.filter((key) => typeof key === 'string' && key.length >= 16_384)).toHaveLength(0)
})

test('getOrInsert and set find the same entry of a long key', () => {
  const [key, map] = ['k'.repeat(20_000), new KeyMap()]
  expect(map.getOrInsert(key, 1)).toBe(1)
  map.set(key, 2)
  expect([map.getOrInsertComputed(key, () => 3), map.size]).toEqual([2, 1])
})
