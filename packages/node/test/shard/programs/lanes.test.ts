// Lanes of real Redis commands in a batch and in a read-only bundle, against a real state machine (docs/internals/programs.md, "Lanes").
import {
  decodeBundleReply,
  decodeProgramReply,
  encodeProgram,
  ErrorReply,
  programLimits,
  slotOf,
} from '@quorate/protocol'
import { ProgramRunner, storedKey } from '@quorate/redis-commands'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Draft } from '../../../../redis-commands/src/draft.ts'
import { EditedValue } from '../../../../redis-commands/src/formats/edited-value.ts'
import { WorkStopwatch } from '../../../src/base/stopwatch.ts'
import { ReadOnlyProgram } from '../../../src/shard/programs/read-only-program.ts'
import { BatchShard } from '../../support/batch-shard.ts'

const runner = new ProgramRunner()
// Collections with pages need different ids.
let draw = 0
const settings = {
  random: () => (draw = (draw + Math.SQRT2) % 1),
  pageBytes: 128,
  collectionBytesMax: Infinity,
}
const caller = {
  may: (_, key) => !Buffer.from(key).includes('secret'),
  receivers: ({ channel }) => Number(channel.length > 3),
}

function shown(reply) {
  if (Buffer.isBuffer(reply)) return reply.toString()
  if (reply instanceof ErrorReply) return `-${reply.text.split(' ')[0]}`
  return Array.isArray(reply) ? reply.map(shown) : reply
}

function textOf({ status, reply }) {
  if (status !== 'replied') return status
  const decoded = decodeProgramReply(reply)
  if (decoded.type !== 'ran') return decoded.type
  return [
    ...decoded.replies.map(shown),
    ...decoded.messages.map(({ commandIndex }) => `message ${commandIndex}`),
  ]
}

/** Commands are separated by `; `, and `~` stands for a space within an argument. */
function part(text: string, { followsPrevious = false, isSkipped = false, stopwatch, ...body } = {}) {
  const commands = text.split('; ').map((line) => ({
    database: 0,
    argv: line.split(' ').map((word) => Buffer.from(word.replaceAll('~', ' ').replace(/^@/, '{t}'))),
  }))
  const program = encodeProgram({ commands, mayChangeSlot: true, hasMainThreadBudget: true, ...body })
  return { key: '{t}', program, caller, followsPrevious, isSkipped, stopwatch }
}

const newShard = (refusalOf: (writes) => string | undefined = () => undefined) =>
  new BatchShard(['{t}', '{u}'], { runner, settings, textOf, refusalOf })
const lanesOf = (shard: BatchShard): number => shard.runs[0].views.length
const script = (source: string, key = '@s'): string => `eval ${source.replaceAll(' ', '~')} 1 ${key}`
const entryOf = (shard: BatchShard, name: string) => {
  const key = storedKey(0, Buffer.from(`{t}${name}`))
  return shard.state.programRows().read(key, key.toString('latin1'))
}
const protectionIn = (shard: BatchShard) =>
  ['s', 'h', 'z', 'l'].map((name) => [entryOf(shard, name)?.pinned, entryOf(shard, name)?.entryClass])

const key = fc.constantFrom('@s', '@h', '@z', '@z', '@l', '@secret')
const member = fc.nat(40).map((number) => `member-${number}`)
const templates = [
  'zadd @z 1 M',
  'zadd @z 2 M 3 other',
  'zadd K 2 M',
  'zadd @z nan M',
  'zincrby @z 1 M',
  'hset @h M M',
  'hincrby @h M 1',
  'rpush @l M',
  'lpop K',
  'zpopmin @z',
  'del K',
  'pexpire K 5000',
  'set K M',
  'set @s 1 nx px 9000',
  'incr K',
  'append K M',
  'exists K',
  'set K M nx',
  'rename @s @l',
  'copy K @s replace',
  script("return redis.call('zadd', KEYS[1], 1, 'M')", '@z'),
  script("return redis.call('set', KEYS[1], string.rep('M', 200))"),
  script("return redis.call('incr', KEYS[1]) + math.random(1000)"),
  script("redis.call('del', KEYS[1]) error('M')", 'K'),
  script("redis.call('set', KEYS[1], 2) return redis.call('publish', 'c', 'M')"),
  script("return redis.call('publish', 'heard', 'M')"),
  "eval return~redis.call('get','{elsewhere}') 0",
  'evalsha 0000000000000000000000000000000000000000 0',
]
const command = fc
  .tuple(fc.oneof(fc.constantFrom(...templates), fc.constantFrom(...templates.slice(0, 2))), key, member)
  .map(([template, name, value]) => template.replaceAll(/\bK\b/g, name).replaceAll(/\bM\b/g, value))
