// The port's side of programs and blocking commands, against a leader in memory whose answers a test can delay.
import { once } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Cache, QuorateError } from '@quorate/client'
import { decodeProgram, encodeProgramReply, type Program, type ProgramResult } from '@quorate/protocol'
import { Redis } from 'ioredis'
import { expect, it, onTestFinished } from 'vitest'
import { MemoryHost } from '../../../redis-commands/test/memory-host.ts'
import { openRedisServer } from '../../src/server/server.ts'
import { mockLeader } from '../support/mock-leader.ts'
import { unthrottledFlow } from '../support/unthrottled-flow.ts'

const until = <Value>(read: () => Value) => expect.poll(read, { interval: 5, timeout: 20_000 })

async function open() {
  const host = new MemoryHost()
  host.database = 16
  const leader = {
    /** The commands of each writing program. */
    writes: [] as string[][],
    /** Runs before each program, and may refuse it. */
    before: async (_program: Program, _names: string[]): Promise<ProgramResult['status'] | void> => undefined,
  }
  const runProgram = async (program: Program): Promise<ProgramResult> => {
    const names = decodeProgram(program.body).commands.map(({ argv }) => String(argv[0]))
    if (!program.isReadOnly) leader.writes.push(names)
    await nextTurn()
    const status = (await leader.before(program, names)) ?? 'replied'
    host.isReadOnly = program.isReadOnly
    const reply =
      status === 'replied' ? encodeProgramReply(host.runBytes(program.body).reply) : new Uint8Array()
    return { type: 'program', status, reply }
  }
  const flow = { cost: 0 }
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    connect: async () => ({ close: async () => undefined, ...mockLeader(runProgram) }) as unknown as Cache,
    openMessages: () => expect.unreachable(),
    openShare: () => ({
      ...unthrottledFlow(),
      begin: (cost) => (flow.cost += cost),
      end: (cost) => void (flow.cost -= cost),
    }),
    ownAddress: '',
    endpointOf: () => ({ host: '127.0.0.1', port: 0 }),
    failed: (error) => expect.unreachable(String(error)),
  })
  onTestFinished(() => server.close())
  const client = (): Redis => {
    const one = new Redis(`redis://${server.address}`, { enableReadyCheck: false, retryStrategy: null })
    onTestFinished(() => one.disconnect())
    return one
  }
  const redis = client()
  await redis.ping()
  const blocked = (count: number) =>
    until(() => redis.info('clients')).toContain(`blocked_clients:${count}\r`)
  return { leader, flow, server, client, redis, blocked }
}

it('pipelined commands of a slot share programs, and no command overtakes a program that is being retried', async () => {
  const { leader, redis, server } = await open()
  leader.before = async () => {
    if (leader.writes.length === 1) await until(() => server.clients()[0]?.underWay).toBe(4)
  }
  const first = redis.rpush('q', 'a')
  await until(() => leader.writes).toHaveLength(1)
  const rest = await redis.pipeline().rpush('q', 'b').incr('q').lmove('q', 'other', 'LEFT', 'LEFT').exec()
  expect([await first, rest?.map(([error, reply]) => error?.message.slice(0, 9) ?? reply)]).toEqual([
    1,
    [2, 'WRONGTYPE', 'a'],
  ])
  expect(leader.writes).toEqual([['rpush'], ['rpush', 'incr', 'lmove']])
})

it('a full database refuses only those commands of a shared program that add data', async () => {
  const { leader, redis } = await open()
  await redis.rpush('q', 'a', 'b')
  leader.before = async (_, names) => (names.includes('rpush') ? 'databaseFull' : 'replied')
  const replies = await redis.pipeline().lpop('q').rpush('q', 'c').lpop('q').exec()
  expect(replies?.map(([error, reply]) => error?.message.slice(0, 3) ?? reply)).toEqual(['a', 'OOM', 'b'])
})

