// Bundles in a batch, against a real state machine (docs/internals/programs.md, "Bundles").
import { bundleLimits, limits, slotOf } from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { SLICE_WORK } from '../../../src/shard/programs/program-executor.ts'
import { BatchShard, group } from '../../support/batch-shard.ts'
import { bytes, increment, type Part, put, read } from '../../support/program-world.ts'

/** The shard serves only the slots of these hash tags. The last two refuse a program that grows them by `GROWTH_MAX`. */
const TAGS = ['{a}', '{quota}', '{disk}']
const GROWTH_MAX = 100_000
const refusals = new Map([
  [slotOf(bytes('{quota}')), 'databaseFull'],
  [slotOf(bytes('{disk}')), 'DISK_FULL'],
])

const runner = {
  *run(program: Part['program'], host) {
    const { reply = 'OK', yields = 0, ...rest } = program(host)
    for (let left = yields; left > 0; left -= 1) yield
    return { effects: [], removesFirst: false, work: 1, isComplete: true, ...rest, reply: bytes(reply) }
  },
  // These programs are functions, which no lane can hold. `lanes.test.ts` has real ones.
  runLane: () => ({ next: () => ({ done: true, value: 0 }) }),
}

/** Shows a long reply by its start and its length. */
function textOf({ status, reply }): string {
  const start = Buffer.from(reply.subarray(0, 12)).toString()
  if (status !== 'replied') return status
  return reply.length > 12 ? `${start}+${reply.length}` : start
}

class Shard extends BatchShard {
  constructor() {
    super(TAGS, {
      runner,
      textOf,
      refusalOf: ({ slot, bytes: growth }) => (growth > GROWTH_MAX ? refusals.get(slot) : undefined),
    })
  }

  value(key: string): string {
    const value = this.state.programRows().read(bytes(key), keyName(bytes(key)))?.value
    return value === undefined ? '' : textOf({ status: 'replied', reply: value.bytes })
  }
}

const counting = (key: string, flags: Partial<Part> = {}): Part => ({
  key,
  program: increment(key),
  ...flags,
})
const replying = (key: string, length: number): Part => ({
  key,
  program: (host) => ({ ...increment(key)(host), reply: 'x'.repeat(length) }),
})
const storing = (key: string, count: number, length = 900_000): Part => ({
  key,
  program: () => ({ effects: times(count, (at) => put(`${key}large${at}`, Buffer.alloc(length, key))) }),
})
const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at))

const kinds: Record<string, (tag: string) => Part['program']> = {
  count: (tag) => increment(tag),
  // The second key depends on the first, so a cold batch guesses wrong.
  follow: (tag) => (host) => increment(`${tag}${Number(read(host, tag)) % 2}`)(host),
  read: (tag) => (host) => ({ reply: `${read(host, `${tag}0`)}/${read(host, `${tag}large0`).length}` }),
  remove: (tag) => () => ({
    effects: [tag, `${tag}large0`].map((key) => ({ op: 'delete', key: bytes(key) })),
  }),
  yielding: (tag) => increment(tag, 2),
  slow: (tag) => (host) => ({ ...increment(tag)(host), work: SLICE_WORK }),
  longReply: (tag) => replying(tag, 200_000).program,
  hugeReply: (tag) => replying(tag, 1_100_000).program,
  largeValues: (tag) => storing(tag, 2).program,
  beyondSection: (tag) => storing(tag, 4, 1_000_000).program,
}

it('a bundle gives the same replies and leaves the same entries as its programs sent one by one', async () => {
  const names = Object.keys(kinds)
  const kind = fc.oneof(
    { weight: 5, arbitrary: fc.constantFrom(...names.slice(0, 5)) },
    { weight: 1, arbitrary: fc.constantFrom(...names.slice(5)) },
  )
  const steps = fc.array(fc.tuple(kind, fc.constantFrom('{a}', ...TAGS, '{moved}')), {
    minLength: 6,
    maxLength: 16,
  })
  const keys = TAGS.flatMap((tag) => ['', '0', '1', 'large0', 'large1', 'large3'].map((name) => tag + name))
  const seen = new Set<string>()
  const property = fc.property(steps, fc.boolean(), (given, isCold) => {
    const [bundled, single] = [Object.assign(new Shard(), { isCold }), new Shard()]
    const waiting = given.map(([name, key]): Part => ({ key, program: kinds[name](key) }))
    while (waiting.length > 0) {
      const [answer] = bundled.run([waiting])
      const results = answer === 'MOVED' ? [null] : answer
      const reached = waiting.splice(0, results.length)
      const ran = reached.filter((_, at) => results[at] !== null)
      expect(results.filter((one) => one !== null)).toEqual(ran.flatMap((part) => single.run([part])))
      expect(keys.map((key) => bundled.value(key))).toEqual(keys.map((key) => single.value(key)))
      for (const part of reached.filter((one) => !ran.includes(one))) {
        const [alone] = bundled.run([part])
        expect([alone]).toEqual(single.run([part]))
        seen.add(`alone ${alone}`)
      }
      for (const result of results) seen.add(result)
      if (waiting.length > 0 && answer !== 'MOVED') seen.add('unreached')
    }
    expect(bundled.reserved).toBe(0)
    if (bundled.fetches > 0) seen.add('fetched')
  })
  await fc.assert(property, {
    numRuns: 60,
    examples: [[names.flatMap((name) => [...TAGS, '{moved}'].map((tag) => [name, tag])), true]],
  })
  const cases = ['databaseFull', 'alone DISK_FULL', 'alone MOVED', 'alone tooLarge', 'unreached', 'fetched']
  expect([...seen]).toEqual(expect.arrayContaining(cases))
}, 60_000)

