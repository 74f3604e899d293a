// One cluster goes from release 0.4.0 to this build. A direct rollout stops at its first node, and the way through 0.5.0 works.
// Nodes of this build then serve beside those of 0.5.0 and of 0.6.0, and at last the upgrade is finalized.
import { type Cache, connect } from '@quorate/client'
import { directoryFormatOf, LEVEL, LEVEL_MIN, LONG_KEYS_LEVEL } from '@quorate/protocol'
import { Redis } from 'ioredis'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { createClient } from 'redis'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { type PackedRelease, unpackRelease } from '../../src/real/releases/released-build.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/real/processes/work-directory.ts'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { dataDirectoryOf, launcher, runQuorate } from '../../src/real/store/quorate-serve.ts'

type Step = (name: string, clients: { cache: Cache; redis: Redis }) => Promise<void>
/** The exports of a release's `features.mjs`. */
interface Features {
  readonly writeAll: Step
  readonly checks: readonly Step[]
}

const TIMEOUT_MS = 60_000
const WAY = 'upgrade all nodes to 0.5.0 first, or stop all nodes and start them on the new release'
const directory = makeWorkDirectory('mixed')
const launcherOf = (release: PackedRelease): string =>
  unpackRelease(release, path.join(directory, release)).launcher
const tooOld = launcherOf('fe3f977b')
const v050 = launcherOf('b404f5d9')
const v060 = launcherOf('c4ab187b')
let cluster: QuorateCluster
let cache: Cache

async function restart(name: string, build: string, of = cluster): Promise<void> {
  const node = of.machine(name)
  await node.stop()
  of.install(node, { launcher: build })
  node.start()
}

function formatOf(name: string, of = cluster): number {
  const text = readFileSync(path.join(dataDirectoryOf(of.machine(name)), 'node.json'), 'utf8')
  return Number(/"format":\s*(\d+)/.exec(text)?.[1])
}