const programs = fc.array(
  fc.record({
    text: fc.oneof(
      { weight: 6, arbitrary: command },
      {
        weight: 1,
        arbitrary: fc.array(command, { minLength: 2, maxLength: 4 }).map((all) => all.join('; ')),
      },
    ),
    seed: fc.nat(1_000),
    isTransaction: fc.nat(9).map((number) => number === 5),
    isSkipped: fc.nat(19).map((number) => number === 5),
    isElsewhere: fc.nat(19).map((number) => number === 5),
  }),
  { minLength: 20, maxLength: 80 },
)
const READ_ALL = ['s', 'h', 'z', 'l']
  .flatMap((name) =>
    [
      'get @N',
      'hlen @N',
      'hmget @N member-1 member-2',
      'zrange @N 0 -1',
      'zscore @N member-1',
      'lrange @N 0 -1',
      'pttl @N',
    ].map((one) => one.replace('N', name)),
  )
  .join('; ')

it('lanes give the replies and leave the data of their programs run singly', async () => {
  const seen = { shared: 0, fetches: 0 }
  const property = fc.property(
    programs,
    fc.constantFrom('all', 'additions'),
    fc.boolean(),
    (given, sharing, isCold) => {
      const [shared, single] = [Object.assign(newShard(), { sharing, isCold }), newShard()]
      const waiting = given.map(({ text, isElsewhere, ...body }) =>
        isElsewhere ? { ...part('incr {u}n', body), key: '{u}' } : part(text, body),
      )
      while (waiting.length > 0) {
        const [results] = shared.run([waiting.slice(0, 30)])
        seen.shared += results.length - lanesOf(shared)
        expect(results).toEqual(
          waiting.splice(0, results.length).flatMap((one) => (one.isSkipped ? [null] : single.run([one]))),
        )
        expect(shared.run([part(READ_ALL)])).toEqual(single.run([part(READ_ALL)]))
        expect(protectionIn(shared)).toEqual(protectionIn(single))
      }
      expect(shared.reserved).toBe(0)
      seen.fetches += shared.fetches
    },
  )
  await fc.assert(property, { numRuns: 60 })
  expect(Math.min(seen.shared, seen.fetches)).toBeGreaterThan(100)
})

it('the small writes of a bundle share one draft, and a transaction has its own', () => {
  const shard = newShard()
  const bundle = [
    part('hset @h a 1'),
    part('incr @s'),
    part('incr @s', { isTransaction: true }),
    part('del @h'),
    part('incr @s'),
  ]
  expect([shard.run([bundle]), lanesOf(shard)]).toEqual([[[[1], [1], [2], [1], [3]]], 3])
})

it("a program that watches a key sees an earlier program's change of it, and each slot has its own lane", () => {
  const shard = newShard()
  const watching = part('incr @n', { watched: [{ key: Buffer.from('{t}s'), version: 0 }] })
  const elsewhere = { ...part('incr {u}n'), key: '{u}' }
  expect(shard.run([[part('incr @s'), watching, part('incr @s'), elsewhere]])).toEqual([
    [[1], 'watchFailed', [2], [1]],
  ])
})

