// A `del` that its client repeats may remove loaded values any number of times, and hides no other loss.
import { describe, expect, it } from 'vitest'
import { checkHistory, parseRecord } from '../src/index.ts'
import { done, historyOf, open, type PartialRecord } from './support/histories.ts'

const at = (time: number, f: string, value?: string, result?: string | null): PartialRecord => ({
  ...done(f, value, result, time, time + 1),
  clock: time,
})
const set = (time: number, value: string): PartialRecord => at(time, 'set', value)
const load = (time: number, value: string): PartialRecord => ({ ...set(time, value), loaded: true })
const miss = (time: number): PartialRecord => at(time, 'get', undefined, null)
const hit = (time: number, value: string): PartialRecord => at(time, 'get', undefined, value)
const unknownDel = (time: number): PartialRecord => ({ ...open('del', undefined, time), repeated: true })
const unsentDel = (time: number): PartialRecord => ({ ...unknownDel(time), type: 'fail' })

const twoLosses = [load(10, 'a'), miss(20), load(30, 'b'), hit(35, 'b'), miss(40)]

const stories: readonly (readonly [what: string, verdict: string, story: readonly PartialRecord[]])[] = [
  ['one del removes two loaded values', 'ok', [unsentDel(0), ...twoLosses]],
  ['the earlier of two dels removes both values', 'ok', [unsentDel(0), ...twoLosses, unsentDel(50)]],
  ['no repeat arrives', 'ok', [unsentDel(0), load(10, 'a'), hit(20, 'a')]],
  ['the first attempt removes a plain value', 'ok', [unknownDel(0), set(2, 'c'), miss(5), ...twoLosses]],
  ['a del that is not repeated removes two values', 'illegal', [open('del', undefined, 0), ...twoLosses]],
  ['a loaded value is gone before the del', 'illegal', [unsentDel(25), ...twoLosses]],
  ['a repeat removes a plain value', 'illegal', [unsentDel(0), load(10, 'a'), set(20, 'b'), miss(30)]],
  [
    'an unknown del removes two plain values',
    'illegal',
    [unknownDel(0), set(10, 'a'), miss(20), set(30, 'b'), miss(40)],
  ],
  ['a removed value returns', 'illegal', [unsentDel(0), load(10, 'a'), miss(20), hit(30, 'a')]],
]

describe.each(['register', 'cas-register', 'ttl-key'])('%s', (model) => {
  it.each(stories)('a history in which %s is %s, in any order of its lines', (_, verdict, story) => {
    for (const lines of [story, story.toReversed()])
      expect(checkHistory(historyOf(model, lines)).verdict).toBe(verdict)
  })
})

it('a repeat removes the value that a loaded cas has stored', () => {
  const cas = { ...done('cas', [null, 'a'], true, 10, 11), loaded: true }
  expect(checkHistory(historyOf('cas-register', [unsentDel(0), cas, miss(20)])).verdict).toBe('ok')
})

it('a line carries both members, and each is refused on another operation', () => {
  const line = '{"process":1,"type":"info","f":"del","key":"k","call":1,"loaded":true,"repeated":true}'
  expect(parseRecord(line, 1)).toMatchObject({ loaded: true, repeated: true })
  expect(() => historyOf('register', [{ ...set(1, 'a'), repeated: true }])).toThrow('only a del')
  expect(() => historyOf('counter', [{ ...open('incr', 1, 1), loaded: true }])).toThrow('only a set or a cas')
})
