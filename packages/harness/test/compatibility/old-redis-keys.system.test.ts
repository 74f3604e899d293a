// Follows the manual's steps for a stopped cluster whose Redis keys are in the old databases 0 to 15, on the data of a release
// (docs/operations/tasks.md, "Open the Redis port").
import { connect } from '@quorate/client'
import { Redis } from 'ioredis'
import { cpSync, mkdirSync } from 'node:fs'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/real/processes/work-directory.ts'
import { unpackArchive } from '../../src/real/releases/released-build.ts'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { dataDirectoryOf, launcher, runQuorate } from '../../src/real/store/quorate-serve.ts'
import { REDIS_PORTS, redisPortFlags } from '../../src/real/store/redis-port-cluster.ts'
import { outputOf } from '../../src/shared/os/restartable-process.ts'
import { released } from '../support/releases.ts'

const TIMEOUT_MS = 60_000
/** The release wrote the same keys under both names, beside those of Quorate's client. */
const NAMES = ['early', 'late']
const TYPES = ['list', 'set', 'hash', 'zset', 'stream']
const PREFIXES = NAMES.flatMap((name) => ['redis', ...TYPES].map((kind) => `${name}:${kind}:`))
/** The keys of the old database 0 that have no deadline, and so are there in any year. */
const LASTING_KEYS = NAMES.flatMap((name) => [
  `${name}:redis:text`,
  ...TYPES.flatMap((type) => [`${name}:${type}:3`, `${name}:${type}:300`]),
])

const readers: Readonly<Record<string, (redis: Redis, key: string) => Promise<unknown>>> = {
  string: (redis, key) => redis.get(key),
  hash: (redis, key) => redis.hgetall(key),
  list: (redis, key) => redis.lrange(key, 0, -1),
  set: async (redis, key) => (await redis.smembers(key)).toSorted(),
  zset: (redis, key) => redis.zrange(key, '0', '-1', 'WITHSCORES'),
  stream: (redis, key) => redis.xrange(key, '-', '+'),
}

async function withRedis<Result>(url: string, use: (redis: Redis) => Promise<Result>): Promise<Result> {
  const redis = new Redis(url, { enableReadyCheck: false })
  // A closed port refuses the handshake too. The command then rejects with the same error.
  redis.on('error', () => {})
  return use(redis).finally(() => redis.disconnect())
}

/** Reads the given keys of the database that the URL names, or all its keys. */
const contentsOf = (url: string, keys?: readonly string[]): Promise<Record<string, unknown>> =>
  withRedis(url, async (redis) => {
    const contents: Record<string, unknown> = {}
    for (const key of keys ?? (await redis.keys('*')))
      contents[key] = await readers[await redis.type(key)]?.(redis, key)
    return contents
  })

async function startOnReleasedData(directory: string): Promise<QuorateCluster> {
  const cluster = await QuorateCluster.open({
    nodes: 1,
    shards: 2,
    directory,
    extraPorts: REDIS_PORTS,
    flags: redisPortFlags,
  })
  onTestFinished(() => cluster.kill())
  const unpacked = path.join(directory, 'released')
  mkdirSync(unpacked)
  unpackArchive(path.join(released, 'fe3f977b/data/alone.tar.br'), unpacked)
  cpSync(path.join(unpacked, 'n1'), dataDirectoryOf(cluster.machine('n1')), { recursive: true })
  await cluster.start(TIMEOUT_MS)
  return cluster
}

test('the Redis keys of a stopped older cluster reach the Redis port, and all other keys stay', async () => {
  const directory = makeWorkDirectory('old-redis-keys')
  const cluster = await startOnReleasedData(directory)
  const urlOf = (port: string): string => `redis://${cluster.machine('n1').address(port).listen}`
  const [plain, old] = [urlOf('redis'), urlOf('redis-cluster')]
  const quorate = (...words: string[]): Promise<string> =>
    runQuorate([...words, '--yes', '--timeout', `${TIMEOUT_MS}ms`], cluster.endpoints)
  const copy = (...flags: string[]): Promise<string> =>
    outputOf(process.execPath, [launcher, 'copy', old, plain, ...flags])
  const originals = await contentsOf(`${old}/0`, LASTING_KEYS)
  expect(Object.values(originals)).not.toContain(undefined)

  await expect(contentsOf(`${plain}/0`)).rejects.toThrow('quorate redis --standalone on;')
  await expect(quorate('redis', '--standalone', 'on')).rejects.toThrow('"Open the Redis port"')
  await quorate('redis', '--standalone', 'on', '--force')
  await cluster.waitFor('the port is open', TIMEOUT_MS, (all) => all.every(({ redis }) => redis?.standalone))
  // The queues of the old database 16 are now in database 0, so the old database 0 needs another number.
  const queues = await contentsOf(`${plain}/0`)
  expect(Object.keys(queues)).toContain('bull:late:meta')
  await copy('--db', '0:2', ...PREFIXES.flatMap((prefix) => ['--prefix', prefix]))
  await copy('--db', '1')

  const deleted = ['early:redis:', 'late:hash:']
  for (const prefix of deleted) await quorate('del', '--prefix', prefix)
  await withRedis(`${old}/1`, (redis) => redis.flushdb())

  expect(await contentsOf(`${plain}/2`)).toEqual(originals)
  expect(await contentsOf(`${plain}/1`)).toEqual({ 'early:redis:text': '42', 'late:redis:text': '42' })
  expect(await contentsOf(`${plain}/0`)).toEqual(queues)
  const kept = Object.entries(originals).filter(([key]) => !deleted.some((prefix) => key.startsWith(prefix)))
  expect(await contentsOf(`${old}/0`, LASTING_KEYS)).toEqual(Object.fromEntries(kept))
  expect(await contentsOf(`${old}/1`, ['early:redis:text', 'late:redis:text'])).toEqual({})
  {
    await using cache = await connect(cluster.endpoints, { timeout: TIMEOUT_MS })
    expect(await cache.get('late:value')).toMatchObject({ roles: new Set(['admin']) })
  }
  await cluster.stop()
  removeWorkDirectory(directory)
}, 300_000)
