// Real clients read from their own memory, and real nodes keep that from ever being stale (rule 28).
import { decodeServerFrame, limits } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { NearWorld, type Program } from '../support/near-world.ts'

/** An operation that waits for nobody takes a few ms here. */
const PROMPT_MS = 50

/** Returns a cluster in which `reader` remembers the keys, whose value is "old". */
async function remembering(
  ...keys: string[]
): Promise<{ near: NearWorld; reader: Program; writer: Program }> {
  const near = await NearWorld.start()
  const [reader, writer] = [await near.reader(), await near.program()]
  for (const key of keys) await near.wait(writer.cache.set(key, 'old'))
  await near.remember(reader, ...keys)
  return { near, reader, writer }
}

test('a cached key is read from the near cache until it is written, and the write hardly waits', async () => {
  const { near, reader, writer } = await remembering('k')
  for (let second = 0; second < 3; second += 1) {
    await near.pass(1_000)
    expect(await near.read(reader, 'k')).toEqual(['old', 'memory'])
  }
  expect(await near.time(writer.cache.set('k', 'new'))).toBeLessThan(PROMPT_MS)
  expect(await near.read(reader, 'k')).toEqual(['new', 'node'])
  expect(await near.read(reader, 'k')).toEqual(['new', 'memory'])
  await near.wait(reader.cache.del('k'))
  expect(await near.read(reader, 'k')).toEqual([undefined, 'node'])
  await near.remember(reader, 'k')
  await near.wait(writer.cache.incr('k'))
  expect(await near.read(reader, 'k')).toEqual([1, 'node'])
  expect(near.figures()).toMatchObject({ holders: 1, recalls: 3, delays: [] })
  expect(near.figures().reads).toBeGreaterThan(2)
})

test('a paused client delays only the first write to its cached keys, and no write to other keys', async () => {
  const { near, reader, writer } = await remembering('k', 'also')
  const other = await near.program()
  reader.process.pause()
  const write = near.time(writer.cache.set('k', 'new'))
  await near.pass(PROMPT_MS)
  expect(await near.time(other.cache.set('other', 1))).toBeLessThan(PROMPT_MS)
  // The write is applied by now, and nobody may see it yet.
  expect(await near.time(other.cache.get('k'))).toBeGreaterThan(2 * limits.nearTrustMs)
  expect(await write).toBeLessThanOrEqual(limits.nearWaitMs + PROMPT_MS)
  expect(await near.time(writer.cache.set('also', 'new'))).toBeLessThan(PROMPT_MS)
  expect(near.figures().delays).toMatchObject([{ recalls: 1, token: null }])
  const { boundsMs, counts } = near.figures().waits
  // The write and the read have each waited between 500 and 1,000 ms.
  expect(counts[boundsMs.indexOf(1000)]).toBe(2)
  // It reads before it has seen a single frame.
  const late = [reader.cache.get('k'), reader.cache.get('also')]
  reader.process.resume()
  expect(await near.wait(Promise.all(late))).toEqual(['new', 'new'])
})

test('after a pause, one read makes all unchanged keys of a near cache valid again', async () => {
  const { near, reader, writer } = await remembering('a', 'b', 'c')
  reader.process.pause()
  await near.pass(2_000)
  await near.wait(writer.cache.set('c', 'new'))
  const first = reader.cache.get('a')
  reader.process.resume()
  await near.wait(first)
  expect(await near.read(reader, 'b')).toEqual(['old', 'memory'])
  expect(await near.read(reader, 'c')).toEqual(['new', 'node'])
})

test('a closed near-cache client delays no write, and a killed client delays a write once', async () => {
  const { near, reader, writer } = await remembering('k')
  await near.wait(reader.cache.close())
  expect(await near.time(writer.cache.set('k', 'new'))).toBeLessThan(PROMPT_MS)
  const killed = await near.reader()
  await near.remember(killed, 'k')
  killed.process.kill()
  near.world.hub.disconnect(killed.process.name)
  const waited = await near.time(writer.cache.set('k', 'newer'))
  expect(waited).toBeGreaterThan(3 * limits.nearTrustMs)
  expect(waited).toBeLessThanOrEqual(limits.nearWaitMs + PROMPT_MS)
})

test('a client that reconnects releases the grants of its broken connection, so writes do not wait', async () => {
  const { near, reader, writer } = await remembering('k')
  near.world.hub.cut((from, to) => from === reader.process.name || to === reader.process.name)
  await near.pass(5)
  expect(await near.read(reader, 'k')).toEqual(['old', 'node'])
  expect(await near.time(writer.cache.set('k', 'new'))).toBeLessThan(PROMPT_MS)
})

test('no client sees one key of a transaction while a near cache has the old value of another key', async () => {
  const { near, reader, writer } = await remembering('{t}a')
  const other = await near.program()
  await near.wait(writer.cache.transact([{ op: 'set', key: '{t}b', value: 'old' }]))
  await near.remember(reader, '{t}a')
  reader.process.pause()
  const changes = ['{t}a', '{t}b'].map((key) => ({ op: 'set', key, value: 'new' }) as const)
  const done = writer.cache.transact(changes)
  await near.pass(PROMPT_MS)
  expect(await near.time(other.cache.get('{t}b'))).toBeGreaterThan(2 * limits.nearTrustMs)
  await near.wait(done)
})

