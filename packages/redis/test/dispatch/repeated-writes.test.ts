// No reply makes a client repeat a write that was applied (docs/internals/redis-errors.md).
import { describe, expect, it } from 'vitest'
import { assignSlots, type PortTopology } from '../../src/cluster/topology.ts'
import { tryAgain } from '../../src/keyspace/retry.ts'
import { startNodes } from '../support/node-ports.ts'

const NO_LEADER = expect.stringMatching(/^-ERR NO_LEADER: .*nothing was done$/)
const CLUSTERDOWN = expect.stringMatching(/^-CLUSTERDOWN /)

const layoutOf = (...present: boolean[]): PortTopology => {
  const endpoints = assignSlots(present).map((ranges, at) => ({
    id: '',
    host: `n${at + 1}`,
    port: 7460,
    isAway: !present[at],
    ranges,
  }))
  return { own: endpoints[0], endpoints, bytesMax: 0 }
}

/** Opens connections to one real node, whose port is isolated while `state.isIsolated` is true. */
async function startPort(isCluster: boolean) {
  const { cluster, open } = await startNodes(['n1'])
  const state = { isIsolated: false, topology: layoutOf(true) }
  const server = { isCluster, isIsolated: () => state.isIsolated }
  const connect = async () => {
    const port = await open({
      port: isCluster ? 'cluster' : 'plain',
      serverInfoFor: () => server,
      topologyOf: () => state.topology,
    })
    await port.ask('ECHO ready')
    return port
  }
  const crash = async () => {
    cluster.machine('n1').crash({ powerLoss: false })
    await cluster.run(100)
  }
  const stall = () => cluster.hub.partition((from) => from === 'n1')
  return { state, connect, crash, stall }
}

describe.each([
  ['--redis', false],
  ['--redis-cluster', true],
])('on the %s port', (_, isCluster) => {
  it('a command on keys that finds no leader says ERR', async () => {
    const { connect, crash } = await startPort(isCluster)
    const { ask } = await connect()
    await crash()
    const failed = expect.stringMatching(/^-ERR (?:NO_LEADER|CANNOT_CONNECT): /)
    const commands = ['GET a', 'INCR a', 'HSET h f 1', 'MGET a {a}b', 'MSET a 1 {a}b 2', 'WATCH a', 'DBSIZE']
    expect(await ask(...commands)).toEqual(commands.map(() => failed))
  })

  it.each(isCluster ? ['PING', 'CLUSTER SLOTS'] : ['PING'])(
    'no write runs behind the CLUSTERDOWN of %s',
    async (check) => {
      const { state, connect } = await startPort(isCluster)
      const [client, other] = [await connect(), await connect()]
      await other.ask('SET n 0')
      // The port can reach the leader all the same, as when only the peers' network is cut, or the partition heals in time.
      state.isIsolated = true
      const writes = [
        'INCR n',
        `EVAL "return redis.call('INCR','n')" 0`,
        'MSET n 5 {n}m 5',
        'FLUSHDB',
        'BLPOP q 1',
      ]
      expect(await client.ask(check, ...writes, 'MULTI', 'INCR n', 'EXEC', 'GET n')).toEqual([
        CLUSTERDOWN,
        ...writes.map(() => NO_LEADER),
        '+OK',
        NO_LEADER,
        expect.stringMatching(/^-EXECABORT /),
        '0',
      ])
    },
  )

  it('a write that arrives behind a CLUSTERDOWN after the isolation has ended closes the connection', async () => {
    const { state, connect } = await startPort(isCluster)
    const [client, other] = [await connect(), await connect()]
    state.isIsolated = true
    expect(await client.ask('PING')).toEqual([CLUSTERDOWN])
    state.isIsolated = false
    expect(await client.ask('PING', 'GET n', 'INCR n')).toEqual(['+PONG', '$-1'])
    expect([client.socket.writableEnded, await other.ask('INCR n')]).toEqual([true, [':1']])
  })

  it('a PING says ERR inside a transaction, whose writes may have succeeded', async () => {
    const { state, connect } = await startPort(isCluster)
    const { ask } = await connect()
    state.isIsolated = true
    expect((await ask('MULTI', 'PING', 'INCR a', 'EXEC')).slice(3)).toEqual(['*2', NO_LEADER, ':1'])
  })

  it('a PING says ERR if the node becomes isolated after the writes behind it have started', async () => {
    const { state, connect } = await startPort(isCluster)
    const { cache, ask } = await connect()
    const method = isCluster ? 'writeInOrder' : 'runProgram'
    const write = cache[method].bind(cache)
    cache[method] = (...args) => ((state.isIsolated = true), write(...args))
    expect(await ask('INCR a', 'PING', 'INCR b')).toEqual([':1', NO_LEADER, ':1'])
  })
})

it('a read that keeps meeting conflicts says ERR', () => {
  expect(tryAgain.text).toMatch(/^ERR /)
})

describe('after a command has failed at an isolated node, the next command on keys', () => {
  it.each([
    ['loses its connection on the cluster port', true, 'go-redis', 'GET a', true],
    ['loses its connection if it comes from redis-py', false, 'redis-py', 'GET a', true],
    ['loses its connection if it comes from rueidis', false, 'rueidis', 'GET a', true],
    ['gets its error if it comes from another library', false, 'ioredis', 'GET a', false],
    ['gets its error if the client could repeat an earlier write', true, 'redis-py', 'INCR a', false],
  ])('%s', async (_, isCluster, library, earlier, closes) => {
    const { state, connect, crash } = await startPort(isCluster)
    const { ask, socket } = await connect()
    await ask(`CLIENT SETINFO LIB-NAME ${library}`, earlier)
    await crash()
    state.isIsolated = true
    // The pipeline is longer than the commands in flight, and each of its commands gets a reply.
    expect(await ask(...Array.from({ length: 40 }, () => 'GET a'))).toHaveLength(40)
    expect(await ask('ECHO open')).toEqual(['open'])
    expect([(await ask('GET a')).length, socket.writableEnded]).toEqual([closes ? 0 : 1, closes])
  })

  it('loses its connection if the failed command was a write with an unknown outcome, at the end of its pipeline', async () => {
    const { state, connect, stall } = await startPort(true)
    const { ask, socket } = await connect()
    await ask('INCR a')
    stall()
    state.isIsolated = true
    expect(await ask('INCR a')).toEqual([expect.stringMatching(/^-ERR .*it may have been done$/)])
    expect([await ask('INCR a'), socket.writableEnded]).toEqual([[], true])
  })
})

describe('when a node has returned, and a cluster client still sends its keys here', () => {
  const MOVED = '-MOVED 15495 n2:7460'
  async function connectOutdated() {
    const { state, connect } = await startPort(true)
    const [client, other] = [await connect(), await connect()]
    state.topology = layoutOf(true, false)
    await client.ask('CLUSTER SLOTS')
    state.topology = layoutOf(true, true)
    return { client, other }
  }

  it('a transaction does not overtake a redirected write', async () => {
    const { client, other } = await connectOutdated()
    const replies = await client.ask('SET a old', 'MULTI', 'SET a new', 'EXEC')
    expect([replies, await other.ask('GET a')]).toEqual([[MOVED, '+OK', '+QUEUED', MOVED], ['$-1']])
  })

  it('WATCH stays with its transaction', async () => {
    const { client } = await connectOutdated()
    expect(await client.ask('WATCH a', 'MULTI', 'INCR a', 'EXEC')).toEqual([
      '+OK',
      '+OK',
      '+QUEUED',
      '*1',
      ':1',
    ])
  })
})
