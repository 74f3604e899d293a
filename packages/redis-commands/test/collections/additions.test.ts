// One pass for neighbouring additions, against the same commands run singly.
import { WorkBudget } from '@quorate/lua'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { defaultCommandSettings, type ProgramCommand } from '@quorate/protocol'
import { addInOnePass, sharedAdditions } from '../../src/program/additions.ts'
import { Draft } from '../../src/draft.ts'
import { CommandError } from '../../src/errors.ts'
import { bytes, MemoryHost } from '../memory-host.ts'
import { checkRows } from './rows.ts'

type Words = readonly string[]

const KEY = '{a}'
const commandsOf = (lines: readonly Words[], database = 0): ProgramCommand[] =>
  lines.map((words) => ({ database, argv: words.map(bytes) }))
const shared = (...lines: string[]): number =>
  sharedAdditions(commandsOf(lines.map((line) => line.split(' '))), 0)

/** Runs the pass, and applies its effects. */
function runPass(host: MemoryHost, lines: readonly Words[]) {
  const commands = commandsOf(lines)
  expect(sharedAdditions(commands, 0)).toBe(lines.length)
  const budget = new WorkBudget(Infinity)
  const draft = new Draft(host, budget)
  const context = { draft, host, budget, database: 0, settings: defaultCommandSettings, scriptArgs: null }
  const replies = addInOnePass(commands, context)
  const effects = draft.effects()
  host.apply(effects)
  return { replies, effects, lookups: [draft.hits, draft.misses], work: budget.spent }
}

const name = fc.nat(60).map((number) => String(number).padStart(number % 20 === 1 ? 200 : 0, 'n'))
const score = fc.constantFrom('-1', '0', '-0', '1', '2.5', '+inf')
const types: Readonly<Record<string, { member: fc.Arbitrary<Words>; read: Words }>> = {
  ZADD: { member: fc.tuple(score, name), read: ['ZRANGE', KEY, '0', '-1', 'WITHSCORES'] },
  SADD: { member: fc.tuple(name), read: ['SMEMBERS', KEY] },
  HSET: { member: fc.tuple(name, name), read: ['HGETALL', KEY] },
  LPUSH: { member: fc.tuple(name), read: ['LRANGE', KEY, '0', '-1'] },
  RPUSH: { member: fc.tuple(name), read: ['LRANGE', KEY, '0', '-1'] },
}

const linesOf = (command: string, member: fc.Arbitrary<Words>): fc.Arbitrary<Words[]> =>
  fc.array(
    fc.array(member, { minLength: 1, maxLength: 3 }).map((members) => [command, KEY, ...members.flat()]),
    { minLength: 2, maxLength: 25, size: 'max' },
  )

/** Returns two equal hosts. A script gives the collection its first members, so that it is kept while it is small. */
function hostsWith(pageBytes: number, first: Words | null): [MemoryHost, MemoryHost] {
  const make = (): MemoryHost => {
    const host = Object.assign(new MemoryHost(), { pageBytes })
    if (first !== null) host.send('EVAL', 'redis.call(unpack(ARGV))', '1', KEY, ...first)
    host.send('PEXPIRE', KEY, '5000')
    return host
  }
  return [make(), make()]
}

const retentionOf = (host: MemoryHost) => {
  const { expiresAt, pinned, entryClass } = host.read(bytes(KEY)) ?? {}
  return { expiresAt, pinned, entryClass }
}

it.each(Object.entries(types))(
  'a pass of %s equals the single commands',
  async (command, { member, read }) => {
    const passes = fc.array(linesOf(command, member), { minLength: 1, maxLength: 4 })
    await fc.assert(
      fc.property(
        fc.constantFrom(64, 300, 2_048),
        fc.option(member, { freq: 3 }),
        passes,
        (pageBytes, first, runs) => {
          const [single, together] = hostsWith(pageBytes, first && [command, KEY, ...first])
          // The repetition of the last pass adds nothing to a set.
          for (const lines of [...runs, ...runs.slice(-1)]) {
            const expected = single.run(lines, { isTransaction: true })
            const { replies, effects, lookups, work } = runPass(together, lines)
            expect(replies).toEqual(expected.replies)
            expect(effects.length > 0).toBe(expected.effects.length > 0)
            expect(lookups).toEqual([expected.lookups.hits, expected.lookups.misses])
            expect(work).toBeGreaterThan(2 * lines.length)
            expect(together.send(...read)).toEqual(single.send(...read))
            expect(retentionOf(together)).toEqual(retentionOf(single))
            expect(checkRows(together)).toBe(0)
          }
        },
      ),
      { numRuns: 40 },
    )
  },
)

