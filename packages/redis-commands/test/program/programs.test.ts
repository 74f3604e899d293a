// What a program does as a whole. The replies of single commands are compared with a real Redis in packages/redis/suite.
import { decodeProgram, encodeProgram, limits, programBytes } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { shaOf } from '../../src/index.ts'
import { bytes, MemoryHost } from '../memory-host.ts'

const isTransaction = true

it('a program has one effect for each key that it changed', () => {
  const host = new MemoryHost()
  host.send('mset', '{a}1', 'x', '{a}2', 'y')
  const commands = ['incr a', 'pexpire {a}1 5', 'incr a', 'del {a}2', 'set {a}3 z', 'del {a}3']
  const { replies, effects } = host.run(commands.map((line) => line.split(' ')))
  expect(replies).toEqual([1, 1, 2, 1, 'OK', 1])
  expect(effects).toEqual([
    {
      op: 'put',
      key: bytes('a'),
      value: { type: 'integer', integer: 2 },
      expiresAt: 0,
      pinned: false,
      isCounted: true,
    },
    { op: 'expire', key: bytes('{a}1'), expiresAt: host.now + 5 },
    { op: 'delete', key: bytes('{a}2') },
  ])
})

it.each([
  ['an uncaught error undoes', `error('no')`, '1', 0],
  ['a returned error keeps', `return redis.error_reply('no')`, '2', 1],
  ['a caught error keeps', `redis.pcall('incrby', 'a', 'x')`, '2', 1],
  ['access to a key of another slot undoes', `redis.pcall('get', 'b')`, '1', 0],
])('%s the writes and messages of a script', (_, end, value, length) => {
  const script = `redis.call('incr', 'a') redis.call('publish', 'c', 'm') ${end}`
  const { reply, replies } = new MemoryHost().run(
    [
      ['incr', 'a'],
      ['eval', script, '0'],
      ['get', 'a'],
    ],
    { isTransaction },
  )
  expect(replies[2]).toBe(value)
  expect(reply).toHaveProperty('messages.length', length)
})

it.each(['get', 'del'])(
  'a script cannot %s a key that it builds outside the rights of its token',
  (command) => {
    const host = new MemoryHost()
    host.send('set', 'other{a}', 'secret')
    host.may = (_, key) => key[0] === 0x61
    const script = `return redis.pcall('${command}', 'other{' .. KEYS[1] .. '}')`
    const { replies, effects } = host.run(
      [
        ['incr', 'a'],
        ['eval', script, '1', 'a'],
      ],
      { isTransaction },
    )
    expect([replies, effects]).toEqual([[expect.stringMatching(/^-NOPERM/)], []])
  },
)

it('a transaction runs only while its watched keys keep their versions', () => {
  const host = new MemoryHost()
  host.send('set', 'a', '1')
  const options = { isTransaction, watched: [{ key: bytes('a'), version: 1 }] }
  expect(host.run([['set', 'a', '1']], options).replies).toEqual(['OK'])
  expect(host.run([['set', 'a', '2']], options)).toMatchObject({
    reply: { type: 'watchFailed' },
    effects: [],
  })
})

it('the program runner requests the source of a script only once', () => {
  const host = new MemoryHost()
  const source = bytes(`return redis.call('incr', 'a')`)
  const commands = [
    ['incr', 'a'],
    ['evalsha', shaOf(source), '0'],
  ]
  expect(host.run(commands, { isTransaction }).reply.type).toBe('scriptMissing')
  expect(host.run(commands).replies).toEqual([1])
  expect(host.run(commands, { scripts: [source] }).replies).toEqual([2, 3])
  expect(host.run(commands).replies).toEqual([4, 5])
})

it('a script belongs to the slot of the first key that it uses', () => {
  const { reply } = new MemoryHost().run([['eval', `return redis.call('get', 'b')`, '1', 'a']], {
    mayChangeSlot: true,
  })
  expect(reply).toEqual({ type: 'otherSlot', key: bytes('b') })
})

