// Nodes of the last release and of this build share each kind of data in one cluster. The cluster keeps its level and its format, so that
// every node can go back, until the upgrade is finalized.
import { type Cache, connect } from '@quorate/client'
import { directoryFormatOf, LEVEL } from '@quorate/protocol'
import { Redis } from 'ioredis'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { createClient } from 'redis'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { unpackLastRelease } from '../../src/real/releases/released-build.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/real/processes/work-directory.ts'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { dataDirectoryOf, launcher, runQuorate } from '../../src/real/store/quorate-serve.ts'
import { REDIS_PORTS, redisPortFlags } from '../../src/real/store/redis-port-cluster.ts'
import { LAST_RELEASE_LEVEL } from '../support/releases.ts'

type Step = (name: string, clients: { cache: Cache; redis: Redis; plain: Redis }) => Promise<void>
/** The exports of a release's `features.mjs`. */
interface Features {
  readonly writeAll: Step
  readonly checks: readonly Step[]
}

const TIMEOUT_MS = 60_000
const NODES = ['n1', 'n2', 'n3']
const directory = makeWorkDirectory('mixed')
const released = unpackLastRelease(path.join(directory, 'release')).launcher
let cluster: QuorateCluster
let cache: Cache

async function restart(name: string, build: string): Promise<void> {
  const node = cluster.machine(name)
  await node.stop()
  cluster.install(node, { launcher: build })
  node.start()
}

function formatOf(name: string): number {
  const text = readFileSync(path.join(dataDirectoryOf(cluster.machine(name)), 'node.json'), 'utf8')
  return Number(/"format":\s*(\d+)/.exec(text)?.[1])
}

async function waitUntilEqual(): Promise<void> {
  await cluster.waitUntilServed(TIMEOUT_MS)
  await cluster.waitFor('the replicas are equal', TIMEOUT_MS, (statuses) => {
    const replicas = statuses.flatMap(({ shards }) => shards)
    const states = new Set(replicas.map(({ group, stateHash }) => `${group} ${stateHash}`))
    return statuses.length === 3 && states.size === replicas.length / 3
  })
}

async function restartInTurn(builds: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, build] of Object.entries(builds)) {
    await restart(name, build)
    await waitUntilEqual()
  }
}

async function gatherLeaders(leader: string): Promise<void> {
  await cluster.waitFor(`${leader} leads`, TIMEOUT_MS, (statuses) => {
    const others = statuses.filter(({ id }) => id !== leader).flatMap(({ shards }) => shards)
    const led = others.filter(({ role }) => role === 'leader')
    for (const { group } of led) cache.admin.transferLeader(group, leader).catch(() => {})
    return led.length === 0
  })
}

/** Waits until all nodes know this level of the cluster, and their directories have its format. */
async function expectLevel(level: number): Promise<void> {
  const found = async (): Promise<unknown[]> =>
    (await cluster.statuses()).map((status) => [status.level?.cluster, formatOf(status.id)])
  await expect
    .poll(found, { timeout: TIMEOUT_MS })
    .toEqual(NODES.map(() => [level, directoryFormatOf(level)]))
}

/** Returns a client of one of the node's Redis ports, which waits for the node while it restarts. */
function redisOf(name: string, port = 'redis'): Redis {
  const redis = new Redis(`redis://${cluster.machine(name).address(port).listen}`, {
    maxRetriesPerRequest: null,
  })
  redis.on('error', () => {})
  onTestFinished(() => redis.disconnect())
  return redis
}

/** Expects that a tracking client of one node hears of a write through another node. */
async function expectInvalidation(tracking: string, writing: string): Promise<void> {
  const url = `redis://${cluster.machine(tracking).address('redis').listen}`
  const reader = await createClient({ url, RESP: 3, clientSideCache: {} }).connect()
  try {
    const before = Number(await reader.get('tracked'))
    await redisOf(writing).incr('tracked')
    await expect.poll(() => reader.get('tracked'), { timeout: TIMEOUT_MS }).toBe(String(before + 1))
  } finally {
    reader.destroy()
  }
}

beforeAll(async () => {
  cluster = await QuorateCluster.open({
    nodes: 3,
    shards: 2,
    directory,
    launcher: released,
    extraPorts: REDIS_PORTS,
    flags: (machine) => ({
      ...redisPortFlags(machine),
      // As in a container, the Redis port of n3 dials peer ports.
      ...(machine.name === 'n3' && { advertise: machine.address('client').listen }),
    }),
  })
  await cluster.start(TIMEOUT_MS)
  cache = await connect(cluster.endpoints, { timeout: 30_000 })
})
afterAll(async () => {
  await cache.close()
  await cluster.kill()
  removeWorkDirectory(directory)
})

