// Which limits end a program as too large, and what a large program does instead. Small pages and limits stand in for real sizes.
import * as fc from 'fast-check'
import { ErrorReply, largeProgramLimits } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { isLiftedWhenLarge, limitOf, programLimitError } from '../../src/index.ts'
import { exceededLimit, MemoryHost } from '../memory-host.ts'

const isTransaction = true
const range = (length: number): string[] => Array.from({ length }, (_, index) => String(index))
const script = (source: string, ...args: string[]): string[] => ['eval', source, '0', ...args]
const LREM = ['lrem', '{a}long', '0', '4000'.padEnd(40)]
const CAUGHT_LREM = `return {pcall(redis.pcall, '${LREM.join("', '")}')}`

/** Holds a list with more pages than an ordinary command may read. */
const filled = Object.assign(new MemoryHost(), { pageBytes: 64 })
filled.send('rpush', '{a}long', ...range(4_100).map((index) => index.padEnd(40)))

function hostWithLongList(): MemoryHost {
  const host = Object.assign(new MemoryHost(), { pageBytes: 64 })
  for (const [name, entry] of filled.entries) host.entries.set(name, entry)
  return host
}

it.each([
  ['a command', [LREM], 1],
  ['a transaction', [['incr', 'a'], LREM], 1],
  ['a script that catches errors', [script(`redis.call('incr', 'a') ${CAUGHT_LREM}`)], [1, 1]],
])('%s that reads too many pages has no effects, and succeeds as a large program', (_, commands, reply) => {
  const host = hostWithLongList()
  expect(exceededLimit(host.run(commands, { isTransaction }))).toBe('pages')
  expect(host.enlarge().run(commands, { isTransaction }).replies.at(-1)).toEqual(reply)
})

it('a later command of a shared program that is too large is undone and left for the next program', () => {
  const host = hostWithLongList()
  const { replies } = host.run([
    ['incr', 'a'],
    script(`redis.call('incr', 'a') ${CAUGHT_LREM}`),
    ['incr', 'a'],
  ])
  expect([replies, host.send('get', 'a')]).toEqual([[1], '1'])
})

it('a command that has missed a row runs again before its limit ends the program', () => {
  const host = hostWithLongList()
  let attempts = 0
  host.waits = {
    beginCommand: () => void (attempts += 1),
    retractIfMissing: () => host.entries.delete('{a}long'),
  }
  expect([host.send(...LREM), attempts]).toEqual([0, 2])
})

it.each([
  ['keys', script("for i = 1, 1e9 do redis.pcall('set', '{a}' .. i, 1) end"), 'more than 100 keys'],
  ['keys', script("for i = 1, 1e9 do redis.pcall('get', '{a}' .. i) end"), 'more than 400 keys'],
  ['keys', LREM, 'more than 100 keys'],
  ['written_bytes', ['setrange', 'a', '20000', 'x'], 'the limit is 10000'],
  ['reply_bytes', ['echo', 'x'.repeat(1_001)], 'the limit is 1000'],
  ['command_work', ['hrandfield', '{a}hash', '-2000000'], 'at most 1048576 members'],
])('a large program ends at its own limit %s', (limit, command, text) => {
  const host = hostWithLongList().enlarge({ keys: 100, entryBytes: 10_000, replyBytes: 1_000 })
  host.send('hset', '{a}hash', 'field', 'value')
  const outcome = host.run([command])
  expect([exceededLimit(outcome), outcome.replies]).toEqual([limit, [expect.stringContaining(text)]])
})

it('the error of a large program recommends more memory only if that raises the limit', () => {
  const lowered = { ...largeProgramLimits, keys: 100 }
  expect(programLimitError('keys', 0, lowered).text).toContain('more memory (2 GiB')
  expect(programLimitError('keys', 0, largeProgramLimits).text).not.toContain('memory')
  expect(programLimitError('keys').text).not.toContain('memory')
})

it('a command with too many members for a small node recommends more memory', () => {
  const host = hostWithLongList().enlarge({ replyBytes: 1_000 })
  host.send('hset', '{a}hash', 'field', 'value')
  const { replies } = host.run([['hrandfield', '{a}hash', '-2000000']])
  expect(replies).toEqual([expect.stringContaining('more memory (2 GiB')])
})

it('only a limit that a large program lifts is worth a second run', () => {
  const errors = [programLimitError('keys'), programLimitError('pattern_work'), new ErrorReply('ERR no name')]
  expect(errors.map(limitOf).map(isLiftedWhenLarge)).toEqual([true, false, false])
})

it('a program has the same reply and effects as a large one, unless it is too large', async () => {
  const key = fc.constantFrom('{a}1', '{a}2', '{a}3')
  const members = fc.integer({ min: 1, max: 40 }).map(range)
  const plain = fc.oneof(
    fc.tuple(fc.constantFrom('sadd', 'rpush', 'srem', 'zadd', 'hset'), key, members),
    fc.tuple(fc.constantFrom('del', 'smembers', 'incr', 'hgetall', 'lpop', 'spop'), key),
    fc.tuple(fc.constantFrom('rename', 'copy', 'sunionstore', 'rpoplpush'), key, key),
    fc.tuple(fc.constantFrom('ltrim', 'zremrangebyrank', 'lrange'), key, fc.constant(['2', '-3'])),
    fc.tuple(fc.constant('srandmember'), key, fc.constantFrom('-3', '5')),
    fc.constant(LREM),
  )
  const command = fc
    .tuple(plain, fc.constantFrom('', 'call', 'pcall'))
    .map(([words, how]) =>
      how === ''
        ? words.flat()
        : script(`redis.call('incr', 'a') return redis.${how}(unpack(ARGV))`, ...words.flat()),
    )
  const programs = fc.array(fc.array(command, { minLength: 1, maxLength: 4 }), { maxLength: 8, size: 'max' })
  const seen = new Set<string>()
  await fc.assert(
    fc.property(programs, (list) => {
      const [ordinary, large] = [hostWithLongList(), hostWithLongList().enlarge()]
      for (const commands of list) {
        const { reply, effects } = ordinary.run(commands, { isTransaction })
        const outcome = large.run(commands, { isTransaction })
        seen.add(reply.type)
        expect(outcome.reply.type).toBe('ran')
        // The two hosts differ from here on.
        if (reply.type === 'tooLarge') return
        expect([outcome.reply, outcome.effects]).toEqual([reply, effects])
      }
    }),
    { numRuns: 30 },
  )
  expect([...seen].toSorted()).toEqual(['ran', 'tooLarge'])
})