it('blocked workers write nothing and use no quota, and a push wakes only the worker that has waited longest', async () => {
  const { leader, flow, client, redis, blocked } = await open()
  const first = client().blpop('q', 0)
  await blocked(1)
  const second = client().brpop('other', 'q', 0)
  await blocked(2)
  expect(await redis.bzpopmin('z', 0.01)).toBe(null)
  expect(leader.writes).toEqual([])
  expect(flow.cost).toBeCloseTo(0)
  await redis.rpush('q', 'a')
  expect([await first, leader.writes]).toEqual([
    ['q', 'a'],
    [['rpush'], ['blpop']],
  ])
  await redis.rpush('q', 'b')
  expect(await second).toEqual(['q', 'b'])
})

it('a worker whose wait ends while its pop commits still gets the element', async () => {
  const { leader, client, redis, blocked } = await open()
  const worker = client()
  const id = await worker.client('ID')
  leader.before = async ({ isReadOnly }, [name]) => {
    if (!isReadOnly && name === 'blpop') await redis.client('UNBLOCK', id)
  }
  const popped = worker.blpop('q', 0)
  await blocked(1)
  await redis.rpush('q', 'a')
  expect(await popped).toEqual(['q', 'a'])
})

it('a disconnected worker pops nothing, even with many commands pipelined after its pop', async () => {
  const { client, redis, blocked } = await open()
  const worker = client()
  await worker.ping()
  const closed = once(worker.stream, 'close')
  worker.stream.write('blpop q 0\r\n')
  await blocked(1)
  worker.stream.end('LPOP q\r\n'.repeat(100_000))
  await blocked(0)
  await closed
  await redis.rpush('q', 'a')
  expect(await redis.blpop('q', 0)).toEqual(['q', 'a'])
})

it('a worker that disconnects during its first check of the key pops nothing', async () => {
  const { leader, server, client, redis } = await open()
  await redis.rpush('q', 'a')
  const worker = client()
  await worker.ping()
  const hasLeft = until(() => server.clients())
    .toHaveLength(1)
    .then(() => undefined)
  leader.before = async ({ isReadOnly }, [name]) => {
    if (!isReadOnly || name !== 'blpop') return
    worker.stream.resetAndDestroy()
    await hasLeft
  }
  worker.stream.write('blpop q 0\r\n')
  await hasLeft
  expect([await redis.llen('q'), leader.writes]).toEqual([1, [['rpush']]])
})

it('blocked clients keep waiting through an election, and XREAD $ misses no entry added between two polls', async () => {
  const { leader, client, redis, blocked } = await open()
  await redis.xadd('s', '1-1', 'f', 'old')
  const replies = Promise.all([
    client().xread('BLOCK', 0, 'STREAMS', 's', '$'),
    client().brpoplpush('q', 'active', 0),
  ])
  await blocked(2)
  const refusals = new Set(['xread', 'llen', 'brpoplpush'])
  leader.before = async (_, [name = '']) => {
    if (refusals.delete(name))
      throw new QuorateError(
        name === 'llen' ? 'REPLICA_STOPPED' : 'NO_LEADER',
        'not-done',
        'an election runs',
      )
  }
  await redis.multi().xadd('s', '2-1', 'f', 'new').rpush('q', 'a').exec()
  expect([await replies, refusals.size]).toEqual([[[['s', [['2-1', ['f', 'new']]]]], 'a'], 0])
})

it('a blocking command does not block inside MULTI or a script', async () => {
  const { redis } = await open()
  expect(await redis.multi().blpop('q', 0).eval(`return redis.call('brpop', 'q', 0)`, 0).exec()).toEqual([
    [null, null],
    [null, null],
  ])
})

it('a worker whose pop of one key hangs does not hold up the workers of its other key', async () => {
  const { leader, client, redis, blocked } = await open()
  const first = client().blpop('slow', 'q', 0)
  await blocked(1)
  const second = client().blpop('q', 0)
  await blocked(2)
  leader.before = async ({ isReadOnly }, [name]) => {
    if (isReadOnly || name !== 'blpop') return
    leader.before = async () => undefined
    await redis.rpush('q', 'b')
    await second
  }
  await redis.rpush('slow', 'a')
  expect(await Promise.all([first, second])).toEqual([
    ['slow', 'a'],
    ['q', 'b'],
  ])
})
