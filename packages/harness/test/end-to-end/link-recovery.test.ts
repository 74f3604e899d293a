// Recovery as a property (rule 56): a real client and real nodes in virtual time, over drawn links, bursts, timeouts and faults. Small
// calls must succeed within three timeouts afterwards, a link that keeps up must not be replaced, and an idle client must fall quiet.
//
// RECOVERY_SEEDS=300 runs more seeds, from PROPERTY_SEED on. RECOVERY_CLIENT=released runs the client of the last release.
import { type Cache, connect, QuorateError } from '@quorate/client'
import { expect, test } from 'vitest'
import { propertySeed, runsOf } from '../../../../scripts/property-runs.ts'
import { NearWorld } from '../support/near-world.ts'
import { drawRecoveryCase, type RecoveryCase } from '../support/recovery-case.ts'
import { releasedConnect } from '../support/released-client.ts'
import { behindSlowLink } from '../support/slow-link.ts'

const { RECOVERY_SEEDS = runsOf(200), RECOVERY_CLIENT } = process.env
const open = RECOVERY_CLIENT === 'released' ? releasedConnect() : connect
const seeds = Array.from({ length: Number(RECOVERY_SEEDS) }, (_, at) => propertySeed(1) + at)

/** Enough keys to reach every shard. */
const SMALL_KEYS = Array.from({ length: 8 }, (_, at) => `small:${at}`)
/** A backlog that no call waits behind is discarded after three seconds, a ping and a handshake. */
const IDLE_AFTER_MS = 6_000
/** A near cache renews its leases for ten seconds. The slowest link carries six times as much. */
const IDLE_BYTES_PER_SECOND = 5_000

type Call = RecoveryCase['burst'][number]

/** Reads share a few values, so that the cluster stays small. */
const storedKey = ({ kind }: Call, at: number): string => `${kind}:${kind === 'scan' ? 0 : at % 4}`

function start(cache: Cache, call: Call, at: number): Promise<unknown> {
  const options = { timeout: call.timeoutMs }
  const key = storedKey(call, at)
  const value = (bytes = call.bytes) => new Uint8Array(bytes)
  switch (call.kind) {
    case 'set':
      return cache.set(key, value(), options)
    case 'setMany':
      return cache.setMany(
        [0, 1, 2, 3].map((part) => [`many:${part}`, value(call.bytes >> 2)] as const),
        options,
      )
    case 'get':
      return cache.get(key, options)
    case 'getMany':
      return cache.getMany([key, ...SMALL_KEYS], options)
    case 'stale get':
      return cache.get(key, { ...options, consistency: 'stale' })
    case 'scan':
      return cache.scan('scan:', options).next()
    case 'getOrSet':
      return cache.getOrSet(`loaded:${at}`, () => value(), { ...options, ttl: '1m' })
    case 'incr':
      return cache.incr('count', 1, options)
    case 'lock':
      return cache.lock('job', options, () => undefined)
  }
}

function failed(error: unknown): false {
  expect(error).toBeInstanceOf(QuorateError)
  expect((error as QuorateError).code).toMatch(/TIMEOUT|CANNOT_CONNECT|NO_LEADER|OVERLOADED|LOCK_HELD/)
  return false
}