test("after a leader crash, old entries are readable at once, and writes wait for the old leader's grants", async () => {
  const { near, writer } = await remembering('k', 'quiet')
  const other = await near.program()
  await near.pass(1_000)
  near.leader().crash(false)
  await near.until(() => near.cluster.served())
  const write = near.time(writer.cache.set('k', 'new'))
  expect(await near.time(other.cache.get('quiet'))).toBeLessThan(3 * PROMPT_MS)
  expect(await write).toBeGreaterThan(limits.nearWaitMs - PROMPT_MS)
})

test('after a leadership transfer, a write does not wait, and the near cache returns no old value', async () => {
  const { near, reader, writer } = await remembering('k')
  const former = near.leader()
  former.transferLeadership([1])
  await near.until(() => near.cluster.served() && near.leader() !== former)
  expect(await near.time(writer.cache.set('k', 'new'))).toBeLessThan(PROMPT_MS)
  expect(await near.read(reader, 'k')).toEqual(['new', 'node'])
  await near.remember(reader, 'k')
})

test('a new leader does not delay writes if no near cache has been used for a while', async () => {
  const { near, writer } = await remembering('k')
  await near.pass(25_000)
  expect(near.figures().holders).toBe(0)
  near.leader().crash(false)
  await near.until(() => near.cluster.served())
  expect(await near.time(writer.cache.set('k', 'new'))).toBeLessThan(3 * PROMPT_MS)
})

test('the time to live of a near-cache entry counts down, and the copy expires with the entry', async () => {
  const { near, reader, writer } = await remembering('k')
  await near.wait(writer.cache.set('short', 'value', { ttl: 2_000 }))
  await near.remember(reader, 'short')
  await near.pass(1_000)
  const entry = await near.wait(reader.cache.getEntry('short'))
  expect(reader.events.at(-1)?.attempts).toBe(0)
  expect(entry?.ttl).toBeGreaterThan(900)
  expect(entry?.ttl).toBeLessThan(1_000)
  await near.pass(1_000)
  expect(await near.read(reader, 'short')).toEqual([undefined, 'node'])
})

test('a node omits a value whose version the client already has, for every read consistency', async () => {
  const near = await NearWorld.start()
  const { cache } = await near.program({ nearCacheBytes: 1_000_000, codec: 'raw' })
  let received = 0
  near.world.frameArrived = (_, to, bytes) => {
    if (to.startsWith('c') && decodeServerFrame(bytes).type === 'replies') received += bytes.length
  }
  for (const [fill, consistency] of (['linearizable', 'lease', 'stale'] as const).entries()) {
    const value = new Uint8Array(10_000).fill(fill)
    await near.wait(cache.set('large', value))
    await near.pass(300)
    for (const isKnown of [false, true, true]) {
      received = 0
      const read = await near.wait(cache.get<Uint8Array>('large', { consistency }))
      expect(read).toEqual(value)
      expect(received < 1_000).toBe(isKnown)
      read?.fill(9)
    }
  }
})

test('each near-cache reader gets its own copy of a value, unless the keyspace is frozen', async () => {
  const { near, reader, writer } = await remembering('k')
  const user = { name: 'Ada', roles: [{ name: 'admin' }] }
  await near.wait(
    writer.cache.setMany([
      ['u:1', user],
      ['u:2', { photo: Uint8Array.of(1) }],
    ]),
  )
  await near.remember(reader, 'u:1', 'u:2')
  const mine = await reader.cache.get<typeof user>('u:1')
  mine?.roles.pop()
  expect(await near.read(reader, 'u:1')).toEqual([user, 'memory'])
  const frozen = reader.cache.keyspace<typeof user & { photo: Uint8Array }>('u:', { frozen: true })
  const shared = await frozen.get('1')
  expect(await frozen.get('1')).toBe(shared)
  expect(Object.isFrozen(shared?.roles[0])).toBe(true)
  const withBytes = await frozen.get('2')
  withBytes?.photo.fill(9)
  expect(await frozen.get('2')).toEqual({ photo: Uint8Array.of(1) })
  await near.wait(reader.cache.keyspace('u:', { near: false }).get('1'))
  expect(reader.events.at(-1)?.attempts).toBe(1)
})

test('getOrSet serves a hit from the near cache, and loads again after a deletion', async () => {
  const { near, reader, writer } = await remembering('k')
  let loads = 0
  const page = (): Promise<number> => near.wait(reader.cache.getOrSet('page', () => (loads += 1)))
  expect(await page()).toBe(1)
  await near.pass(200)
  expect([await page(), await page()]).toEqual([1, 1])
  expect(reader.events.at(-1)?.attempts).toBe(0)
  await near.wait(writer.cache.del('page'))
  expect(await page()).toBe(2)
})

test('a counter that its reader keeps writing causes few near-cache invalidations', async () => {
  const { near, reader } = await remembering('k')
  const before = near.figures().recalls
  for (let count = 1; count <= 300; count += 1) {
    await near.wait(reader.cache.incr('hits'))
    expect(await near.wait(reader.cache.get('hits'))).toBe(count)
  }
  expect(near.figures().recalls - before).toBeLessThan(10)
})