it('a program that follows another runs only if all commands of that program have run', () => {
  const shard = new Shard()
  const follower = counting('{a}', { followsPrevious: true })
  const incomplete: Part = { key: '{a}', program: () => ({ reply: 'half', isComplete: false }) }
  const stoppers = [incomplete, storing('{quota}', 1), storing('{disk}', 1), counting('{moved}')]
  expect(shard.run([[counting('{a}'), follower, follower]])).toEqual([['1', '2', '3']])
  expect(
    stoppers.flatMap((part) => shard.run([[counting('{a}0'), part, follower, follower, counting('{a}1')]])),
  ).toEqual([
    ['1', 'half', null, null, '1'],
    ['2', 'databaseFull', null, null, '2'],
    ['3', null, null, null, '3'],
    ['4', null, null, null, '4'],
  ])
  expect(shard.value('{a}')).toBe('3')
})

it('a skipped program keeps its place, so the stored reply fits an attempt with or without it', () => {
  const attempts = [false, true].map((isSkipped) => [counting('{a}', { isSkipped }), counting('{quota}')])
  const outcomeOf = (bundles: Part[][]) => {
    const shard = new Shard()
    const replies = bundles.flatMap((bundle) => shard.run([bundle], { sequence: 1, ackedUpTo: 0 }))
    return [...replies, shard.value('{a}'), shard.value('{quota}')]
  }
  expect(outcomeOf(attempts)).toEqual([['1', '1'], ['1', '1'], '1', '1'])
  expect(outcomeOf(attempts.toReversed())).toEqual([[null, '1'], [null, '1'], '', '1'])
})

it.each([
  [
    'it arrives twice in one batch',
    { sequence: 1 },
    [
      ['1', '1'],
      ['1', '1'],
    ],
    '1',
  ],
  ['its deadline has passed', { notAfter: 0 }, ['LATE', 'LATE'], ''],
  ['its session has ended', { session: { group, version: 9 } }, ['SESSION_EXPIRED', 'SESSION_EXPIRED'], ''],
])('a bundle has no effects without its own stored reply if %s', (_, attempt, answers, value) => {
  const shard = new Shard()
  const bundle = [counting('{a}'), counting('{quota}')]
  expect(shard.run([bundle, bundle], attempt)).toEqual(answers)
  expect([shard.value('{a}'), shard.value('{quota}')]).toEqual([value, value])
})

it('bundles with more programs than a section may hold continue in the next batch', () => {
  const shard = new Shard()
  const full = times(bundleLimits.programs, () => counting('{a}'))
  const replies = shard.run([full, full, full]).flat()
  expect(replies.length).toBeGreaterThan(limits.sectionCommands - 10)
  expect(replies).toEqual(times(Number(shard.value('{a}')), (at) => String(at + 1)))
})

it("a section always has room for a bundle's reply", () => {
  const [shard, length] = [new Shard(), 200_000]
  const third = Math.floor((limits.sectionBytes - length / 2) / 4)
  expect(shard.run([[replying('{a}', length), storing('{a}', 4, third)]])).toEqual([
    ['xxxxxxxxxxxx+200000', null],
  ])
  expect(shard.run([[storing('{a}', 4, third), counting('{a}')]])[0][0]).toBe('OK')
})

it('a bundle ends after 256 KiB of replies, and leaves out a program with a reply beyond 1 MiB', () => {
  const shard = new Shard()
  const [results] = shard.run([[replying('{a}', 1_100_000), ...times(4, () => replying('{a}', 200_000))]])
  expect([results, shard.value('{a}')]).toEqual([[null, 'xxxxxxxxxxxx+200000', 'xxxxxxxxxxxx+200000'], '2'])
})

it('a program whose reply the session cannot store has no effect, and the others of its bundle run', () => {
  const shard = new Shard()
  shard.run([replying('{a}0', 2_000_000)], { sequence: 2 })
  const answers = shard.run([[replying('{a}', 200_000), counting('{a}')]], { sequence: 3, ackedUpTo: 0 })
  expect([answers, shard.value('{a}')]).toEqual([[[null, '1']], '1'])
})

it('a batch that is abandoned inside a bundle releases the space of its finished programs', () => {
  const shard = new Shard()
  const { batch } = shard.begin([
    counting('{a}'),
    [counting('{a}'), { key: '{a}', program: increment('{a}', 1) }],
  ])
  const steps = batch.run()
  steps.next()
  expect(shard.reserved).toBe(2)
  steps.return()
  batch.undoFrom(0)
  expect(shard.reserved).toBe(0)
})
