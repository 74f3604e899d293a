// The near cache answers a lease read only while a leader's grant holds (rule 28).
import {
  type ClientFrame,
  decodeClientFrame,
  limits,
  type NearNotice,
  tagStatePrefix,
} from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, test } from 'vitest'
import type { Request } from '../../src/calls/call.ts'
import { KeyQueues } from '../../src/calls/key-queues.ts'
import { NearCacheReader } from '../../src/dispatch/near-cache-reader.ts'
import { NearCache, nearName } from '../../src/near/near-cache.ts'
import { NearLink } from '../../src/near/near-link.ts'
import type { ClientRuntime } from '../../src/runtime.ts'
import { createScripted } from '../support/scripted.ts'

const TRUST_MS = limits.nearTrustMs

interface Given {
  readonly holder?: number | null
  readonly group?: number
  readonly version?: number
  readonly expiresAt?: number
  readonly isStale?: boolean
  readonly link?: NearLink
}

/** A near cache and its link, with the test as the node. */
class Near {
  readonly time = new VirtualTime()
  /** How far the wall clock is ahead of the monotonic clock. */
  wallAheadMs = 0
  readonly sent: ClientFrame[] = []
  readonly #clock = { monotonicMs: () => this.time.nowMs, wallMs: () => this.time.nowMs + this.wallAheadMs }
  readonly #runtime = { clock: this.#clock, timers: this.time.timers } as ClientRuntime
  readonly cache = new NearCache(1_000_000, this.#clock)
  readonly #memory = new NearCacheReader(
    this.cache,
    this.#runtime,
    new KeyQueues({ changed() {}, startReleased() {} }),
  )
  readonly link = this.connect()

  connect(): NearLink {
    const connection = { send: (frame: Uint8Array) => void this.sent.push(decodeClientFrame(frame)) }
    return new NearLink(this.#runtime, this.cache, connection, {
      correct: (correction) => void this.sent.push({ type: 'readCorrection', ...correction }),
    })
  }

  /** Sends a read. Returns the function that delivers its answer. */
  request(name: string, given: Given = {}): () => void {
    const { holder = 1, group = 1, version = 1, expiresAt = 0, isStale = false, link = this.link } = given
    const how = isStale ? { consistency: 'stale', maxAge: null } : { consistency: 'lease' }
    const request = { group, how, sentAt: this.time.nowMs, sentAtWall: this.#clock.wallMs() } as Request
    const spec = this.cache.readOptions(name, !isStale, this.time.nowMs)
    const result = { type: 'entry', version, expiresAt, value: { type: 'integer', integer: 1 } } as const
    const answer = { type: 'applied', position: { epoch: 1, version, t: 1_000 }, result } as const
    const grant = holder === null ? {} : { grant: { holder, keys: [true] } }
    const reply = { type: 'answers', requestId: 1, leaderTime: 1_000, answers: [answer], ...grant } as const
    return () => void link.answered(spec, answer, reply, request, link.granted(reply, request))
  }

  grant(name: string, given: Given = {}): void {
    this.request(name, given)()
  }

  /** Returns the version that a lease read gets from memory; null if it has to ask a node. */
  read(key: string | Uint8Array): number | null {
    const result = this.#memory.lease(key)?.answer.result
    return result?.type === 'entry' ? result.version : null
  }
}

const invalidation = (number: number, key: string | Uint8Array | null, holder = 1): NearNotice => ({
  type: 'invalidation',
  number,
  holder,
  key: typeof key === 'string' ? Buffer.from(key) : key,
})
const renewed = (renewal: number, holder = 1): NearNotice => ({
  type: 'renewed',
  renewal,
  holder,
  leaderTime: 1_000,
})

test('a near-cache grant is timed from the moment at which the read was sent', async () => {
  const near = new Near()
  const deliver = near.request('k')
  await near.time.run(TRUST_MS - 1)
  deliver()
  expect(near.read('k')).toBe(1)
  await near.time.run(1)
  expect(near.read('k')).toBeNull()
})

test('a renewal is timed from its request, and extends only the grants of the holder that it names', async () => {
  const near = new Near()
  near.grant('a')
  near.grant('b', { holder: 2, group: 2 })
  await near.time.run(TRUST_MS / 2 + TRUST_MS - 10)
  expect(near.sent[0]).toMatchObject({ type: 'renew', renewal: 1 })
  expect(near.read('a')).toBeNull()
  near.link.notice(renewed(1))
  expect([near.read('a'), near.read('b')]).toEqual([1, null])
  await near.time.run(10)
  expect(near.read('a')).toBeNull()
})

