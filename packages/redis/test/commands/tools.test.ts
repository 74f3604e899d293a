// Libraries and tools ask about the server before they use it. Without any of these answers one of them stops.
import { type PubSubClient, QuorateError, type ShardMap } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import { executeCommand, requestOf } from '../../src/dispatch/execute-command.ts'
import { type Context, newClient } from '../../src/context.ts'
import { TopologyCache } from '../../src/cluster/topology.ts'
import { createSharedState } from '../../src/server/shared-state.ts'
import { PortCounters } from '../../src/server/port-counters.ts'
import { emptyStats } from '../../src/state/server-info.ts'
import { encodeReply } from '../../src/protocol/reply.ts'
import { testRuntime } from '../support/test-runtime.ts'
import { TimeSlice } from '../../src/state/time-slice.ts'

const names = ['n1', 'n2']
const map = {
  nodes: names.map((name, at) => ({ name, dirId: name.repeat(16), clientAddress: `${name}:74${at}0` })),
  groups: [{ group: 1, replicas: names.map((name, at) => ({ incarnation: at + 1, node: name.repeat(16) })) }],
  leaving: [],
  bytesMax: 0,
} as unknown as ShardMap
const layout = new TopologyCache({
  ownAddress: 'n1:7400',
  endpointOf: ({ name }) => ({ host: name, port: 7450 }),
  isAway: () => false,
}).of(map)

/** Every channel has one subscriber on this node, and three in the cluster. */
const messages: Pick<PubSubClient, 'subscribers'> = {
  subscribers: async (_, channels, scope) => channels.map(() => (scope === 'node' ? 1 : 3)),
}

function contextOf(server: Partial<Context['server']> = {}): Context {
  const client = newClient(7, '10.0.0.9:1234', 0, new TimeSlice(testRuntime))
  const counters = new PortCounters(() => emptyStats)
  const facts: Context['server'] = {
    isCluster: false,
    port: 7450,
    runId: 'a'.repeat(40),
    isIsolated: () => false,
    hasLevel: () => true,
    numbers: () => ({ ...emptyStats, keys: 100 }),
    activity: () => ({ ...counters.activity, connected: 3 }),
    commandStats: counters.commands,
    resetStats: () => false,
    writesAllKeys: () => false,
    connectionsMax: () => 900,
    peakOf: (bytes) => counters.peakOf(bytes),
    clients: async () => [],
    masters: [],
    policyOf: (database: number) =>
      database === 17 ? 'volatile-lru' : database < 16 ? 'allkeys-lru' : 'noeviction',
    ...server,
  }
  const layouts = { topology: () => layout, plainTopology: () => layout }
  const subscriber = { count: () => 0, client: messages }
  // The shards cannot count, so INFO has the node's estimate.
  const cache = { countKeys: () => Promise.reject(new QuorateError('MIXED_VERSIONS', 'not-done', 'too old')) }
  const tracking = { node: createSharedState().nodeTracking }
  return {
    cache,
    client,
    subscriber,
    tracking,
    mapReaders: createSharedState().mapReaders,
    server: facts,
    ...layouts,
    runtime: testRuntime,
    now: () => 5_000,
  } as unknown as Context
}

async function sendRequest(context: Context, ...words: readonly string[]): Promise<string> {
  return encodeReply(
    await executeCommand(requestOf(words.map((word) => Buffer.from(word))), context),
    2,
  ).toString()
}

