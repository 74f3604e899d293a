// When a command that moves data may run at full speed, on real nodes in virtual time.
import { connect, type ConnectOptions } from '@quorate/client'
import { type ListedNode, listNodes } from '@quorate/inspection'
import { createSeededRandom } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { nodeStatus } from '../../../inspection/test/support/reports.ts'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { redisCodec } from '../../../redis/src/keyspace/codec.ts'
import { startNodes } from '../../../redis/test/support/node-ports.ts'
import { withNodeLinks } from '../../../server/src/internal-client/node-links.ts'
import { IdleMonitor } from '../../src/backup/idle-monitor.ts'

async function start() {
  const { cluster, open } = await startNodes(['n1', 'n2', 'n3'], 2)
  const { clock, timers } = cluster.time
  const runtimeOf = (host: string, network = cluster.hub.networkFor(host)) => ({
    clock,
    timers,
    random: createSeededRandom(host.length),
    network,
  })
  const connectWith = (options: ConnectOptions) => cluster.wait(connect([clientAddress('n1')], options))
  const own = await connectWith({ runtime: runtimeOf('client-own') })
  const other = await connectWith({ runtime: runtimeOf('client-other') })
  const links = withNodeLinks(cluster.hub.networkFor('client-port'), () => 'n1')
  const redis = await open({
    cache: await connectWith({ runtime: runtimeOf('client-port', links), codec: redisCodec }),
    openMeter: cluster.machine('n1').node.meters.open,
  })
  const monitor = new IdleMonitor(
    async () => listNodes(await own.status({ timeout: 2_000 })),
    () => clock.monotonicMs(),
  )
  await cluster.wait(monitor.poll())
  /** Writes with the command's own client, and returns the monitor's answers: one for each 100 ms, `+` if the cluster is idle. */
  const during = async (ms: number, beside: () => unknown = () => null): Promise<string> => {
    let answers = ''
    for (let step = 0; step < ms / 100; step += 1) {
      own.set(`own:${step}`, step).catch(() => null)
      void beside()
      await cluster.run(100)
      answers += monitor.isIdle() ? '+' : '-'
    }
    return answers
  }
  return { cluster, own, other, redis, during }
}

type World = Awaited<ReturnType<typeof start>>

test.each<[string, (world: World) => unknown]>([
  ['a read', ({ other }) => other.get('k')],
  ['a stale read', ({ other }) => other.get('k', { consistency: 'stale' })],
  ['a write', ({ other }) => other.set('k', 1)],
  ['a lock', ({ other }) => other.lock('k', {}, () => 1)],
  ['a scan', ({ other }) => other.scan('{k}').next()],
  ['GET', ({ redis }) => redis.send(['GET k'])],
  ['LRANGE', ({ redis }) => redis.send(['LRANGE k 0 -1'])],
  ['MGET of several slots', ({ redis }) => redis.send(['MGET a b c'])],
  ['SCAN', ({ redis }) => redis.send(['SCAN 0'])],
  ['a script without keys', ({ redis }) => redis.send(['EVAL "return 1" 0'])],
  ['a transaction that publishes', ({ redis }) => redis.send(['MULTI', 'PUBLISH news 1', 'EXEC'])],
  ['PUBLISH', ({ redis }) => redis.send(['PUBLISH news 1'])],
])(
  '%s of another client ends the full speed within half a second, until it has paused for two',
  async (_, call) => {
    const world = await start()
    expect(await world.during(500)).toMatch(/^\++$/)
    expect(await world.during(2_500, () => call(world))).toMatch(/^\+{0,5}-+$/)
    expect(await world.during(3_000)).toMatch(/^-{18,25}\++$/)
  },
)

test('idle connections, a watch and health checks do not end the full speed', async () => {
  const { cluster, other, redis, during } = await start()
  await cluster.wait(other.set('k', 1))
  void other.watch({ key: 'k' }).next()
  await redis.ask('SET k 1')
  await during(3_000)
  const check = () => [other.health(), redis.send(['PING', 'INFO', 'DBSIZE'])]
  expect(await during(6_000, check)).toMatch(/^\++$/)
})

test('a Redis client that waits for an element does not end the full speed', async () => {
  const { redis, during } = await start()
  redis.send(['BLPOP jobs 0'])
  expect(await during(6_000)).toMatch(/^\+{0,5}-{15,25}\++$/)
})

test('a client that waits for a lock does not end the full speed', async () => {
  const { cluster, own, other, during } = await start()
  await cluster.wait(own.lock('k', { ttl: '1m' }))
  void other.lock('k', {}, () => 1)
  expect(await during(8_000)).toMatch(/^\+{0,5}-{15,25}\++$/)
})

test('a node that stops answering ends the full speed within two seconds', async () => {
  const { cluster, during } = await start()
  cluster.hub.partition((from, to) => [from, to].includes('n3') && [from, to].includes('client-own'))
  expect(await during(5_000)).toMatch(/^\+{0,19}-+$/)
})

test.each<[string, ListedNode[]]>([
  ['no node answers', []],
  [
    'a node does not report the calls of others',
    [nodeStatus('n1', [], { othersCalledMsAgo: null }), nodeStatus('n2', [])],
  ],
])('the cluster does not count as idle if %s', async (_, nodes) => {
  const monitor = new IdleMonitor(
    async () => nodes,
    () => 0,
  )
  await monitor.poll()
  expect(monitor.isIdle()).toBe(false)
})
