// Today's nodes open what a release has stored, whole, and today's clients read it.
import type { Cache } from '@quorate/client'
import { QuorateSessionStore } from '@quorate/express-session'
import { QuorateKeyv } from '@quorate/keyv'
import {
  type Answer,
  type ClientReply,
  decodeClientFrame,
  decodeServerFrame,
  IN_ALL_STORES,
  LEVEL,
  LEVEL_MIN,
  VALUE_FILES_LEVEL,
} from '@quorate/protocol'
import { createRealRuntime, type Network } from '@quorate/runtime'
import { openLevelStateStore, openStorage } from '@quorate/storage'
import { quorateDriver } from '@quorate/unstorage'
import { Keyv } from 'keyv'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { isDeepStrictEqual, promisify } from 'node:util'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { createStorage } from 'unstorage'
import { afterEach, describe, expect, test } from 'vitest'
import { storedBytes } from '../../src/shared/workload/stored-bytes.ts'
import {
  type Contents,
  type Frames,
  ReleasedDataCluster,
  type Made,
  unpack,
} from '../support/released-data-cluster.ts'
import { released, releases } from '../support/releases.ts'

const SECOND = 1_000
const YEAR = 365 * 86_400 * SECOND

test('the stored data and files of the releases name no path of the machine that made them', () => {
  const stored = readdirSync(released, { recursive: true, encoding: 'utf8' }).filter((file) =>
    /[\\/](?:data|files)[\\/].*\.(?:br|gz|bak|jsonl?|csv)$/.test(file),
  )
  const namesPath = (file: string): boolean => {
    const bytes = readFileSync(path.join(released, file))
    const decompress = { '.br': brotliDecompressSync, '.gz': gunzipSync }[path.extname(file)]
    const text = (decompress?.(bytes) ?? bytes).toString('latin1')
    return /file:\/\/\/|\/(?:home|tmp|Users)\//.test(text)
  }
  expect(stored.length).toBeGreaterThan(releases.length)
  expect(stored.filter(namesPath)).toEqual([])
})