it('a long transaction yields to the event loop, and a long pipeline returns after a part of its commands', () => {
  const commands = Array.from({ length: 10_000 }, () => ['incr', 'a'])
  const transaction = new MemoryHost().run(commands, { isTransaction })
  expect([transaction.replies.at(-1), transaction.yields > 1]).toEqual([10_000, true])
  const host = new MemoryHost()
  const { replies, yields } = host.run(commands)
  expect([replies.length < 10_000, yields, host.send('get', 'a')]).toEqual([true, 0, String(replies.length)])
})

it.each([
  [`redis.call('set', 'a', ARGV[1], 'PX', 9)`, 'f3a9', true],
  [`redis.call('set', 'a', ARGV[1], 'PX', 9)`, '4711', true],
  [`redis.call('set', 'a', 1, 'NX', 'PX', 9)`, '', true],
  [`redis.call('set', 'a', 'me', 'NX') redis.call('pexpire', 'a', 9)`, '', true],
  [`redis.call('set', 'a', 1, 'PX', 9)`, '1', false],
  [`redis.call('set', 'a', ARGV[1] - 0.5, 'PX', 9)`, '20', false],
  [`redis.call('set', 'a', cjson.encode({ tokens = 9.5, at = 1e20 }), 'PX', 9)`, '', false],
  [`redis.call('set', 'a', '9:' .. ARGV[1], 'PX', 9)`, '1700', false],
  [`redis.call('set', 'a', cjson.encode({ owner = ARGV[1] }), 'PX', 9)`, '4711', true],
  [`redis.call('set', 'a', ARGV[1], 'PX', 9)`, '10.0.0.1:4711', true],
  [`redis.call('set', 'a', ARGV[1] .. '-' .. ARGV[1], 'PX', 9)`, '10.0.0.1', true],
  [`redis.call('set', 'a', cjson.encode({ owner = ARGV[1] + 0 }), 'PX', 9)`, '42', true],
  [`redis.call('set', 'a', cjson.encode({ tokens = 9, at = ARGV[1] }), 'PX', 9)`, '1700', false],
  [`redis.call('set', 'a', cjson.encode({ owner = ARGV[1] }), 'PX', 9)`, '10.0.0.1:4711', true],
  [`redis.call('set', 'a', cjson.encode({}), 'PX', 9)`, '1700', false],
  [`redis.call('set', 'a', ARGV[1]) redis.call('pexpire', 'a', 9)`, '1700', false],
  [`redis.call('set', 'a', 0, 'PX', 9, 'NX') redis.call('incrby', 'a', ARGV[1])`, '5', false],
  [`redis.call('incr', 'a') redis.call('pexpire', 'a', 9)`, '', false],
])('the script %s with the argument "%s" writes a pinned lock entry: %s', (script, argument, pinned) => {
  expect(new MemoryHost().run([['eval', script, '0', argument]]).effects).toMatchObject([{ pinned }])
})

it('every entry of a pinned database is pinned', () => {
  const host = new MemoryHost()
  host.database = 16
  const { effects } = host.run([
    ['set', 'a', '1'],
    ['incr', 'b'],
    ['copy', 'a', 'c'],
  ])
  expect(effects).toMatchObject([{ pinned: true }, { pinned: true }, { pinned: true }])
})

it('a program is decoded as it was encoded, and a truncated program fails', async () => {
  const word = fc.uint8Array().map((array) => Buffer.from(array))
  const bodies = fc.record({
    commands: fc.array(fc.record({ database: fc.nat(31), argv: fc.array(word) })),
    watched: fc.array(fc.record({ key: word, version: fc.nat() })),
    scripts: fc.array(word),
    isTransaction: fc.boolean(),
    abortsOnError: fc.boolean(),
    mayChangeSlot: fc.boolean(),
    blocksIfEmpty: fc.boolean(),
    isUncounted: fc.boolean(),
    hasMainThreadBudget: fc.boolean(),
    seed: fc.nat(),
    settings: fc.record({ isCluster: fc.boolean(), lockPrefixes: fc.option(fc.array(word)) }),
  })
  await fc.assert(
    fc.property(bodies, fc.nat(), (body, cut) => {
      const encoded = encodeProgram(body)
      expect([decodeProgram(encoded), programBytes(body)]).toEqual([body, encoded.length])
      expect(new MemoryHost().runBytes(encoded.subarray(0, cut % encoded.length)).reply.type).toBe('failed')
    }),
  )
})

