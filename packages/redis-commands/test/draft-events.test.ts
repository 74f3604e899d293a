// The keyspace events that a program collects. `redis-compare` checks the events of all commands against Redis.
import { encodeProgram, parseKeyspaceEvents, type ProgramBody } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { ProgramRunner } from '../src/index.ts'
import { bytes, MemoryHost } from './memory-host.ts'

function hostWith(letters: string): MemoryHost {
  return Object.assign(new MemoryHost(), { database: 16, enabledEvents: parseKeyspaceEvents(letters) ?? 0 })
}

const split = (text: string): string[][] => text.split('; ').map((command) => command.split(' '))

/** Returns null if the program leaves its events to be derived. */
function eventsOf(
  host: MemoryHost,
  commands: string[][],
  options: Omit<ProgramBody, 'commands'> = {},
): string | null {
  const { events } = host.run(commands, options)
  return events?.list.map(({ event, name }) => `${event} ${name.split('}')[1]}`).join(', ') ?? null
}

it.each([
  [
    'SET a 1 EX 9; SET a 2 KEEPTTL; GETEX a PERSIST; GETDEL a; DEL a',
    'new a, set a, expire a, set a, persist a, del a',
  ],
  ['SETBIT a 0 0; SETBIT a 1 0; BITFIELD a SET u2 0 0; SETBIT a 1 1', 'new a, setbit a, setbit a'],
  ['HSET h f 1; HSET h f 1; HDEL h g; HDEL h f', 'new h, hset h, hset h, hdel h, del h'],
  ['HSETEX h EXAT 1 FIELDS 1 f v', 'new h, hset h, hdel h, del h'],
  ['SADD s a; SADD s a; SADD s b; SINTERSTORE s s t; SINTERSTORE s t', 'new s, sadd s, sadd s, del s'],
  ['ZADD z 1 a; ZADD z 1 a; ZADD z 2 a; ZINCRBY z 1 a', 'new z, zadd z, zadd z, zincr z'],
  ['RPUSH a 1; LMOVE a b LEFT LEFT', 'new a, rpush a, new b, lpush b, lpop a, del a'],
  ['MSET a 1 b 2; RENAME a b', 'new a, set a, new b, set b, new b, rename_from a, rename_to b'],
  ['SET a 1; FLUSHDB; SET a 1', 'new a, set a, new a, set a'],
  [
    'XGROUP CREATE x g 0 MKSTREAM; XADD x MAXLEN 0 1 f v; XADD x 2 f v; XREADGROUP GROUP g c STREAMS x >; XCLAIM x g d 0 2; XAUTOCLAIM x g c 0 0',
    'new x, xgroup-create x, xadd x, xtrim x, xadd x, xgroup-createconsumer x, xgroup-createconsumer x',
  ],
])('the commands "%s" have the events "%s"', (commands, events) => {
  expect(eventsOf(hostWith('EAn'), split(commands))).toBe(events)
})

it('a program collects only the enabled classes, and nothing while notifications are off', () => {
  const commands = split('SET a 1 EX 9; HSET h f 1; RPUSH l 1; LPOP l')
  expect(eventsOf(hostWith('Egh'), commands)).toBe('expire a, hset h, del l')
  expect(eventsOf(hostWith(''), commands)).toBeNull()
})

it('a failed script, an aborted transaction and a repeated command leave no events', () => {
  const host = hostWith('EA')
  const failing = ['EVAL', "redis.call('set', 'b', 1) error('no')", '0']
  expect(eventsOf(host, [['SET', 'a', '1'], failing, ['DEL', 'a']])).toBe('set a, del a')

  host.send('SET', 'long', 'x'.repeat(1_000_000))
  const tooLarge = split('SET a 1; MGET long long long long')
  expect(eventsOf(host, tooLarge, { isTransaction: true })).toBeNull()

  let misses = 2
  host.waits = { beginCommand: () => undefined, retractIfMissing: () => (misses -= 1) >= 0 }
  expect(eventsOf(host, split('RPUSH l 1'))).toBe('rpush l')
  expect(misses).toBe(-1)
})

it('notifications change neither the reply, the effects nor the work of a program', () => {
  const run = (letters: string): unknown => {
    const host = hostWith(letters)
    host.send('SET', 'kept', '1', 'NX')
    const { reply, effects, work } = host.run(split('SET kept 2; HSET h f 1; HSET h g 1; INCR n; DEL h'))
    return { reply, effects, work }
  }
  expect(run('EAn')).toEqual(run(''))
})

const LOOP = "for i = 1, 3000 do redis.call('incr', string.rep('k', 900)) end"

it('a program with too many events keeps none, unless a rollback has dropped the excess', () => {
  const host = hostWith('EA')
  const options = { isTransaction: true }
  expect(
    eventsOf(
      host,
      [
        ['EVAL', LOOP, '0'],
        ['EVAL', "error('no')", '0'],
      ],
      options,
    ),
  ).toBeNull()
  expect(
    eventsOf(
      host,
      [
        ['EVAL', `${LOOP} error('no')`, '0'],
        ['SET', 'a', '1'],
      ],
      options,
    ),
  ).toBe('set a')
})

it('a lane gives up if one of its programs has too many events, so that the others keep theirs', () => {
  const runLane = (script: string): unknown => {
    const bodies = [
      ['HSET', 'h', 'f', '1'],
      ['EVAL', script, '0'],
    ].map((words) => encodeProgram({ commands: [{ database: 16, argv: words.map(bytes) }] }))
    const run = new ProgramRunner().runLane((at) => bodies[at] ?? null, 'all', hostWith('EA'))
    let step = run.next()
    while (step.done !== true) step = run.next()
    return typeof step.value === 'number' ? 'singly' : step.value.events?.list.map(({ event }) => event)
  }
  expect(runLane("redis.call('incr', 'k')")).toEqual(['hset', 'incrby'])
  expect(runLane(LOOP)).toBe('singly')
})