describe.each(releases)('data directories of release %s', (release) => {
  const data = path.join(released, release, 'data')
  const made = JSON.parse(readFileSync(path.join(data, 'made.json'), 'utf8')) as Record<string, Made>
  const clusters = Object.entries(made)
  /** One for each node, or one for all. */
  const archivesOf = (name: string): string[] =>
    readdirSync(data)
      .filter((file) => file.endsWith('.tar.br') && file.startsWith(name))
      .map((file) => path.join(data, file))
  let left: ReleasedDataCluster | null = null
  afterEach(async () => {
    await left?.end()
    left = null
  })

  /** Opens the cluster this many ms after its end. */
  async function opened(name: string, later: number): Promise<ReleasedDataCluster> {
    left = new ReleasedDataCluster(archivesOf(name), (made[name]?.at ?? 0) + later)
    await left.start()
    return left
  }

  test.each(clusters)(
    'every entry of the stored cluster "%s" is read back unchanged, also after the upgrade is finalized',
    async (name, { versions }) => {
      const contents = (await import(path.join(data, 'contents.mjs'))) as Contents
      const cluster = await opened(name, 20 * SECOND)
      const cache = await cluster.open()
      const byCodec = {
        json: await cluster.open({ codec: 'json' }),
        raw: await cluster.open({ codec: storedBytes }),
      }
      expect(contents.entries.length).toBeGreaterThan(60)
      const checkEntries = async (): Promise<void> => {
        for (const [index, { key, value, codec, over }] of contents.entries.entries()) {
          const entry = await (codec === undefined ? cache : byCodec[codec]).getEntry(key)
          const [version, expiresAt] = versions[index] ?? []
          const expected = over === true ? entry?.value : value
          expect(isDeepStrictEqual(entry?.value, expected), String(key)).toBe(true)
          expect([entry?.version, entry?.expiresAt ?? 0], String(key)).toEqual([version, expiresAt])
        }
        expect(await cache.getMany(contents.gone)).toEqual(new Map())
      }
      await checkEntries()
      // Besides the entries there are only the keys of adapters and counters.
      const keys = new Set(contents.entries.map(({ key }) => Buffer.from(key).toString('hex')))
      const others: string[] = []
      for await (const { key } of byCodec.raw.scan(new Uint8Array(), IN_ALL_STORES))
        if (!keys.delete(Buffer.from(key).toString('hex'))) others.push(Buffer.from(key).toString())
      expect(keys).toEqual(new Set())
      const unlisted = ['called', ...(contents.features?.prefixes ?? [])]
      expect(others.filter((key) => !unlisted.some((prefix) => key.startsWith(prefix))).toSorted()).toEqual(
        [
          contents.counted.key,
          'keyv/generation/users',
          'keyv:users:ada',
          'keyv:users:grace',
          contents.loaded.key,
          `session:${contents.adapters.session.id}`,
          'unstorage:users:ada',
          ...laterKeys(contents),
        ].toSorted(),
      )
      // A bounded cluster keeps its limit, and the other one has none. Entries that may not be evicted are counted.
      const shards = cluster.nodes.flatMap((node) => node.status().shards).filter(({ group }) => group > 0)
      const bytesMax = shards.reduce((sum, shard) => sum + shard.bytesMax, 0)
      expect(bytesMax).toBe(shards.length * (contents.shardBytesMax[name] ?? -1))
      expect(shards.every(({ pinnedBytes }) => pinnedBytes > 0)).toBe(true)
      await checkCounted(cache, contents)
      await checkAdapters(cache, contents)
      await checkSince(cache, contents)
      await checkLocks(cache, contents)
      await checkFollowed(cluster, contents)
      await checkRedis(cluster, contents)
      await checkFeatures(cluster, cache, contents)
      // A lone embedded node finalizes the upgrade at its start.
      await expectLevel(
        cluster,
        cluster.nodes.length === 1 ? LEVEL : Math.max(contents.level ?? 0, LEVEL_MIN),
      )
      await cache.admin.apply({ level: LEVEL })
      await expectLevel(cluster, LEVEL)
      await checkEntries()
    },
  )

  test('the stored nodes have value files with their large values, from the level of those files on', async () => {
    const { level = 0, inValueFiles = [] } = (await import(path.join(data, 'contents.mjs'))) as Contents
    expect(inValueFiles.length > 0).toBe(level >= VALUE_FILES_LEVEL)
    if (inValueFiles.length === 0) return
    for (const [name] of clusters) {
      const directory = mkdtempSync(path.join(tmpdir(), 'quorate-left-'))
      for (const node of unpack(archivesOf(name), directory)) {
        const values = path.join(directory, node, 'state/values')
        const files = readdirSync(values).map((file) => readFileSync(path.join(values, file)))
        const missing = inValueFiles.filter((text) => !files.some((file) => file.includes(text)))
        expect(
          missing.map(({ length }) => length),
          `${name}, ${node}`,
        ).toEqual([])
      }
      rmSync(directory, { recursive: true })
    }
  })

  test('the stored terms and votes are read back unchanged', async () => {
    for (const [name, { nodes }] of clusters) {
      const directory = mkdtempSync(path.join(tmpdir(), 'quorate-left-'))
      for (const node of unpack(archivesOf(name), directory)) {
        const storage = await openStorage({
          ...createRealRuntime({ network: {} as Network }),
          directory: path.join(directory, node),
          name: node,
          openStateStore: openLevelStateStore,
          onSynced: () => {},
          onFailure: (error) => expect.fail(error.message),
        })
        const replicas = storage.replicas.map(({ log, head }) => ({
          group: log.group,
          incarnation: log.incarnation,
          hardState: log.hardState,
          lastIndex: log.lastIndex,
          checkpoint: head?.appliedIndex ?? 0,
        }))
        await storage.close()
        expect(replicas).toEqual(nodes[node])
        expect(replicas.every(({ lastIndex, checkpoint }) => checkpoint > 0 && lastIndex > checkpoint)).toBe(
          true,
        )
      }
      rmSync(directory, { recursive: true })
    }
  })

  test('a repeated request gets its original answer from the log or a checkpoint, and is not applied again', async () => {
    const cluster = await opened('alone', 20 * SECOND)
    const cache = await cluster.open()
    for (const when of ['early', 'late'] as const) {
      const frames = made['alone']?.frames[when] ?? []
      const answersThen = callsAnswered(framesOf(frames, 'received'))
      const kinds = answersThen.map((answer) =>
        answer.type === 'applied' ? answer.result.type : answer.code,
      )
      expect(kinds).toEqual(['counted', 'written', 'lost', 'touched', 'deleted'])
      const before = await cache.getEntry(`called:${when}`)
      const received = await repeat(cluster.network, framesOf(frames, 'sent'))
      expect(callsAnswered(received), when).toEqual(answersThen)
      expect(await cache.getEntry(`called:${when}`)).toEqual(before)
      expect(before?.value).toBe(5)
    }
  })

  test('data opened five years later loses only its expired entries, and applies no old request', async () => {
    const contents = (await import(path.join(data, 'contents.mjs'))) as Contents
    const cluster = await opened('alone', 5 * YEAR)
    const cache = await cluster.open()
    for (const { key, value, codec, over, ttl = Number.POSITIVE_INFINITY } of contents.entries) {
      if (codec !== undefined || over === true) continue
      const expected = ttl < 5 * YEAR ? undefined : value
      expect(isDeepStrictEqual(await cache.get(key), expected), String(key)).toBe(true)
    }
    const replies = repliesIn(
      await repeat(cluster.network, framesOf(made['alone']?.frames.late ?? [], 'sent')),
    )
    expect(JSON.stringify(replies)).toContain('SESSION_EXPIRED')
    expect(await cache.get('called:late')).toBe(5)
    // The shard's clock has come along, so that a new write lives for its whole time.
    await cache.set('now', 1, { ttl: 3_600_000 })
    expect((await cache.getEntry('now'))?.expiresAt).toBeGreaterThan((made['alone']?.at ?? 0) + 5 * YEAR)
  })
})