async function waitUntilEqual(of = cluster): Promise<void> {
  await of.waitUntilServed(TIMEOUT_MS)
  await of.waitFor('the replicas are equal', TIMEOUT_MS, (statuses) => {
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

const clusterLevels = async (): Promise<unknown[]> =>
  (await cluster.statuses()).map(({ level }) => level?.cluster)

/** Returns a client of the node's database 16, which waits for the node while it restarts. */
function redisOf(name: string): Redis {
  const redis = new Redis(`redis://${cluster.machine(name).address('redis').listen}/16`, {
    maxRetriesPerRequest: null,
  })
  redis.on('error', () => {})
  onTestFinished(() => redis.disconnect())
  return redis
}

/** Expects that a tracking client of one node hears of a write through another node. */
async function expectInvalidation(tracking: string, writing: string): Promise<void> {
  const url = `redis://${cluster.machine(tracking).address('redis').listen}/16`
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
    launcher: tooOld,
    extraPorts: ['redis', 'http'],
    flags: (machine) => ({
      redis: machine.address('redis').listen,
      http: machine.address('http').listen,
      // As in a container, the Redis port of n3 dials peer ports, which releases up to 0.6.0 do not open to it.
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

test('a rollout from release 0.4.0 stops at its first node, which says what to do and can go back', async () => {
  const redis = redisOf('n1')
  await redis.rpush('jobs', 'before')
  await cache.set('count', 0)
  await expect.poll(() => formatOf('n3'), { timeout: TIMEOUT_MS }).toBe(6)
  await restart('n3', launcher)
  const readiness = (): Promise<string> =>
    fetch(`http://${cluster.machine('n3').address('http').listen}/readyz?verbose`).then(
      async (response) => `${response.status} ${await response.text()}`,
      String,
    )
  await expect
    .poll(readiness, { timeout: TIMEOUT_MS })
    .toMatch(new RegExp(`^503 .*refuses n1, n2: .*${WAY}`, 's'))
  // Both builds log the way, because the operator may look at either.
  for (const name of ['n3', 'n1'])
    await expect.poll(() => cluster.machine(name).logTail(50), { timeout: TIMEOUT_MS }).toContain(WAY)
  // The majority serves everything, also to a client that starts at the new node.
  const late = await connect(cluster.endpoints.toReversed(), { timeout: 30_000 })
  onTestFinished(() => late.close())
  await late.update<number>('count', (count = 0) => count + 1)
  await redis.rpush('jobs', 'meanwhile')
  expect([await clusterLevels(), formatOf('n3')]).toEqual([[11, 11, 11], 6])

  await restart('n3', tooOld)
  await waitUntilEqual()
  expect([await cache.get('count'), await redisOf('n3').lrange('jobs', 0, -1)]).toEqual([
    1,
    ['before', 'meanwhile'],
  ])
}, 180_000)

test('after the way through 0.5.0, the first node of this build has a leader of 0.5.0 raise the level', async () => {
  await restartInTurn({ n1: v050, n2: v050, n3: v050 })
  await gatherLeaders('n1')
  expect(await clusterLevels()).toEqual([11, 11, 11])
  await restart('n3', launcher)
  await expect.poll(clusterLevels, { timeout: TIMEOUT_MS }).toEqual(Array(3).fill(LEVEL_MIN))
  await waitUntilEqual()
  expect(await redisOf('n3').lrange('jobs', 0, -1)).toEqual(['before', 'meanwhile'])
}, 180_000)

test('0.5.0 and this build share consumer groups, large values, scripts and tracked keys', async () => {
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
    }
    await expectInvalidation('n3', 'n1')
  }
  await waitUntilEqual()
}, 180_000)

test('the node that had the level raised can go back to 0.5.0', async () => {
  await restart('n3', v050)
  await waitUntilEqual()
  expect(await redisOf('n3').lrange('jobs', 0, -1)).toEqual(['before', 'meanwhile'])
}, 180_000)

test('0.6.0 and this build share long keys, bitmaps and large counters, and a node can go back to 0.6.0', async () => {
  await restartInTurn({ n1: v060, n2: v060, n3: launcher })
  const features = path.join(import.meta.dirname, '../released/c4ab187b/data/features.mjs')
  const { writeAll, checks } = (await import(features)) as Features
  // Each build writes through a leader of the other build.
  for (const [writer, leader] of [
    ['n1', 'n3'],
    ['n3', 'n1'],
  ] as const) {
    await gatherLeaders(leader)
    await writeAll(writer, { cache, redis: redisOf(writer) })
    await expectInvalidation(writer, leader)
  }
  await waitUntilEqual()
  expect(await clusterLevels()).toEqual(Array(3).fill(LONG_KEYS_LEVEL))
  // The way back stays open when no older node is left.
  await restartInTurn({ n1: launcher, n2: launcher })
  await restart('n3', v060)
  await waitUntilEqual()
  await gatherLeaders('n3')
  const redis = redisOf('n3')
  for (const writer of ['n1', 'n3']) for (const check of checks) await check(writer, { cache, redis })
}, 180_000)

test('finalizing raises the level and the format, and 0.6.0 then refuses to start', async () => {
  await restartInTurn({ n3: launcher })
  const finalize = ['finalize-upgrade', '--yes', '-o', 'json', '--timeout', `${TIMEOUT_MS}ms`]
  expect(JSON.parse(await runQuorate(finalize, cluster.endpoints))).toMatchObject({
    from: LONG_KEYS_LEVEL,
    to: LEVEL,
  })
  await expect.poll(clusterLevels, { timeout: TIMEOUT_MS }).toEqual(Array(3).fill(LEVEL))
  await expect.poll(() => formatOf('n3'), { timeout: TIMEOUT_MS }).toBe(directoryFormatOf(LEVEL))

  const node = cluster.machine('n3')
  await restart('n3', v060)
  await expect.poll(() => node.running, { timeout: TIMEOUT_MS }).toBe(false)
  expect(node.logTail()).toContain('NEWER_FORMAT')
  cluster.install(node, { launcher })
  node.start()
  await waitUntilEqual()
  expect(await redisOf('n3').lrange('jobs', 0, -1)).toEqual(['before', 'meanwhile'])
}, 180_000)

test('beside nodes of release 0.1.0, which announce no level, a node keeps its format and can go back', async () => {
  const first = launcherOf('507e88b')
  const place = path.join(directory, 'first')
  const older = await QuorateCluster.open({ nodes: 3, shards: 1, directory: place, launcher: first })
  onTestFinished(() => older.kill())
  await older.start(TIMEOUT_MS)
  await restart('n3', launcher, older)
  await expect.poll(() => older.machine('n3').logTail(50), { timeout: TIMEOUT_MS }).toContain(WAY)
  await restart('n3', first, older)
  await waitUntilEqual(older)
  expect(formatOf('n3', older)).toBe(1)
}, 180_000)