test.each(seeds)('a client recovers from a burst on a slow link, seed %i', async (seed) => {
  const drawn = drawRecoveryCase(seed)
  const { burst, timeoutMs, stall, refusal, slowSyncs } = drawn
  const calls = Object.fromEntries(
    burst.map(({ kind, bytes }) => [kind, `${burst.filter((one) => one.kind === kind).length} x ${bytes}`]),
  )
  const about = JSON.stringify({ ...drawn, burst: calls })
  const near = await NearWorld.start({ seed, nodes: drawn.nodes, shards: drawn.shards })
  const { time, process } = near.world
  const { cache: nearby } = await near.program()
  const stored = new Map(burst.map((call, at) => [storedKey(call, at), call]))
  for (const [key, { kind, bytes }] of stored)
    if (/get$|getMany|scan/.test(kind)) await near.wait(nearby.set(key, new Uint8Array(bytes)))
  const nearCache = drawn.hasNearCache ? ({ nearCacheBytes: 100_000, consistency: 'lease' } as const) : {}
  const { cache, link } = await behindSlowLink(near, { timeout: timeoutMs, ...nearCache }, open)
  await near.wait(cache.setMany(SMALL_KEYS.map((key) => [key, 0])))
  const watch = drawn.hasWatch ? cache.watch({ key: 'watched' }) : null
  if (watch !== null) await near.wait(watch.ready)
  link.limit(drawn, drawn.latencyMs)

  const sleep = (ms: number) => new Promise<void>((resolve) => process.timers.after(ms, resolve))
  const during = async (period: typeof stall, set: (isOn: boolean) => void) => {
    if (period === null) return
    await sleep(period.atMs)
    set(true)
    await sleep(period.forMs)
    set(false)
  }
  let slowestShare = 0
  const counts = { done: 0, failed: 0 }
  const run = async (call: Call, at: number) => {
    await sleep(call.atMs)
    const startedAt = time.nowMs
    const isOk = await start(cache, call, at).then(() => true, failed)
    if (call.kind === 'incr') counts[isOk ? 'done' : 'failed'] += 1
    // `getOrSet` and a stale read give up a request after a third of their timeout.
    const parts = call.kind === 'getOrSet' || call.kind === 'stale get' ? 3 : 1
    slowestShare = Math.max(slowestShare, isOk ? (parts * (time.nowMs - startedAt)) / call.timeoutMs : 1)
  }
  const slowDisks = (isOn: boolean) => {
    for (const machine of near.cluster.machines)
      machine.setDiskLatency(...(isOn ? [drawn.syncMs, drawn.syncMs, 1] : []))
  }
  const written: number[] = []
  const write = async () => {
    for (let count = 0; count < 10; count += 1) {
      await sleep(timeoutMs / 2)
      await nearby.set('watched', count, { timeout: 60_000 })
      written.push(count)
    }
  }
  const writing = write()
  const ends = burst.map(run)
  // Small calls need not wait for patient reads that stay on the old connection. Any other patient call may rightly keep the link.
  const mayStay = ({ kind, atMs, timeoutMs: own }: Call) =>
    own > timeoutMs && atMs === 0 && /get$|getMany|scan/.test(kind)
  const awaitsAll = drawn.idlesFirst || burst.some(({ kind }) => kind === 'lock')
  const isAwaited = (_: unknown, at: number) => awaitsAll || burst[at] === undefined || !mayStay(burst[at])
  await time.until(
    Promise.all([
      ...ends.filter(isAwaited),
      during(stall, (isOn) => link.stall(isOn ? drawn.stalls : 'none')),
      during(refusal, (isOn) => (link.refusesDials = isOn)),
      during(slowSyncs, slowDisks),
    ]),
    300_000,
  )

  const expectIdle = async () => {
    await near.pass(IDLE_AFTER_MS)
    const before = link.carriedBytes()
    await near.pass(2_000)
    expect((link.carriedBytes() - before) / 2, `an idle client uses the link: ${about}`).toBeLessThan(
      IDLE_BYTES_PER_SECOND,
    )
  }
  if (drawn.idlesFirst) await expectIdle()
  const endedAt = time.nowMs
  const repeat = async (key: string) => {
    const small = () =>
      drawn.smallCall === 'get' ? cache.get(key, { consistency: 'linearizable' }) : cache.set(key, 1)
    while (time.nowMs - endedAt <= 3 * timeoutMs && !(await small().then(() => true, failed)));
  }
  const tookMs = await near.time(Promise.all(SMALL_KEYS.map(repeat)))
  expect(tookMs / timeoutMs, `small calls still fail: ${about}`).toBeLessThanOrEqual(3)
  await time.until(Promise.all(ends), 300_000)
  if (!drawn.idlesFirst) await expectIdle()
  // A refused dial to a node that the client had no link to replaces nothing.
  const replaced = link.reconnects.filter((message) => !message.includes('ECONNREFUSED'))
  const hasKeptUp = slowestShare < 1 && tookMs < timeoutMs && stall === null
  expect(hasKeptUp ? replaced : [], `a link that keeps up was replaced: ${about}`).toEqual([])

  await time.until(writing, 300_000)
  const seen = []
  for (const _ of watch === null ? [] : written) seen.push((await time.until(watch?.next(), 3_000)).value)
  expect(seen, `the watch is wrong: ${about}`).toMatchObject(
    watch === null ? [] : written.map((value) => ({ value })),
  )
  const applied = (await near.wait(nearby.get<number>('count'))) ?? 0
  expect(
    applied >= counts.done && applied <= counts.done + counts.failed,
    `${applied} increments: ${about}`,
  ).toBe(true)
  await near.wait(cache.close())
  expect(near.world.violations).toEqual([])
})
