// Compares the scans of `--prefix` with a filter over all keys, and counts the slots that they visit.
import {
  DATABASE_PREFIXES,
  type KeyRange,
  limits,
  pinnedDatabases,
  QuorateError,
  slotOf,
  slotOfPrefix,
  startsWith,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { type ScannedCache, scanSelected } from '../../src/backup/scan-selected.ts'

const LAST_SLOT = limits.slots - 1
const HEADS = ['', 'ended/', ...DATABASE_PREFIXES.map((head) => Buffer.from(head).toString())]
/** The slots of the databases 16 to 31, their neighbours, and both ends. */
const EDGES = [0, LAST_SLOT, ...pinnedDatabases.flatMap(({ slot }) => [slot - 1, slot, slot + 1])]

function tagOf(slot: number): string {
  let tag = 0
  while (slotOf(Buffer.from(`${tag}`)) !== slot) tag += 1
  return `{${tag}}`
}

/** Scans `names`. A scan whose prefix is not `isAllowed` is refused, as for a limited token. */
async function scanned(
  names: readonly string[],
  prefixes: readonly string[],
  isAllowed = (_prefix: string): boolean => true,
): Promise<{ keys: string[]; visitedSlots: number }> {
  const entries = names.map((name) => ({
    key: Buffer.from(name),
    value: 1,
    version: 1,
    expiresAt: undefined,
  }))
  let visitedSlots = 0
  const find = ({ prefix, slots }: KeyRange): typeof entries => {
    if (!isAllowed(Buffer.from(prefix).toString()))
      throw new QuorateError('NOT_ALLOWED', 'not-done', 'the token lacks this prefix')
    const isInRange = (slot: number): boolean =>
      slots.some(({ first, last }) => slot >= first && slot <= last)
    const only = slotOfPrefix(prefix)
    if (only === null) for (const { first, last } of slots) visitedSlots += last - first + 1
    else if (isInRange(only)) visitedSlots += 1
    return entries.filter(({ key }) => startsWith(key, prefix) && isInRange(slotOf(key)))
  }
  const cache: ScannedCache & { scanKeys: (range: KeyRange, limit: number) => unknown } = {
    getEntry: async () => undefined,
    async *scan(prefix, { slots: [first, last] = [0, LAST_SLOT] }) {
      yield* find({ prefix, slots: [{ first, last }] })
    },
    async *scanKeys(range, limit) {
      // An empty page need not be the last.
      yield { keys: [] }
      yield { keys: find(range).slice(0, limit) }
    },
  }
  const call = { timeout: 1_000, signal: new AbortController().signal }
  const keys = []
  for await (const { key } of scanSelected(cache, prefixes, call)) keys.push(Buffer.from(key).toString())
  return { keys: keys.toSorted(), visitedSlots }
}

test('prefixes select the same keys as a scan of every Redis database, whichever slots hold the keys', async () => {
  const name = fc
    .tuple(
      fc.constantFrom(...HEADS),
      fc.constantFrom('a:', 'a:b', 'b:', 'c:'),
      fc.oneof(fc.constantFrom(...EDGES.map(tagOf)), fc.nat().map(String)),
    )
    .map((parts) => parts.join(''))
  await fc.assert(
    fc.property(
      fc.uniqueArray(name, { maxLength: 60, size: 'max' }),
      fc.subarray(['a:', 'a:b', 'b:'], { minLength: 1 }),
      fc.boolean(),
      async (names, prefixes, isLimited) => {
        const isSelected = (key: string): boolean =>
          HEADS.some((head) => prefixes.some((prefix) => key.startsWith(head + prefix)))
        const { keys } = await scanned(names, prefixes, (prefix) => !isLimited || isSelected(prefix))
        expect(keys).toEqual(names.filter(isSelected).toSorted())
      },
    ),
    { numRuns: 200 },
  )
})

test('keys in the databases 16 to 31 cause no further scan of all slots', async () => {
  const names = pinnedDatabases.map(({ prefix }) => `${Buffer.from(prefix).toString()}a:1`)
  const [without, within] = [await scanned([], ['a:']), await scanned(names, ['a:'])]
  expect(within.keys).toEqual(names)
  expect(within.visitedSlots - without.visitedSlots).toBeLessThan(limits.slots)
})