test('near-cache grants expire while the machine sleeps, and setting the wall clock back does not extend them', async () => {
  const near = new Near()
  near.grant('k')
  await near.time.run(TRUST_MS / 2 + 1)
  near.wallAheadMs = 60_000
  // This renewal was asked for before the sleep.
  near.link.notice(renewed(1))
  expect(near.read('k')).toBeNull()
  near.grant('k')
  near.wallAheadMs = -60_000
  expect(near.read('k')).toBe(1)
  await near.time.run(TRUST_MS)
  expect(near.read('k')).toBeNull()
})

test('an invalidation drops one key or all keys, and is acknowledged once', () => {
  const near = new Near()
  const keys = ['é', Uint8Array.of(0xe9), 'kept']
  const names = keys.map(nearName)
  for (const name of names) near.grant(name)
  near.link.notice(invalidation(1, 'é'))
  expect(keys.map((key) => near.read(key))).toEqual([null, 1, 1])
  near.link.notice(invalidation(2, Uint8Array.of(0xe9)))
  expect(keys.map((key) => near.read(key))).toEqual([null, null, 1])
  near.link.notice(invalidation(3, null))
  expect(near.read('kept')).toBeNull()
  near.link.ackInvalidations()
  near.link.ackInvalidations()
  expect(near.sent).toEqual([{ type: 'invalidationAck', upTo: 3 }])
  expect(() => near.link.notice(invalidation(5, 'kept'))).toThrow(
    'invalidation 5 arrived out of sequence, after 3',
  )
})

test('a grant from a new leader does not extend the grants of the previous leader', async () => {
  const near = new Near()
  near.grant('a')
  await near.time.run(1)
  near.grant('b', { holder: 2 })
  expect([near.read('a'), near.read('b')]).toEqual([null, 1])
})

test('closing a connection drops its near-cache copies, and a later connection does not revive them', async () => {
  const near = new Near()
  near.grant('a')
  expect(near.link.close()).toEqual([1])
  expect(near.read('a')).toBeNull()
  await near.time.run(1)
  near.grant('b', { link: near.connect() })
  expect([near.read('a'), near.read('b')]).toEqual([null, 1])
})

test('an answer without a grant is not cached, and a stale answer does not replace a granted copy', async () => {
  const near = new Near()
  near.grant('k', { version: 5 })
  await near.time.run(1)
  near.grant('k', { version: 4, holder: null, isStale: true })
  expect(near.read('k')).toBe(5)
  near.grant('k', { version: 6, holder: null })
  expect(near.read('k')).toBeNull()
})

test('the near cache stops serving an entry at its deadline', async () => {
  const near = new Near()
  near.grant('k', { expiresAt: 1_050 })
  await near.time.run(49)
  expect(near.read('k')).toBe(1)
  await near.time.run(1)
  expect(near.read('k')).toBeNull()
})

test('the near cache stops renewing its grants when the application stops reading', async () => {
  const near = new Near()
  near.grant('k')
  await near.time.run(11_000)
  const { length } = near.sent
  await near.time.run(1_000)
  expect([near.sent.length, near.time.armed()]).toEqual([length, 0])
})

test('every lease read goes to the node if the node does not support near caches', async () => {
  const { cluster, cache, events } = await createScripted({ nearCacheBytes: 100_000, consistency: 'lease' })
  const { time } = cluster
  await time.until(cache.set('k', 'x'.repeat(1_000)))
  for (let read = 0; read < 3; read += 1) expect(await time.until(cache.get('k'))).toHaveLength(1_000)
  expect(events.map(({ attempts }) => attempts)).toEqual([1, 1, 1, 1])
  await time.until(cache.close())
})

test('near-cache hits of an ended lease are reported once', () => {
  const near = new Near()
  near.grant('k')
  near.read('k')
  near.read('k')
  expect(near.link.takeUnreportedReads()).toBe(0)
  near.link.close()
  const link = near.connect()
  expect([link.takeUnreportedReads(), link.takeUnreportedReads()]).toEqual([2, 0])
})

test('near-cache reads of tag state are reported like other hits, and taken back at the same moment', async () => {
  const near = new Near()
  const state = `${tagStatePrefix('é')}tag/news`
  for (const name of ['k', state]) near.grant(name)
  for (const name of ['k', state, state]) near.read(name)
  await near.time.run(TRUST_MS / 2)
  expect(near.sent.splice(0)).toMatchObject([{ reads: 3 }, { type: 'readCorrection', falseHits: 2 }])
  for (const name of ['k', state]) near.read(name)
  near.link.close()
  const link = near.connect()
  expect([link.takeUnreportedReads(), link.takeUnreportedReads()]).toEqual([2, 0])
  expect(near.sent).toMatchObject([{ type: 'readCorrection', falseHits: 1 }])
})