it('where each change counts, only additions to one collection share a draft', () => {
  const shard = Object.assign(newShard(), { sharing: 'additions' })
  shard.run([
    ['rpush @l a', 'lpush @l b', 'rpush @m a', 'del @m', 'rpush @m b', 'lpop @m'].map((text) => part(text)),
  ])
  const effects = shard.runs[0].logged.flatMap(({ logged }) => logged.effects)
  expect(effects.map(({ op, key: name }) => `${op} ${Buffer.from(name).toString().at(-1)}`)).toEqual([
    'put l',
    'put m',
    'delete m',
    'put m',
    'delete m',
  ])
})

it('a skipped program ends a lane, and an incomplete one holds back the program that follows it', () => {
  const shard = newShard()
  const publishes = part(script("return redis.call('publish', 'heard', 'm')"))
  const bundle = [
    part('incr @s'),
    part('incr @s', { isSkipped: true }),
    part('incr @s'),
    publishes,
    part('incr @s', { followsPrevious: true }),
    part('incr @s'),
  ]
  expect(shard.run([bundle])).toEqual([[[1], null, [2], [1, 'message 0'], null, [3]]])
  const halfRun = part(`incr @s; evalsha ${'0'.repeat(40)} 0`)
  expect(shard.run([[halfRun, part('incr @s', { followsPrevious: true })]])).toEqual([[[4], null]])
})

it('a skipped program also ends a lane of additions, so that no reply moves to its place', () => {
  const bundle = [
    part('rpush @l a'),
    part('rpush @l b'),
    part('rpush @l c', { isSkipped: true }),
    part('rpush @l d'),
  ]
  expect(newShard().run([bundle])).toEqual([[[1], [2], null, [3]]])
})

it('the programs of a lane that is not admitted run singly', () => {
  const shard = newShard(({ bytes }) => (bytes > 1_000 ? 'databaseFull' : undefined))
  const bundle = [part('incr @n'), part(`set @large ${'x'.repeat(2_000)}`), part('incr @n')]
  expect(shard.run([bundle])).toEqual([[[1], 'databaseFull', [2]]])
  expect([entryOf(shard, 'large'), shard.reserved]).toEqual([null, 0])
})

it('the work of a lane that was not admitted does not end its bundle', () => {
  const shard = newShard(({ bytes }) => (bytes > 1_000 ? 'databaseFull' : undefined))
  const filling = part(script("for i = 1, 1000 do redis.call('set', KEYS[1] .. i, i) end"))
  const [results] = shard.run([[...Array.from({ length: 30 }, () => part('incr @n')), filling]])
  expect(results.slice(29)).toEqual([[30], 'databaseFull'])
})

it('a slot beyond its quota begins no lane', () => {
  const runLane = vi.spyOn(runner, 'runLane')
  onTestFinished(() => runLane.mockRestore())
  expect(Object.assign(newShard(), { roomBytes: -1 }).run([[part('incr @n'), part('incr @n')]])).toEqual([
    [[1], [2]],
  ])
  expect(runLane).not.toHaveBeenCalled()
})

it('an endless loop is not taken for a large script because of what an earlier program has read', () => {
  const shard = newShard()
  shard.run([part(`set @large ${'x'.repeat(300_000)}`)])
  expect(shard.run([[part('strlen @large'), part(script('while true do end'))]])).toEqual([
    [[300_000], ['-ERR']],
  ])
})

it('a script earns work for a large value that an earlier program of its lane has read too', () => {
  const shard = newShard()
  shard.run([part(`set @s ${'x'.repeat(300_000)}`)])
  const long = part(script("redis.call('strlen', KEYS[1]) while true do end"))
  expect(shard.run([[part('strlen @s'), long]])).toEqual([[[300_000], 'tooLarge']])
})

it('a script earns work for rewriting a value that an earlier program of its lane has written', () => {
  const long = part(script("redis.call('set', KEYS[1], redis.call('get', KEYS[1])) while true do end"))
  expect(newShard().run([[part(`set @s ${'x'.repeat(200_000)}`), long]])).toMatchObject([
    [[{ text: 'OK' }], 'tooLarge'],
  ])
})

