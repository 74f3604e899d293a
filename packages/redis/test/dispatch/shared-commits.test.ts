// Pipelined commands and transactions share log entries, and each still has its own events.
import { describe, expect, it, vi } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

const { cluster, open } = await startNodes(['n1'], 1, { redisNotify: 'KA' })
const lastIndex = (): number => cluster.machine('n1').shard(1)?.lastIndex ?? 0

describe.each([0, 16])('in database %i', (database) => {
  it.each([
    ['transactions on one key', ['MULTI', 'INCR limit', 'EXPIRE limit 60', 'EXEC']],
    ['transactions on keys of their own', ['MULTI', 'INCR limit#', 'EXPIRE limit# 60', 'EXEC']],
    ['transactions whose message has no subscriber', ['MULTI', 'SET {page}# 1', 'PUBLISH changed #', 'EXEC']],
    ['SETs between PING and SELECT', ['SET page# 1', 'PING', 'SELECT 0']],
  ])('200 %s take at most 30 log entries', async (_, lines) => {
    const { ask } = await open({ database })
    await ask('SET warm-up 1')
    const before = lastIndex()
    const all = Array.from({ length: 200 }, (__, at) => lines.map((line) => line.replace('#', String(at))))
    const replies = await ask(...all.flat())
    expect(replies.filter((reply) => reply === '+OK').length).toBeGreaterThanOrEqual(200)
    expect(replies.filter((reply) => reply.startsWith('-'))).toEqual([])
    expect(lastIndex() - before).toBeLessThanOrEqual(30)
  })
})

it('the writes behind a PUBLISH wait for it together', async () => {
  const { ask } = await open()
  await ask('SET warm-up 1')
  const before = lastIndex()
  await ask('PUBLISH changed 1', ...Array.from({ length: 200 }, (_, at) => `SET page${at} 1`))
  expect(lastIndex() - before).toBeLessThanOrEqual(30)
})

it('a program carries only a few long commands of a pipeline, because the leader would not reach the others', async () => {
  const { ask, cache } = await open()
  const runProgram = vi.spyOn(cache, 'runProgram')
  const replies = await ask(...Array.from({ length: 6 }, () => `SREM absent${' x'.repeat(2_500)}`))
  expect(replies).toEqual(Array.from({ length: 6 }, () => ':0'))
  // An argument takes five bytes.
  expect(runProgram.mock.calls.map(([{ body }]) => Math.round(body.length / 12_500))).toEqual([2, 2, 2])
})

describe('watchers and subscribers', () => {
  const transaction = (...commands: string[]): string[] => ['MULTI', ...commands, 'EXEC']
  let keys = 0

  it.each([
    [0, 'native writes', [['SET k 1', 'INCR k', 'SET k 3', 'DEL k']], 'set incrby set del', '1 2 3 gone'],
    [0, 'equal and growing steps', [['INCR k', 'INCR k', 'INCRBY k 5']], 'incrby incrby incrby', '1 2 7'],
    [
      0,
      'native writes between programs',
      [['GETSET k 1', 'STRLEN k', 'SET k 2', 'INCR k', 'GETSET k 4']],
      'set set incrby set',
      '1 2 3 4',
    ],
    [
      0,
      'native writes between reads',
      [['SET k 1', 'GET k', 'SET k 1', 'SET k 2', 'TTL k', 'DEL k', 'GET k', 'INCR k']],
      'set set set del incrby',
      '1 1 2 gone 1',
    ],
    [
      0,
      'transactions',
      [[...transaction('SET k 1', 'INCR k'), ...transaction('INCR k'), ...transaction('DEL k')]],
      'set incrby incrby del',
      '2 3 gone',
    ],
    [
      16,
      'transactions between commands',
      [['SET k 1', ...transaction('INCR k'), ...transaction('INCR k'), 'DEL k']],
      'set incrby incrby del',
      '1 2 3 gone',
    ],
    [
      0,
      'scripts of three connections',
      [1, 2, 3].map(() => [`EVAL "redis.call('incr',KEYS[1])" 1 k`]),
      'incrby incrby incrby',
      '1 2 3',
    ],
    [
      16,
      'commands of three connections',
      [['INCR k'], ['INCR k'], ['INCR k']],
      'incrby incrby incrby',
      '1 2 3',
    ],
  ])('in database %i see each change of %s', async (database, _, pipelines, notifications, changes) => {
    const key = `watched${(keys += 1)}`
    const subscriber = await open({ database })
    const { cache } = await open()
    await subscriber.ask(`SUBSCRIBE __keyspace@0__:${key}`)
    const watch = subscriber.cache.watch({ key: database === 0 ? key : `\0db16\0{16}${key}` })
    await cluster.wait(watch.ready)
    const ports = []
    for (const lines of pipelines) ports.push({ lines, ...(await open({ cache, database })) })
    for (const { send, lines } of ports) send(lines.map((line) => line.replace(/ k\b/, ` ${key}`)))
    for (const { answers } of ports) await answers()
    const heard = await subscriber.ask('UNSUBSCRIBE')
    expect(heard.filter((__, at) => heard[at - 2] === 'message').join(' ')).toBe(notifications)

    await ports[0]?.ask(`SET ${key} 99`)
    const seen: unknown[] = []
    const collect = async (): Promise<void> => {
      for await (const change of watch) {
        if (change.type === 'set' && change.value === 99) return
        seen.push(change.type === 'set' ? change.value : change.type)
      }
    }
    await cluster.wait(collect())
    expect(seen.join(' ')).toBe(changes)
  })
})
