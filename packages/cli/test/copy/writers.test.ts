// What `quorate copy --follow` takes for a writer in its last step (docs/correctness.md, rule 44).
import { expect, test } from 'vitest'
import type { KeyUpdate } from '../../src/copy/follow/key-updater.ts'
import type { SourceActivity } from '../../src/copy/follow/source-activity.ts'
import { writerIn } from '../../src/copy/follow/writers.ts'

const before: SourceActivity = {
  hasStatistics: true,
  streamCalls: 0,
  groupCreations: 0,
  swaps: 0,
  fieldExpiries: 0,
  writes: 0,
  savedAt: 0,
  databases: [0],
}
const absent = new Set(['key'])
const [equalHash, largeHash] = [{ hash: 'key' }, { hash: 'key', unequalHash: 'key' }]

type Observed = Partial<SourceActivity & KeyUpdate & { repeated: Set<string>; isWhole: boolean }>

const writerOf = (observed: Observed): string | null =>
  writerIn({
    before,
    after: { ...before, ...observed },
    update: { written: null, hash: null, unequalHash: null, absent: new Set(), ...observed },
    repeated: observed.repeated ?? new Set(),
    hasStreams: false,
    hasOtherDatabases: false,
    isWhole: observed.isWhole ?? false,
  })

test.each<[string, Observed]>([
  ['a key that expires', { absent, isWhole: true }],
  ['a key that expires at a source without counts', { absent, writes: Number.NaN, isWhole: true }],
  ['a hash that stays equal when a field expires', { ...equalHash, fieldExpiries: 1, writes: 5 }],
  ['a large hash whose field expires at an idle source', { ...largeHash, fieldExpiries: 1 }],
  ['a hash whose fields expire one after the other', { absent, repeated: absent, fieldExpiries: 2 }],
  ['a save', { writes: -5, savedAt: 1, isWhole: true }],
])('%s is no writer', (_, observed) => expect(writerOf(observed)).toBeNull())

test.each<[string, Observed, string]>([
  ['a report of a hash while no field expires', equalHash, 'has changed'],
  ['a hash that may differ after a write', { ...largeHash, fieldExpiries: 1, writes: 1 }, 'has changed'],
  ['a hash that may differ after a save', { ...largeHash, fieldExpiries: 1, savedAt: 1 }, 'has changed'],
  ['an absent key that is reported twice', { absent, repeated: absent }, 'come and gone'],
  ['any write if all keys are followed', { absent, writes: 2, isWhole: true }, 'further writes'],
])('%s is a writer', (_, observed, text) => expect(writerOf(observed)).toContain(text))