it('a NOPERM error names the key that the script has built', () => {
  const host = new MemoryHost()
  host.may = () => false
  expect(host.send('eval', "redis.call('get', '{a}' .. 7)", '0')).toMatch(/^-NOPERM .* read the key "\{a\}7"/)
})

it.each([
  ['a hash is renamed away and back', 'hset {a}1 f v', ['rename {a}1 {a}2', 'rename {a}2 {a}1']],
  ['a string is renamed away and back', 'set {a}1 v', ['renamenx {a}1 {a}2', 'renamenx {a}2 {a}1']],
  ['a string is replaced by its own copy', 'set {a}1 v', ['copy {a}1 {a}2', 'copy {a}2 {a}1 replace']],
  ['a deadline is set and removed', 'set {a}1 v', ['expire {a}1 9', 'persist {a}1']],
  ['a deadline is set to the same time', 'set {a}1 v ex 9', ['expire {a}1 9']],
])('a watcher is aborted if %s in one transaction', (_, first, lines) => {
  const host = new MemoryHost()
  host.send(...first.split(' '))
  const key = bytes('{a}1')
  const watched = [{ key, version: host.read(key)?.version ?? 0 }]
  const exec = () => host.run([['ping']], { isTransaction, watched }).reply.type
  expect(exec()).toBe('ran')
  host.run(
    lines.map((line) => line.split(' ')),
    { isTransaction },
  )
  expect(exec()).toBe('watchFailed')
})

it.each(['getex a persist', 'persist a'])('%s of a key without a deadline aborts no watcher', (line) => {
  const host = new MemoryHost()
  host.send('set', 'a', 'v')
  const key = bytes('a')
  const watched = [{ key, version: host.read(key)?.version ?? 0 }]
  host.send(...line.split(' '))
  expect(host.run([['ping']], { isTransaction, watched }).reply.type).toBe('ran')
})

it.each([
  'set a v ex 2147483647',
  'set a v pxat 9223372036854775807',
  'setex a 2147483647 v',
  'psetex a 315576000001 v',
  'getex a exat 99999999999',
  'expire a 2147483647 nx',
  'pexpireat a 9223372036854775807',
])('%s clamps the time to live to ten years', (line) => {
  const host = new MemoryHost()
  host.send('set', 'a', 'v')
  host.send(...line.split(' '))
  expect(host.send('pttl', 'a')).toBe(limits.ttlMs)
})

it.each([
  ['XREAD BLOCK 0 STREAMS {a} $', null],
  ['XREAD BLOCK 0 STREAMS {a} 0', [['{a}', [['1-0', ['f', 'v']]]]]],
  ['XREADGROUP GROUP late me BLOCK 0 STREAMS {a} >', null],
  ['XREADGROUP GROUP early me BLOCK 0 STREAMS {a} >', [['{a}', [['1-0', ['f', 'v']]]]]],
  ['WAIT 1 0', 0],
  ['WAIT 0 -1', '-ERR timeout is negative'],
  ['WAIT x 0', '-ERR value is not an integer or out of range'],
  ['WAIT 0 x', '-ERR timeout is not an integer or out of range'],
])('in a script, %s answers at once, as in Valkey', (line, reply) => {
  const host = new MemoryHost()
  for (const setup of ['XADD {a} 1 f v', 'XGROUP CREATE {a} early 0', 'XGROUP CREATE {a} late $'])
    host.send(...setup.split(' '))
  expect(host.send('EVAL', 'return redis.pcall(unpack(ARGV))', '1', '{a}', ...line.split(' '))).toEqual(reply)
})
