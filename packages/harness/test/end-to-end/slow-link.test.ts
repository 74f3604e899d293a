// Scripted cases of rule 56, with real clients and nodes in virtual time. `link-recovery.test.ts` has the property.
import type { ConnectOptions } from '@quorate/client'
import { clientFrameTypes, decodeClientFrame } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { NearWorld } from '../support/near-world.ts'
import { behindSlowLink, kBPerSecond } from '../support/slow-link.ts'

const bytes = (length: number) => new Uint8Array(length)
const isOk = (call: Promise<unknown>) =>
  call.then(
    () => true,
    () => false,
  )

/** Starts one node, and a client whose link carries `rate` kB/s each way. `nearby` has a fast link. */
async function start(rate: number, options?: ConnectOptions) {
  const near = await NearWorld.start({ nodes: 1 })
  const { cache: nearby } = await near.program()
  const slow = await behindSlowLink(near, options)
  await near.wait(slow.cache.set('small', 1))
  slow.link.limit({ up: kBPerSecond(rate), down: kBPerSecond(rate) }, 2)
  slow.link.dials = 0
  /** Starts a small read with a short timeout every 100 ms, until the promise has settled. */
  const besideImpatientReads = async <T>(promise: Promise<T>): Promise<T> => {
    const call = { isSettled: false }
    void isOk(promise).then(() => (call.isSettled = true))
    for (let reads = 0; reads < 200 && !call.isSettled; reads += 1) {
      void isOk(slow.cache.get('small', { timeout: 300 }))
      await near.pass(100)
    }
    return near.world.time.until(promise, 1)
  }
  return { ...slow, near, nearby, besideImpatientReads }
}

test.each(['set', 'get'])('the first small read after a burst of %s has timed out succeeds', async (kind) => {
  const { near, nearby, cache, link } = await start(100, { timeout: 2_000 })
  await near.wait(nearby.set('page', bytes(50_000)))
  const call = () => isOk(kind === 'set' ? cache.set('page', bytes(50_000)) : cache.get('page'))
  expect(await near.wait(Promise.all(Array.from({ length: 60 }, call)))).toContain(false)
  expect(await near.wait(cache.get('small'))).toBe(1)
  expect(link.reconnects).toEqual([expect.stringContaining('too slow for the calls that have timed out')])
  // The old connection does not compete with the new one.
  const before = link.carriedBytes()
  await near.pass(1_000)
  expect(link.carriedBytes() - before).toBeLessThan(1_000)
})

test('the probe of an outage leaves a blocked connection, although it was sent before the ping', async () => {
  const { near, cache } = await start(100, { timeout: 4_000 })
  await near.pass(10)
  // The first timeout starts the probe, and only the second one ends their common request.
  await near.wait(
    Promise.all([4_000, 4_050].map((timeout) => isOk(cache.set('page', bytes(500_000), { timeout })))),
  )
  await near.pass(2_500)
  expect(await near.wait(cache.get('small'))).toBe(1)
})

test('a blocked connection is replaced although a dead one before it still waits for a patient call', async () => {
  const { near, cache, link } = await start(100, { timeout: 2_000 })
  link.stall('open')
  const ended = isOk(cache.set('page', bytes(900_000)))
  await near.pass(1)
  void isOk(cache.get('small', { timeout: 60_000 }))
  await near.wait(ended)
  expect(await near.wait(cache.get('small'))).toBe(1)
})

test('a write that starts behind the bytes of ended calls moves to the new connection, and is applied once', async () => {
  const { near, nearby, cache } = await start(100)
  await near.wait(isOk(cache.set('page', bytes(900_000), { timeout: 500 })))
  expect(await near.wait(cache.incr('n', 1, { timeout: 3_000 }))).toBe(1)
  await near.pass(10_000)
  expect(await near.wait(nearby.get('n'))).toBe(1)
})