describe('INFO', () => {
  it('INFO has the fields that clients and exporters read', async () => {
    const text = await sendRequest(contextOf(), 'INFO')
    for (const line of ['role:master', 'cluster_enabled:0', 'redis_mode:standalone', 'connected_clients:3'])
      expect(text).toContain(`${line}\r\n`)
    expect(text).toContain('# Keyspace\r\ndb0:keys=100,expires=0,avg_ttl=0\r\n')
    expect(text).toContain('maxmemory_policy:noeviction\r\n')
  })

  it('INFO gives sizes in both forms, and a peak that is never below the used memory', async () => {
    let bytes = 1_572_864
    const context = contextOf({ numbers: () => ({ ...emptyStats, bytes }) })
    expect(await sendRequest(context, 'INFO', 'memory')).toContain('used_memory_peak_human:1.50M\r\n')
    bytes = 1_023
    const text = await sendRequest(context, 'INFO')
    for (const line of [
      'used_memory_human:1023B',
      'used_memory_peak:1572864',
      'maxmemory_human:0B',
      'maxclients:900',
    ])
      expect(text).toContain(`${line}\r\n`)
    expect(text).toMatch(/^arch_bits:(?:32|64)\r$/m)
  })

  it('INFO has the statistics of commands only if the client asks for them or for all sections', async () => {
    expect(await sendRequest(contextOf(), 'INFO')).toMatch(/# Modules\s+# Errorstats/)
    expect(await sendRequest(contextOf(), 'INFO', 'all')).toMatch(/# Modules\s+# Commandstats\s+# Errorstats/)
  })

  it('CONFIG GET has the same limits as INFO', async () => {
    const context = contextOf()
    const info = await sendRequest(context, 'INFO')
    for (const name of ['maxmemory', 'maxclients']) {
      const value = (await sendRequest(context, 'CONFIG', 'GET', name)).split('\r\n')[4]
      expect(info).toContain(`\n${name}:${value}\r\n`)
    }
  })

  it("INFO returns a single requested section, and in cluster mode counts only the keys of the node's slots", async () => {
    expect(await sendRequest(contextOf({ isCluster: true }), 'info', 'keyspace')).toBe(
      '$45\r\n# Keyspace\r\ndb0:keys=50,expires=0,avg_ttl=0\r\n\r\n',
    )
  })
})

it('COMMAND reports the key positions of each command', async () => {
  const context = contextOf()
  const all = await executeCommand(requestOf([Buffer.from('COMMAND'), Buffer.from('INFO')]), context)
  const places = new Map(
    (all as unknown[][]).map(([name, arity, , ...rest]) => [name, [arity, ...rest.slice(0, 3)]]),
  )
  expect(['get', 'mset', 'del', 'rename', 'ping'].map((name) => places.get(name))).toEqual([
    [2, 1, 1, 1],
    [-3, 1, -1, 2],
    [-2, 1, -1, 1],
    [3, 1, 2, 1],
    [-1, 0, 0, 0],
  ])
  expect(await sendRequest(context, 'COMMAND', 'COUNT')).toBe(`:${places.size}\r\n`)
  expect(await sendRequest(context, 'COMMAND', 'INFO', 'GET', 'nosuch')).toMatch(
    /^\*2\r\n\*10\r\n\$3\r\nget\r\n.*\$-1\r\n$/s,
  )
})

it('CLIENT SETNAME refuses a name that would break the lines of CLIENT LIST', async () => {
  const context = contextOf()
  expect(await sendRequest(context, 'CLIENT', 'SETNAME', 'a b')).toMatch(
    /^-ERR Client names cannot contain spaces/,
  )
  expect(await sendRequest(context, 'CLIENT', 'SETNAME', 'web')).toBe('+OK\r\n')
})

it('in cluster mode, the subscriber counts of all nodes add up to the total', async () => {
  const counts = async (isCluster: boolean, part: string): Promise<unknown> =>
    (await sendRequest(contextOf({ isCluster }), 'PUBSUB', part, 'bar', 'foo')).match(/:\d/g)
  expect(await counts(false, 'NUMSUB')).toEqual([':3', ':3'])
  expect(await counts(false, 'SHARDNUMSUB')).toEqual([':3', ':3'])
  expect(await counts(true, 'NUMSUB')).toEqual([':1', ':1'])
  // This node has the slot of `bar`, and the other node has the slot of `foo`.
  expect(await counts(true, 'SHARDNUMSUB')).toEqual([':3', ':0'])
})

it.each([
  [16, '7.0.15'],
  [17, '7.4.12'],
])('a cluster of level %i is Redis %s in INFO and HELLO', async (level, version) => {
  const context = contextOf({ hasLevel: (needed) => needed <= level })
  expect(await sendRequest(context, 'INFO', 'server')).toContain(`redis_version:${version}`)
  expect(await sendRequest(context, 'HELLO')).toContain(version)
})

it('CLIENT KILL MAXAGE is refused while an older node could ignore the age', async () => {
  const context = contextOf({ hasLevel: (needed) => needed <= 16, clients: () => expect.unreachable() })
  expect(await sendRequest(context, 'CLIENT', 'KILL', 'MAXAGE', '60')).toMatch(/^-ERR .*finalize-upgrade/)
})

it('StackExchange.Redis is told of a cluster only on the cluster-mode port', async () => {
  for (const isCluster of [false, true]) {
    const context = contextOf({ isCluster })
    await sendRequest(context, 'CLIENT', 'SETINFO', 'lib-name', 'SE.Redis')
    expect(await sendRequest(context, 'CLUSTER', 'NODES')).toMatch(
      isCluster ? /myself,master/ : /^-ERR .*disabled/,
    )
  }
})

describe('Sentinel', () => {
  it('SENTINEL MASTER reports the number of other sentinels', async () => {
    const reply = await sendRequest(contextOf({ masters: ['cache'] }), 'SENTINEL', 'master', 'cache')
    expect(reply).toContain('num-other-sentinels\r\n$1\r\n1\r\n')
  })

  it('SENTINEL is an unknown command if no master name is configured', async () => {
    expect(await sendRequest(contextOf(), 'SENTINEL', 'masters')).toMatch(/^-ERR unknown command/)
  })

  it('SENTINEL names the answering node as the master, for the configured names only', async () => {
    const context = contextOf({ masters: ['cache'] })
    const where = ['SENTINEL', 'get-master-addr-by-name'] as const
    expect(await sendRequest(context, ...where, 'cache')).toBe('*2\r\n$2\r\nn1\r\n$4\r\n7450\r\n')
    expect(await sendRequest(context, ...where, 'other')).toBe('$-1\r\n')
    expect(await sendRequest(context, 'SENTINEL', 'sentinels', 'cache')).toMatch(
      /^\*1\r\n.*\$2\r\nip\r\n\$2\r\nn2\r\n/s,
    )
    expect(await sendRequest(context, 'SENTINEL', 'sentinels', 'other')).toMatch(/^-ERR No such master/)
    expect(await sendRequest(context, 'ROLE')).toBe('*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n')
  })
})

it.each([
  [16, 'noeviction'],
  [17, 'volatile-lru'],
])('INFO and CONFIG GET report that the selected database %i has the policy %s', async (database, policy) => {
  const context = contextOf()
  context.client.database = database
  expect(await sendRequest(context, 'INFO', 'memory')).toContain(`maxmemory_policy:${policy}\r\n`)
  expect(await sendRequest(context, 'CONFIG', 'GET', 'maxmemory-policy')).toContain(`\r\n${policy}\r\n`)
})
