// The rows that the deadline index gives to checkpoints. deadlines.test.ts checks the index as a part of a shard.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { DeadlineIndex } from '../../src/deadlines/deadline-index.ts'
import { deadlineRowKey, deadlineSortKey, nameOf } from '../../src/deadlines/deadline-name.ts'
import { keyName } from '../../src/entries/key-name.ts'
import { SlotTable } from '../../src/slots/slot-table.ts'

/** Many keys collide, so that only their bytes tell them apart. */
const hasher = { hash: (bytes: Uint8Array, at: number): number => (bytes[at] ?? 0) & 1 }

function replaceIn(index: DeadlineIndex, name: string, before: number, after: number): void {
  const bytes = Buffer.from(`-${name}`, 'latin1')
  index.replace(bytes, 1, name.length, hasher.hash(bytes, 1), before, after)
}

function checkpoint(index: DeadlineIndex): [text: string, isMember: boolean][] {
  index.freeze()
  const rows = [...index.frozenRows()]
  expect(index.frozenCount).toBe(rows.length)
  index.release()
  return rows.map(({ key, value }) => [keyName(key), value !== null])
}

test('a deadline that is set and replaced between two checkpoints leaves no row and no tombstone', () => {
  const index = new DeadlineIndex(4, new SlotTable(), hasher)
  for (let deadline = 1; deadline <= 100; deadline++) replaceIn(index, 'k', deadline - 1, deadline)
  expect(checkpoint(index)).toEqual([[deadlineSortKey(100, 'k'), true]])
})

test('a swept deadline takes little more memory than its bytes', () => {
  const index = new DeadlineIndex(1_000, new SlotTable(), hasher)
  for (let deadline = 1; deadline <= 100; deadline++) replaceIn(index, `${deadline + 100}`, 0, deadline)
  checkpoint(index)
  for (const text of index.expired(100, 100) ?? []) index.removeFirst(text)
  expect(index.bytes).toBe(100 * 2 * (8 + 3))
  expect(checkpoint(index).filter(([, isMember]) => !isMember)).toHaveLength(100)
})

/** Few keys and deadlines, so that a member often returns after its removal, as it does when a slot moves away and back. */
const steps = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: fc.tuple(fc.constantFrom('a', 'ab', 'c', 'd'), fc.nat(2)) },
    { weight: 3, arbitrary: fc.constantFrom('checkpoint', 'sweep', 'scan') },
  ),
  { minLength: 40, maxLength: 80 },
)

test('the stored rows and the front of the index match the deadlines, even if removed members return', async () => {
  await fc.assert(
    fc.property(steps, fc.constantFrom(1, 2, 100), (all, windowMax) => {
      const index = new DeadlineIndex(windowMax, new SlotTable(), hasher)
      const deadlines = new Map<string, number>()
      const stored = new Set<string>()
      let isFrozen = false
      const members = (): string[] =>
        [...deadlines].flatMap(([name, at]) => (at === 0 ? [] : [deadlineSortKey(at, name)])).toSorted()
      const replace = (name: string, deadline: number): void => {
        replaceIn(index, name, deadlines.get(name) ?? 0, deadline)
        deadlines.set(name, deadline)
        index.trim()
      }
      const scan = (): void => {
        const wanted = index.scan()
        const rows = [...stored].toSorted().filter((text) => text >= keyName(wanted?.key ?? Uint8Array.of()))
        wanted?.complete(
          rows.slice(0, wanted.limit).map((text) => ({ key: deadlineRowKey(text), value: Uint8Array.of(1) })),
        )
      }
      const advanceCheckpoint = (): void => {
        isFrozen = !isFrozen
        if (isFrozen) return index.freeze()
        for (const { key, value } of index.frozenRows())
          if (value === null) stored.delete(keyName(key))
          else stored.add(keyName(key))
        index.release()
      }
      const front = (count: number): NonNullable<ReturnType<DeadlineIndex['expired']>> => {
        while (index.expired(9, count) === null) scan()
        const found = index.expired(9, count) ?? []
        expect(found).toEqual(members().slice(0, count))
        return found
      }
      for (const step of all) {
        if (step === 'checkpoint') advanceCheckpoint()
        else if (step === 'scan') front(4)
        else if (step === 'sweep')
          for (const text of front(1)) {
            index.removeFirst(text)
            deadlines.delete(nameOf(text))
          }
        else replace(...step)
      }
      for (let half = 0; half < 4; half++) advanceCheckpoint()
      expect([...stored].toSorted()).toEqual(members())
    }),
    { numRuns: runsOf(500) },
  )
})

test('the window and a scan hold a bounded size of long keys', () => {
  const index = new DeadlineIndex(1_024, new SlotTable(), hasher)
  for (let deadline = 1; deadline <= 200; deadline++) {
    replaceIn(index, `${deadline}`.padEnd(16_384, '.'), 0, deadline)
    index.trim()
  }
  expect(index.expired(200, 32)).toHaveLength(32)
  expect(index.expired(200, 65)).toBeNull()
  expect(index.scan()?.limit).toBe(32)
})