it.each(Object.entries(types))(
  'a pass of %s throws if the size limit refuses a single command',
  async (command, { member }) => {
    await fc.assert(
      fc.property(
        fc.constantFrom(64, 2_048),
        fc.nat(3_000),
        linesOf(command, member),
        (pageBytes, bytesMax, lines) => {
          const [single, together] = hostsWith(pageBytes, null)
          single.collectionBytesMax = together.collectionBytesMax = bytesMax
          fc.pre(single.run(lines).replies.some((reply) => typeof reply === 'string'))
          expect(() => runPass(together, lines)).toThrow(CommandError)
        },
      ),
      { numRuns: 15 },
    )
  },
)

it('a value that a later command of the pass replaces counts towards the size limit', () => {
  const host = Object.assign(new MemoryHost(), { collectionBytesMax: 1_000 })
  const lines = ['v'.repeat(1_500), 'v'].map((value) => ['HSET', KEY, 'field', value])
  expect(() => runPass(host, lines)).toThrow(CommandError)
})

it('a pass writes nothing if it repeats the members, but writes if it changes a score and restores it', () => {
  const host = Object.assign(new MemoryHost(), { pageBytes: 64 })
  const lines = Array.from({ length: 20 }, (_, at) => ['ZADD', KEY, '1', `member ${at}`])
  runPass(host, lines)
  expect(runPass(host, lines).effects).toEqual([])
  expect(
    runPass(
      host,
      ['2', '1'].map((given) => ['ZADD', KEY, given, 'member 0']),
    ).effects,
  ).toHaveLength(1)
})

it('a pass saves a member that has outgrown the head, even if the later commands add nothing', () => {
  const host = Object.assign(new MemoryHost(), { pageBytes: 64 })
  const line = ['SADD', KEY, 'm'.repeat(100)]
  expect(runPass(host, [line, line]).replies).toEqual([1, 0])
  expect(host.send('SCARD', KEY)).toBe(1)
})

it('a pass throws for a wrong score, a wrong type and a missing right', () => {
  const host = new MemoryHost()
  const scores = (...given: string[]): Words[] => given.map((one) => ['ZADD', KEY, one, 'member'])
  expect(() => runPass(host, scores('1', '1x'))).toThrow('not a valid float')
  host.may = (access) => access === 'read'
  expect(() => runPass(host, scores('1', '2'))).toThrow('NOPERM')
  host.may = () => true
  host.send('SADD', KEY, 'member')
  expect(() => runPass(host, scores('1', '2'))).toThrow('WRONGTYPE')
})

it('a pass ends before another key, command or database, and before options or incomplete members', () => {
  const others = [
    'ZADD y 1 c',
    'ZADD zz 1 c',
    'HSET z 1 c',
    'ZADD z NX CH 1 c',
    'ZADD z 1 c 2',
    'ZADD z',
    'ZADD',
  ]
  for (const other of others) expect(shared('ZADD z 1 a', 'ZADD z 1 b 2 c', other, 'ZADD z 1 d')).toBe(2)
  expect(shared('SADD az a', 'SADD bz a')).toBe(0)
  expect(shared('ZADD z GT CH 1 a', 'ZADD z 1 b')).toBe(0)
  expect(shared('SREM s a', 'SREM s b')).toBe(0)
  expect(shared('SADD s a')).toBe(0)
  const inDatabases = [0, 1, 1].flatMap((database) => commandsOf([['SADD', 's', 'a']], database))
  expect([0, 1].map((from) => sharedAdditions(inDatabases, from))).toEqual([0, 2])
})

it('a pass has at most 128 members and 64 KiB of arguments', () => {
  expect(shared(...Array.from({ length: 100 }, () => 'RPUSH l a b'))).toBe(64)
  expect(shared(...Array.from({ length: 100 }, () => `RPUSH l ${'e'.repeat(20_000)}`))).toBe(3)
})