test('patient writes between those that have ended do not keep a blocked connection', async () => {
  const { near, cache } = await start(100)
  const writes = []
  for (let count = 0; count < 200; count += 1) {
    const isPatient = count % 10 === 9
    const write = cache.set('page', bytes(isPatient ? 10 : 5_000), { timeout: isPatient ? 30_000 : 500 })
    writes.push(isPatient ? write : isOk(write))
    await near.pass(1)
  }
  await near.pass(500)
  expect(await near.wait(cache.get('small', { timeout: 3_000 }))).toBe(1)
  await near.wait(Promise.all(writes))
})

test('an idle client stops downloading a large value whose read has timed out, although pings overtake its fragments', async () => {
  const { near, nearby, cache, link } = await start(1_500)
  await near.wait(nearby.set('large', bytes(12_000_000), { timeout: 30_000 }))
  expect(await near.wait(isOk(cache.get('large', { timeout: 500 })))).toBe(false)
  await near.pass(10_000)
  expect(link.carriedBytes()).toBeLessThan(8_000_000)
})

test.each(['set', 'get'])(
  'a patient %s loses no progress when calls time out before and behind it',
  async (kind) => {
    const { near, nearby, cache, link, besideImpatientReads } = await start(100, { timeout: 6_000 })
    await near.wait(nearby.set('page', bytes(500_000)))
    near.leader().setDiskLatency(20, 20, 1)
    void isOk(cache.set('small', 2, { timeout: 1_000 }))
    await near.pass(1)
    await besideImpatientReads(kind === 'set' ? cache.set('page', bytes(500_000)) : cache.get('page'))
    expect(link.carriedBytes()).toBeLessThan(530_000)
  },
)

test.each([10, 100_000])(
  'a patient write of %i bytes behind a backlog does not undo a later delete',
  async (size) => {
    const { near, nearby, cache, link } = await start(100)
    const ended = isOk(cache.set('page', bytes(500_000), { timeout: 500 }))
    await near.pass(1)
    const older = cache.set('key', bytes(size), { timeout: 30_000 })
    await near.wait(Promise.all([ended, isOk(cache.get('small', { timeout: 900 }))]))
    await near.wait(Promise.all([cache.del('key'), older]))
    expect([await near.wait(nearby.has('key')), link.reconnects.length]).toEqual([false, 1])
  },
)

test.each([
  [16_000, 1],
  [17_000, 0],
])(
  'with a patient write of %i bytes ahead of reads that time out, the link is replaced %i times',
  async (size, count) => {
    const { near, nearby, cache, link } = await start(100, { timeout: 1_000 })
    await near.wait(nearby.set('page', bytes(500_000)))
    near.leader().setDiskLatency(100, 100, 1)
    const write = cache.set('key', bytes(size), { timeout: 30_000 })
    await near.pass(1)
    await near.wait(isOk(cache.get('page')))
    await near.wait(isOk(cache.get('small')))
    await near.wait(write)
    expect(link.reconnects).toHaveLength(count)
  },
)

test('a lock is not taken again by a request that a replaced connection delivers late', async () => {
  const { near, nearby, cache } = await start(100, { timeout: 1_000 })
  const ended = isOk(cache.set('page', bytes(500_000), { timeout: 500 }))
  await near.pass(1)
  const turn = cache.lock('job', { timeout: 30_000 }, () => 1)
  await near.pass(1)
  const patient = cache.get('small', { timeout: 30_000 })
  await near.wait(Promise.all([ended, isOk(cache.get('small')), turn, patient]))
  await near.pass(100)
  expect(await near.time(nearby.lock('job', { timeout: 30_000 }))).toBeLessThan(100)
})

test('a lasting overload with patient reads keeps at most two connections and a standby open', async () => {
  const { near, nearby, cache, link } = await start(100, { timeout: 1_000 })
  await near.wait(nearby.set('page', bytes(50_000)))
  let most = 0
  for (let step = 0; step < 200; step += 1) {
    void isOk(cache.get('page'))
    await near.pass(25)
    void isOk(cache.get('small', { timeout: 60_000 }))
    await near.pass(25)
    most = Math.max(most, link.open)
  }
  expect([most <= 3, link.reconnects.length > 0]).toEqual([true, true])
})