test('both builds share consumer groups, large values, scripts, flushes and tracked keys', async () => {
  await restartInTurn({ n3: launcher })
  const [today, older] = [redisOf('n3'), redisOf('n1')]
  const large = Buffer.alloc(2 ** 21, 'large')
  await today.xgroup('CREATE', 'events', 'workers', '$', 'MKSTREAM')
  for (const leader of ['n3', 'n1']) {
    await gatherLeaders(leader)
    for (const [writer, reader] of [
      [older, today],
      [today, older],
    ] as const) {
      const id = await writer.xadd('events', '*', 'leader', leader)
      expect(await reader.xreadgroup('GROUP', 'workers', 'me', 'STREAMS', 'events', '>')).toEqual([
        ['events', [[id, ['leader', leader]]]],
      ])
      await writer.set('large', large)
      expect((await reader.getdelBuffer('large'))?.equals(large)).toBe(true)
      const hash = String(await writer.script('LOAD', `return '${id}'`))
      expect(await reader.evalsha(hash, 0)).toBe(id)
      // Each build's port has its own way to run these in a transaction.
      const flush = writer.multi().select(1).mset('a', 1, 'b', 2).keys('a').flushdb().set('c', 3).select(0)
      expect((await flush.exec())?.map(([error, reply]) => error ?? reply)).toEqual([
        'OK',
        'OK',
        ['a'],
        'OK',
        'OK',
        'OK',
      ])
      const listing = await reader.pipeline().select(1).keys('*').del('c').select(0).exec()
      expect(listing?.[1]).toEqual([null, ['c']])
    }
    await expectInvalidation('n3', 'n1')
    await expectInvalidation('n1', 'n3')
  }
  await waitUntilEqual()
}, 180_000)

test('both builds share long keys, bitmaps and large counters, and a node can go back after all were upgraded', async () => {
  const features = path.join(import.meta.dirname, '../released/c4ab187b/data/features.mjs')
  const { writeAll, checks } = (await import(features)) as Features
  // Each build writes through a leader of the other build.
  for (const [writer, leader] of [
    ['n1', 'n3'],
    ['n3', 'n1'],
  ] as const) {
    await gatherLeaders(leader)
    await writeAll(writer, { cache, redis: redisOf(writer, 'redis-cluster'), plain: redisOf(writer) })
  }
  // The way back stays open when no older node is left.
  await restartInTurn({ n1: launcher, n2: launcher })
  await writeAll('n2', { cache, redis: redisOf('n2', 'redis-cluster'), plain: redisOf('n2') })
  await expectLevel(LAST_RELEASE_LEVEL)
  await restartInTurn({ n3: released })
  await gatherLeaders('n3')
  const [redis, plain] = [redisOf('n3', 'redis-cluster'), redisOf('n3')]
  for (const writer of NODES) for (const check of checks) await check(writer, { cache, redis, plain })
}, 180_000)

const finalize = (): Promise<string> =>
  runQuorate(['finalize-upgrade', '--yes', '-o', 'json', '--timeout', `${TIMEOUT_MS}ms`], cluster.endpoints)

/** Expects that the release refuses the directory of n3, and starts the node as this build again. */
async function expectRefusedDirectory(): Promise<void> {
  const node = cluster.machine('n3')
  await expect.poll(() => node.running, { timeout: TIMEOUT_MS }).toBe(false)
  expect(node.logTail()).toContain('NEWER_FORMAT')
  cluster.install(node, { launcher })
  node.start()
}

const hasNewLevel = LAST_RELEASE_LEVEL < LEVEL

test(`the level stays beside an older node, and after finalizing the release ${hasNewLevel ? 'refuses the directory' : 'still starts'}`, async () => {
  await redisOf('n3').rpush('jobs', 'before')
  expect(await finalize().catch(String)).toContain(
    hasNewLevel ? 'n3 must be upgraded first' : `"from":${LEVEL}`,
  )
  await expectLevel(LAST_RELEASE_LEVEL)
  await restartInTurn({ n3: launcher })
  expect(JSON.parse(await finalize())).toMatchObject({ from: LAST_RELEASE_LEVEL, to: LEVEL })
  await expectLevel(LEVEL)

  await restart('n3', released)
  if (hasNewLevel) await expectRefusedDirectory()
  await waitUntilEqual()
  expect(await redisOf('n3').lrange('jobs', 0, -1)).toEqual(['before'])
}, 180_000)