it('the scripts of a lane that edit a long string copy it once', () => {
  const shard = newShard()
  shard.run([part(`set @s ${'x'.repeat(100_000)}`)])
  const joined = vi.spyOn(EditedValue.prototype, 'bytes', 'get')
  onTestFinished(() => joined.mockRestore())
  const edit = part(script("return redis.call('setrange', KEYS[1], 7, 'y')"))
  shard.run([[edit, edit, edit]])
  expect([lanesOf(shard), new Set(joined.mock.contexts).size]).toEqual([1, 1])
})

it('at a quota, a leading deletion takes no addition along', () => {
  const shard = newShard(({ bytes, removesFirst }) =>
    bytes > shard.roomBytes && !removesFirst ? 'databaseFull' : undefined,
  )
  shard.run([part('set @s 1')])
  shard.roomBytes = 10
  const pinning = { settings: { isCluster: true, lockPrefixes: [Buffer.from('{t}')] } }
  expect(shard.run([[part('del @s'), part(`rpush @l ${'x'.repeat(500)}`, pinning)]])).toEqual([
    [[1], 'databaseFull'],
  ])
})

it('only the addition whose error has ended a shared pass fails', () => {
  const bundle = ['zadd @z 1 a', 'zadd @z 1x b', 'zadd @z 2 a', 'zadd @z 3 c'].map((text) => part(text))
  expect(newShard().run([bundle])).toEqual([[[1], ['-ERR'], [0], [1]]])
})

it('additions whose shared pass has failed at its end are applied once', () => {
  const shard = newShard()
  const spy = vi.spyOn(Draft.prototype, 'put').mockImplementationOnce(function (...given) {
    this.put(...given)
    throw new Error('a limit')
  })
  onTestFinished(() => spy.mockRestore())
  expect(shard.run([[part('rpush @l a'), part('rpush @l b')]])).toEqual([[[1], [2]]])
  expect(spy).toHaveBeenCalledTimes(4)
})

it('a program that exceeds a limit leaves no write in its lane, and the earlier programs keep theirs', () => {
  const shard = newShard()
  const tooLong = part(`incr @n; ${script("return string.rep('x', 3200000)")}`)
  expect(shard.run([[part('incr @n'), tooLong]])).toEqual([[[1], 'tooLarge']])
  expect(shard.run([part('get @n')])).toEqual([['1']])
})

it('the work of the earlier programs of a lane counts neither for a later one nor against its limit', () => {
  const earlier = part(script('for i = 1, 100 do redis.call("get", KEYS[1]) end'))
  const workOf = (bundle) => {
    const run = runner.runLane(() => bundle.shift()?.program ?? null, 'all', {
      ...settings,
      now: 1,
      slot: slotOf(Buffer.from('{t}')),
      read: () => null,
      ...caller,
    })
    for (let step = run.next(); ; step = run.next()) if (step.done) return step.value.results.at(-1).work
  }
  expect(workOf([earlier, part('incr @n')])).toBe(workOf([part('incr @n')]))
})

it('a lock that one program has taken stays pinned when the next one counts on it', () => {
  const shard = newShard()
  shard.run([[part('set @s 1 nx px 9000'), part('incr @s')]])
  expect(entryOf(shard, 's').pinned).toBe(true)
})

it("the time of a lane is divided by its programs' work", () => {
  let now = 0
  const charged: number[] = []
  const stopwatches = [0, 1].map(
    () => new WorkStopwatch({ now: () => (now += 1) }, { charge: (us) => charged.push(us) }),
  )
  const slow = script('for i = 1, 300 do redis.call("get", KEYS[1]) end')
  newShard().run([
    [part('incr @n', { stopwatch: stopwatches[0] }), part(slow, { stopwatch: stopwatches[1] })],
  ])
  expect(charged).toEqual([1_000])
  expect(stopwatches[0].us + stopwatches[1].us).toBeCloseTo(1_000)
  expect(stopwatches[1].us).toBeGreaterThan(900)
})