test('a short stall of the node, during which calls time out, causes no dial', async () => {
  const { near, cache, link } = await start(1_000)
  link.stall('all')
  await near.wait(isOk(cache.get('small', { timeout: 50 })))
  void isOk(cache.get('small', { timeout: 600 }))
  await near.pass(350)
  link.down.bandwidth = { bytesPerMs: 100, chunkBytes: 20, hiddenBytes: 0 }
  link.stall('none')
  await near.pass(1_000)
  expect(link.dials).toBe(0)
})

test('a status request keeps its connection beside reads that time out behind it', async () => {
  const { cache, link, besideImpatientReads } = await start(1_000)
  link.down.bandwidth = { bytesPerMs: 2, chunkBytes: 100, hiddenBytes: 0 }
  expect(JSON.stringify(await besideImpatientReads(cache.status({ timeout: 20_000 })))).toContain('"leader"')
  expect(link.reconnects).toEqual([])
})

test('a watch gets a large change beside reads that time out behind it', async () => {
  const { near, nearby, cache, link, besideImpatientReads } = await start(100)
  const watch = cache.watch({ key: 'page' })
  await near.wait(watch.ready)
  await near.wait(nearby.set('page', bytes(500_000)))
  expect((await besideImpatientReads(watch.next())).value).toMatchObject({ type: 'set', key: 'page' })
  // The first connection may go, because the watch had advanced there.
  expect(link.reconnects.length).toBeLessThanOrEqual(1)
})

test('calls that time out at a slow disk cause no dial, and a few pings', async () => {
  const { near, cache, link } = await start(1_000, { timeout: 600 })
  let pings = 0
  near.world.frameArrived = (from, _, frame) =>
    void (from === 'c2' && frame[0] === clientFrameTypes.locks && (pings += 1))
  near.leader().setDiskLatency(4_000, 4_000, 1)
  for (let count = 0; count < 6; count += 1) expect(await near.wait(isOk(cache.set('small', 2)))).toBe(false)
  expect(link.dials).toBe(0)
  expect(pings).toBeGreaterThan(0)
  expect(pings).toBeLessThan(20)
})

test('with syncs of 700 ms, turns at a lock cause no dial', async () => {
  const { near, nearby, cache, link } = await start(1_000, { timeout: 30_000 })
  near.leader().setDiskLatency(700, 700, 1)
  const turns = [cache, nearby, cache, nearby, cache, cache].map((client) => client.lock('job', () => 1))
  await near.wait(Promise.all(turns))
  expect(link.dials).toBe(0)
})

test('the renewal of a lock replaces a dead connection after half a second, without waiting for a ping', async () => {
  const { near, cache, link } = await start(1_000)
  await near.wait(cache.lock('job', { ttl: 30_000 }))
  link.down.stall('open')
  const before = link.carriedBytes()
  await near.until(() => link.carriedBytes() > before)
  const renewedAt = near.world.time.nowMs
  await near.until(() => link.dials > 0)
  expect(near.world.time.nowMs - renewedAt).toBeLessThan(600)
})

test('the probes of an outage and of a silent leader read no value', async () => {
  const near = await NearWorld.start()
  const { cache, link } = await behindSlowLink(near, { timeout: 1_000 })
  await near.wait(cache.set('page', bytes(500_000)))
  const reads: [string, boolean][] = []
  near.world.frameArrived = (from, to, frame) => {
    const sent = from === 'c1' ? decodeClientFrame(frame) : null
    for (const request of sent?.type === 'requests' ? sent.requests : [])
      if (request.type === 'read') reads.push([to, request.isHeaderRead === true])
  }
  link.limit({ up: kBPerSecond(100), down: kBPerSecond(100) })
  link.down.stall('open')
  near.world.process.timers.after(400, () => link.down.stall('none'))
  expect(await near.wait(isOk(cache.get('page')))).toBe(false)
  await near.pass(10_000)
  const leader = near.leader().name
  expect(reads.filter(([, isHeaderRead]) => !isHeaderRead)).toEqual([[leader, false]])
  expect(new Set(reads.slice(1).map(([to]) => to === leader))).toEqual(new Set([true, false]))
  expect(await near.wait(cache.has('page'))).toBe(true)
})

