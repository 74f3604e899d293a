// The B+tree against a sorted array, with pages so small that a few items make several levels.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Edit } from '../../src/collections/tree/edit.ts'
import type { PageStore } from '../../src/collections/tree/page-store.ts'
import {
  EMPTY_LEAF,
  heightOf,
  type Item,
  ItemCursor,
  itemOf,
  NO_BYTES,
  UnreadablePageError,
} from '../../src/formats/page.ts'
import { compareEdits, removalAt, Tree } from '../../src/collections/tree/tree.ts'

class MemoryPages implements PageStore {
  readonly pages = new Map<number, Buffer>()
  readonly pageBytes: number
  #next = 0

  constructor(pageBytes: number) {
    this.pageBytes = pageBytes
  }

  read(number: number) {
    return this.pages.get(number) ?? null
  }

  add(page: Buffer): number {
    this.#next += 1
    this.pages.set(this.#next, page)
    return this.#next
  }

  readonly write: PageStore['write'] = (number, page) => {
    if (page === null) this.pages.delete(number)
    else this.pages.set(number, page)
  }

  charge(): void {}
}

function emptyTree(pageBytes: number): { store: MemoryPages; tree: Tree } {
  const store = new MemoryPages(pageBytes)
  return { store, tree: new Tree(store, EMPTY_LEAF, 0) }
}

const element = (text: string): Item => ({ key: NO_BYTES, value: Buffer.from(text) })
const show = ({ key, value }: Item): string => `${key.toString()}=${value.toString()}`

/** Checks counts and sizes, and that the tree refers to each stored page exactly once. */
function checkShape(tree: Tree, store: MemoryPages): void {
  const unseen = new Set(store.pages.keys())
  const faults: string[] = []
  const countOf = (page: Buffer): number => {
    let items = 0
    let count = 0
    for (const cursor = new ItemCursor(page); cursor.next(); items += 1) {
      count += heightOf(page) === 0 ? 1 : cursor.count
      if (heightOf(page) === 0) continue
      if (!unseen.delete(cursor.child)) faults.push('a page is missing or has two parents')
      if (cursor.count === 0 || countOf(store.read(cursor.child) ?? EMPTY_LEAF) !== cursor.count)
        faults.push('wrong count')
    }
    if (page.length > store.pageBytes && items > (heightOf(page) === 0 ? 1 : 3))
      faults.push('a page is too large')
    return count
  }
  expect([countOf(tree.root), faults, [...unseen]]).toEqual([tree.length, [], []])
}

const pageSizes = fc.constantFrom(24, 64, 100, 300)
const values = fc.constantFrom(0, 1, 2, 3, 5, 8, 20, 130).map((length) => 'v'.repeat(length))

it('a collection tree with keys behaves like a sorted array, and leaks no page', async () => {
  const keys = fc.nat(299).map((number) => (number % 17 === 0 ? '5'.repeat(140) : '') + String(number))
  const changes = fc.uniqueArray(fc.tuple(keys, fc.option(values)), {
    selector: ([key]) => key,
    maxLength: 40,
    size: 'max',
  })
  const step = fc.record({ changes, from: fc.nat(), removed: fc.nat(25) })
  await fc.assert(
    fc.property(pageSizes, fc.array(step, { maxLength: 40, size: 'max' }), (pageBytes, steps) => {
      const { store, tree } = emptyTree(pageBytes)
      const model = new Map<string, string>()
      for (const each of steps) {
        const edits: Edit[] = []
        for (const [text, value] of each.changes) {
          const key = Buffer.from(text)
          const { rank } = tree.seek(key)
          if (value !== null) {
            edits.push({ rank, removed: Number(model.has(text)), item: { key, value: Buffer.from(value) } })
            model.set(text, value)
          } else if (model.delete(text)) edits.push(removalAt(rank))
        }
        tree.edit(edits.toSorted(compareEdits))
        const sorted = [...model.keys()].toSorted()
        const from = each.from % (sorted.length + 1)
        tree.remove(from, Math.min(from + each.removed, sorted.length))
        for (const key of sorted.splice(from, each.removed)) model.delete(key)

        checkShape(tree, store)
        expect(tree.slice(0, tree.length, show).join()).toBe(
          sorted.map((key) => `${key}=${model.get(key)}`).join(),
        )
        const found = sorted
          .map((key) => tree.seek(Buffer.from(key)))
          .map(({ rank, value }) => `${rank}${String(value)}`)
        expect(found.join()).toBe(sorted.map((key, rank) => `${rank}${model.get(key)}`).join())
      }
    }),
    { numRuns: 40 },
  )
})

it('a search finds the rank of any key among keys that share their first bytes', async () => {
  const key = fc
    .array(fc.constantFrom('00', '00000000', '01', 'ff'), { maxLength: 6 })
    .map((parts) => parts.join(''))
  const keys = fc.uniqueArray(key, { maxLength: 60, size: 'max' })
  await fc.assert(
    fc.property(pageSizes, keys, keys, (pageBytes, stored, others) => {
      const { tree } = emptyTree(pageBytes)
      tree.insert(
        0,
        stored.toSorted().map((hex) => ({ key: Buffer.from(hex, 'hex'), value: NO_BYTES })),
      )
      const asked = [...stored, ...others]
      expect(
        asked
          .map((hex) => tree.seek(Buffer.from(hex, 'hex')))
          .map(({ rank, value }) => `${rank} ${value !== null}`),
      ).toEqual(asked.map((hex) => `${stored.filter((other) => other < hex).length} ${stored.includes(hex)}`))
    }),
    { numRuns: 40 },
  )
})

it('a collection tree without keys behaves like an array', async () => {
  const step = fc.tuple(fc.nat(), fc.array(values, { maxLength: 30, size: 'max' }), fc.nat(), fc.nat(25))
  await fc.assert(
    fc.property(pageSizes, fc.array(step, { maxLength: 40, size: 'max' }), (pageBytes, steps) => {
      const { store, tree } = emptyTree(pageBytes)
      const model: Item[] = []
      const rankOf = (random: number): number => [0, model.length][random % 4] ?? random % (model.length + 1)
      for (const [at, added, from, removed] of steps) {
        const items = added.map((value, index) => element(`${index}${value}`))
        tree.insert(rankOf(at), items)
        model.splice(rankOf(at), 0, ...items)
        tree.remove(rankOf(from), Math.min(rankOf(from) + removed, model.length))
        model.splice(rankOf(from), removed)
        checkShape(tree, store)
        expect(tree.slice(rankOf(at), tree.length, show).join()).toBe(
          model.slice(rankOf(at)).map(show).join(),
        )
      }
    }),
    { numRuns: 50 },
  )
})

it.each(['start', 'end'])('a list that grows at its %s fills its pages completely', (side) => {
  const { store, tree } = emptyTree(1001)
  for (let index = 0; index < 2000; index += 1)
    tree.insert(side === 'start' ? 0 : index, [element('12345678')])
  expect(store.pages.size).toBe(20)
})

it('pages merge when most items are removed one by one', () => {
  const { store, tree } = emptyTree(201)
  tree.insert(
    0,
    Array.from({ length: 2000 }, () => element('12345678')),
  )
  for (let rank = 1999; rank >= 0; rank -= 1) if (rank % 20 !== 0) tree.remove(rank, rank + 1)
  checkShape(tree, store)
  expect(store.pages.size).toBeLessThanOrEqual(25)
})

it('the height of a tree stays logarithmic even if its keys are longer than a page', () => {
  const { tree } = emptyTree(64)
  for (let index = 0; index < 256; index += 1) {
    const key = Buffer.from(String(index === 0 ? 0 : 999 - index).padStart(100, '0'))
    tree.insert(tree.seek(key).rank, [{ key, value: NO_BYTES }])
  }
  expect(heightOf(tree.root)).toBeLessThanOrEqual(8)
})

it('a truncated page is reported as unreadable instead of being read as a shorter page', () => {
  const { store, tree } = emptyTree(64)
  tree.insert(
    0,
    Array.from({ length: 60 }, () => element('12345678')),
  )
  for (const [number, page] of store.pages) {
    for (let length = 0; length < page.length; length += 1) {
      store.write(number, page.subarray(0, length))
      expect(() => tree.slice(0, tree.length, itemOf)).toThrow(UnreadablePageError)
    }
    store.write(number, page)
  }
})