/** Runs a read-only bundle, or one program, and returns its results, its counted lookups and the keys that it has used. */
function readFrom({ state }: BatchShard, given) {
  const programOf = (one) => ({ ...one, slot: slotOf(Buffer.from(one.key)), body: one.program })
  const bundle = Array.isArray(given) ? given.map(programOf) : undefined
  const request = { ...programOf([given].flat()[0]), bundle, usedKeys: [], blockedUntil: null }
  const executor = { runner, scheduleRead: (_, { run }) => run() }
  const deps = { replica: { condition: 'live', isLeader: true, state }, executor, settings: () => settings }
  using count = vi.spyOn(Object.getPrototypeOf(state.programRows()), 'count')
  let result
  new ReadOnlyProgram(deps, request, 1, { answers: ([answer]) => ({ result } = answer) }).start()
  const sumOf = (name: string): number => count.mock.calls.reduce((sum, [lookups]) => sum + lookups[name], 0)
  return {
    results: bundle ? decodeBundleReply(result.reply).map((one) => one && textOf(one)) : [textOf(result)],
    lookups: [sumOf('hits'), sumOf('misses')],
    keys: request.usedKeys.map(String),
    lanes: count.mock.calls.length,
  }
}

it('read-only lanes give the replies, count the lookups and use the keys of their programs run singly', async () => {
  let shared = 0
  const reads = fc.constantFrom(
    ...READ_ALL.split('; '),
    'get @secret',
    'exists @s @h @h',
    'get {u}n',
    'publish c m',
  )
  const property = fc.property(
    programs,
    programs,
    fc.array(fc.option(reads), { minLength: 80, maxLength: 80 }),
    (writes, given, texts) => {
      const shard = newShard()
      for (const { text } of writes) shard.run([part(text)])
      // Some programs keep their writes, which a read-only run refuses.
      const parts = given.map(({ text, isElsewhere, ...body }, at) =>
        isElsewhere ? { ...part('get {u}n', body), key: '{u}' } : part(texts[at] ?? text, body),
      )
      const { results, lookups, keys, lanes } = readFrom(shard, parts)
      const reached = parts.slice(0, results.length)
      const singles = reached.filter(({ isSkipped }) => !isSkipped).map((one) => readFrom(shard, one))
      expect(results.filter((_, at) => !reached[at].isSkipped)).toEqual(singles.flatMap((one) => one.results))
      expect(lookups).toEqual([0, 1].map((at) => singles.reduce((sum, one) => sum + one.lookups[at], 0)))
      expect(new Set(keys)).toEqual(new Set(singles.flatMap((one) => one.keys)))
      shared += singles.length - lanes
    },
  )
  await fc.assert(property, { numRuns: 40 })
  expect(shared).toBeGreaterThan(100)
})

it('what the earlier programs of a read-only lane have read does not count against the limits of a later one', () => {
  const shard = newShard()
  const names = Array.from({ length: 2 + programLimits.readBytes / 2 ** 19 }, (_, at) => `@large${at}`)
  for (const name of names) shard.run([part(`setrange ${name} ${2 ** 19 - 1} x`)])
  const { results, lanes } = readFrom(
    shard,
    names.map((name) => part(`exists ${name}`)),
  )
  expect([results, lanes]).toEqual([names.map(() => [1]), 1])
})

it('a read whose reply does not fit its bundle counts no lookup, and the earlier ones of its lane keep theirs', () => {
  const shard = newShard()
  shard.run([part('setrange @s 199999 x'), part('setrange @large 999999 x')])
  const large = `mget ${'@large '.repeat(Math.floor(programLimits.replyBytes / 1_000_000))}@missing`
  const { results, lookups } = readFrom(shard, [part('get @s'), part(large)])
  expect([results.map((one) => one?.length ?? null), lookups]).toEqual([
    [1, null],
    [1, 0],
  ])
})