test.each([800, 20_000])(
  'a connection returns to service after a stall of %i ms during which dials are refused',
  async (stallMs) => {
    const { near, nearby, ...slow } = await start(1_000, {
      timeout: 1_000,
      nearCacheBytes: 100_000,
      consistency: 'lease',
    })
    const { cache, link } = slow
    const held = await near.wait(nearby.lock('job', { ttl: 60_000 }))
    const waiter = cache.lock('job', { timeout: 60_000 })
    const watch = cache.watch({ key: 'watched' })
    await near.remember(slow, 'small')
    link.refusesDials = true
    link.stall('all')
    void isOk(cache.get('other'))
    await near.pass(stallMs)
    expect(link.reconnects).not.toEqual([])
    link.stall('none')
    await near.pass(2_000)
    expect(await near.wait(cache.incr('n'))).toBe(1)
    // The near cache renews its new lease, and the waiter and the watch go on.
    await near.remember(slow, 'small')
    await near.pass(1_000)
    expect(await near.read(slow, 'small')).toEqual([1, 'memory'])
    await near.wait(Promise.all([held.release(), waiter, nearby.set('watched', 1), watch.next()]))
  },
)

test('a blocked connection serves on while dials are refused, and is replaced once they succeed', async () => {
  const { near, cache, link } = await start(100, { timeout: 1_000 })
  link.refusesDials = true
  await near.wait(Promise.all([1, 2, 3].map(() => isOk(cache.set('page', bytes(900_000))))))
  await near.pass(5_000)
  expect([link.dials > 0, link.reconnects]).toEqual([true, []])
  link.refusesDials = false
  await near.pass(4_000)
  expect(link.reconnects).toHaveLength(1)
})

test('a watch that has moved to a new dial gets each change once if the old connection returns first', async () => {
  const { near, nearby, cache, link } = await start(1_000)
  const watch = cache.watch({ prefix: 'w:' })
  await near.wait(watch.ready)
  await near.pass(1_500)
  link.refusesDials = true
  link.stall('all')
  cache.on('reconnecting', () => (link.refusesDials = false))
  await near.until(() => link.reconnects.length > 0)
  for (const key of ['w:a', 'w:b']) await near.wait(nearby.set(key, 1))
  link.limit({ up: { bytesPerMs: 5, chunkBytes: 20, hiddenBytes: 0 }, down: kBPerSecond(1_000) }, 2)
  link.stall('none')
  await near.pass(3_000)
  await near.wait(nearby.set('w:c', 1))
  for (const key of ['w:a', 'w:b', 'w:c'])
    expect((await near.wait(watch.next())).value).toMatchObject({ key })
})

test('a connection that returns to service trusts no near cache lease that it has released', async () => {
  const { near, nearby, ...slow } = await start(1_000, {
    timeout: 1_000,
    nearCacheBytes: 100_000,
    consistency: 'lease',
  })
  const { cache, link } = slow
  await near.remember(slow, 'small')
  link.refusesDials = true
  link.down.stall('all')
  const keys: string[] = []
  while (link.reconnects.length === 0) {
    const key = `key:${keys.length}`
    keys.push(key)
    void isOk(cache.get(key))
    await near.pass(20)
  }
  // These reads were granted the lease just before its release.
  const latest = keys.slice(-3)
  await near.wait(nearby.setMany(latest.map((key) => [key, 'new'])))
  // The notice that the lease has ended follows the grants, so the frames arrive one by one.
  link.down.bandwidth = { bytesPerMs: 100, chunkBytes: 20, hiddenBytes: 0 }
  link.down.stall('none')
  const reads = []
  for (let step = 0; step < 200; step += 1) {
    reads.push(...latest.map((key) => cache.get(key, { timeout: 5_000 })))
    await near.pass(0.2)
  }
  expect(new Set(await near.wait(Promise.all(reads)))).toEqual(new Set(['new']))
})