async function expectLevel({ nodes }: ReleasedDataCluster, level: number): Promise<void> {
  await expect
    .poll(() => nodes.map((node) => node.status().level?.cluster), { timeout: 30_000 })
    .toEqual(nodes.map(() => level))
}

async function checkCounted(cache: Cache, { counted, loaded }: Contents): Promise<void> {
  expect(await cache.incr(counted.key)).toBe(2 * counted.times + 1)
  expect(await cache.get(loaded.key)).toEqual(loaded.value)
  expect(await cache.getOrSet(loaded.key, () => expect.fail('it is there'))).toEqual(loaded.value)
  // The loader died with the nodes, and its lease has ended.
  expect(await cache.get(loaded.pending)).toBe(undefined)
  expect(await cache.getOrSet(loaded.pending, () => 'loaded anew')).toBe('loaded anew')
}

async function checkAdapters(cache: Cache, { adapters }: Contents): Promise<void> {
  const { keyv, unstorage, session } = adapters
  const users = new Keyv({
    store: new QuorateKeyv(cache),
    namespace: keyv.namespace,
    throwOnErrors: true,
  })
  expect(await users.get(keyv.key)).toEqual(keyv.value)
  expect(await users.get(keyv.cleared)).toBe(undefined)
  const storage = createStorage({ driver: quorateDriver(cache) })
  expect(await storage.getItem(unstorage.key)).toEqual(unstorage.value)
  const store = new QuorateSessionStore(cache)
  expect(await promisify(store.get.bind(store))(session.id)).toMatchObject(session.data)
}

/** Transactions, counts with an end, moved slots, and what operators have said. */
async function checkSince(cache: Cache, { since = [], moved = {}, plan }: Contents): Promise<void> {
  for (const { key, value, ttl } of since) {
    const entry = await cache.getEntry(key)
    expect(entry?.value, key).toEqual(value)
    expect(entry?.ttl ?? Infinity, key).toBeLessThanOrEqual(ttl)
    expect(entry?.ttl ?? Infinity, key).toBeGreaterThanOrEqual(ttl - 300 * SECOND)
  }
  const { slots } = cache.shardMap()
  for (const { to, slots: those } of Object.values(moved))
    expect(new Set(those.map((slot) => slots[slot]))).toEqual(new Set([to]))
  if (plan === undefined) return
  const { nodes, tokens, paused } = await cache.admin.view()
  expect({ labels: nodes[0]?.labels, tokens, paused }).toEqual(plan)
}

/** Returns the keys that the releases after the first one have added to its contents. */
function laterKeys({ since = [], locks = [], followed = [], redis = [], features }: Contents): string[] {
  return [
    ...(features?.keys ?? []),
    ...[...since, ...followed].map(({ key }) => key),
    ...locks.map(({ held }) => held),
    ...redis.map(({ database, key }) => (database === 0 ? key : `\0db${database}\0${key}`)),
  ]
}

/** A dead holder keeps its lock for its time to live, and the next holder gets a higher token. */
async function checkLocks(cache: Cache, { locks = [] }: Contents): Promise<void> {
  for (const { held, released: free, options } of locks) {
    const entry = await cache.getEntry(held)
    expect(entry?.value).toMatchObject({ ...options })
    await expect(cache.lock(held, { timeout: 0 })).rejects.toMatchObject({ code: 'LOCK_HELD' })
    await cache.del(held)
    expect(await cache.lock(held, ({ token }) => token)).toBeGreaterThan(entry?.version ?? Infinity)
    await cache.lock(free, { timeout: 0 }, () => {})
  }
}

/** Keys that were watched and in a near cache can be so again. */
async function checkFollowed(cluster: ReleasedDataCluster, { followed = [] }: Contents): Promise<void> {
  for (const { key, value } of followed) {
    const near = await cluster.open({ nearCacheBytes: 2 ** 20, consistency: 'lease' })
    const watch = near.watch({ key })
    await watch.ready
    expect(await near.get(key)).toEqual(value)
    await (await cluster.open()).set(key, 'third')
    expect(await near.get(key)).toBe('third')
    expect((await watch.next()).value).toMatchObject({ type: 'set', value: 'third' })
  }
}

async function checkRedis(cluster: ReleasedDataCluster, { redis: written }: Contents): Promise<void> {
  if (written === undefined) return
  await cluster.withRedis('cluster', async (redis) => {
    for (const { database, key, value, flags } of written) {
      await redis.select(database)
      expect([await redis.get(key), (await redis.pttl(key)) > 0], key).toEqual([value, flags.includes('PX')])
    }
  })
}

async function checkFeatures(
  cluster: ReleasedDataCluster,
  cache: Cache,
  { features }: Contents,
): Promise<void> {
  if (features === undefined) return
  await cluster.withRedis('cluster', (redis) =>
    cluster.withRedis('plain', (plain) => features.check({ cache, redis, plain })),
  )
}

const framesOf = (frames: Frames, direction: 'sent' | 'received'): Uint8Array[] =>
  frames.filter(([of]) => of === direction).map(([, frame]) => new Uint8Array(Buffer.from(frame, 'base64')))

function repliesIn(frames: readonly Uint8Array[]): ClientReply[] {
  return frames
    .map((frame) => decodeServerFrame(frame))
    .flatMap((frame) => (frame.type === 'replies' ? frame.replies : []))
    .filter((reply) => 'requestId' in reply)
}

/** Returns the answers to the calls of a session. Opening a session is left out: when repeated, it is refused or opens another one. */
function callsAnswered(frames: readonly Uint8Array[]): Answer[] {
  // The requests of one frame go to several shards, which may answer in any order.
  return repliesIn(frames)
    .filter((reply) => reply.type === 'answers')
    .toSorted((one, other) => one.requestId - other.requestId)
    .flatMap((reply) => reply.answers)
    .filter(
      (answer) =>
        !(answer.type === 'refused' ? answer.code === 'LATE' : answer.result.type === 'sessionOpened'),
    )
}

/** Sends again what a client once sent, each frame once all requests of the one before are answered. Returns what comes. */
async function repeat(network: Network, frames: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const received: Uint8Array[] = []
  const waiting = [...frames]
  await new Promise<void>((resolve, reject) => {
    let unanswered = 0
    const next = (): void => {
      const frame = waiting.shift()
      if (frame === undefined) return connection.close()
      const sent = decodeClientFrame(frame)
      // A hello is answered by a welcome.
      unanswered = sent.type === 'requests' ? sent.requests.length : 1
      connection.send(frame)
    }
    const connection = network.dial('n1:7400', {
      opened: next,
      frame: (frame) => {
        received.push(frame.slice())
        const answer = decodeServerFrame(frame)
        unanswered -= answer.type === 'replies' ? answer.replies.length : 1
        if (unanswered === 0) next()
      },
      closed: (reason) => (unanswered === 0 ? resolve() : reject(new Error(reason))),
    })
  })
  return received
}
