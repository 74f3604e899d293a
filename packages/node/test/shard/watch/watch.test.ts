// A leader's window and streams, with a real state machine and without Raft (docs/internals/watch.md).
import {
  type TransactionChange,
  decodeServerFrame,
  encodeSection,
  limits,
  PLACEHOLDER_BYTES,
  PLACEHOLDER_MARK,
  type Section,
  type WatchNotice,
  type WatchOrigin,
} from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { createShardState } from '@quorate/state-machine'
import { expect, test, vi } from 'vitest'
import type { Caller } from '../../../src/access/caller.ts'
import { ReplyOutbox } from '../../../src/server/native/outbox.ts'
import { WatchRequests, type WatchRequestsDeps } from '../../../src/server/native/watch-requests.ts'
import type { ReadRequest, Requester } from '../../../src/base/requests.ts'
import { Turn } from '../../../src/base/turn.ts'
import { ShardWatch, type ShardWatchDeps } from '../../../src/shard/watch/shard-watch.ts'
import { WINDOW_MS, WINDOWS_BYTES, Watches } from '../../../src/shard/watch/watches.ts'
import { OverloadCounts } from '../../../src/base/overloads.ts'

const group = 1
const never = Number.MAX_SAFE_INTEGER
const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)
const reader = (prefix: string): Caller => ({
  name: 'app',
  rights: new Set(['read']),
  signingKey: null,
  prefixes: [bytesOf(prefix)],
})

/** A leader that commits at once, and one client's connection to it. */
class Leader {
  readonly time = new VirtualTime()
  readonly state = createShardState(group, {})
  readonly overloads = new OverloadCounts()
  readonly watches: Watches
  readonly requests: WatchRequests
  readonly watch: ShardWatch
  readonly barriers: { current: object | null } = {
    current: { term: 1, passAll: (leave: () => void) => leave() },
  }
  readonly wire = {
    remote: 'a client',
    bufferedBytes: 0,
    send: (frame: Uint8Array) => void this.#notices.push(decodeServerFrame(frame) as WatchNotice),
    close: () => expect.fail('the connection stays'),
  }
  /** The position up to which the client has been told. */
  origin: WatchOrigin = { type: 'now' }
  readonly #notices: WatchNotice[] = []
  #sequence = 0

  constructor() {
    const { timers } = this.time
    const now = (): number => this.time.nowMs
    const turn = new Turn(timers, (error) => expect.fail(error.stack))
    const enqueue = ({ bytes, requester }: { bytes: Uint8Array; requester: Requester }): void =>
      timers.endOfTurn(() => (this.#apply(bytes), requester.answers([])))
    const replica = {
      group,
      state: this.state,
      isLeader: true,
      leaderTime: now,
      proposals: { enqueue },
      proposeQueued: () => {},
    }
    this.watches = new Watches({
      now,
      timers,
      turn,
      effort: undefined,
    })
    this.watch = new ShardWatch({
      host: { turn, now },
      replica,
      barriers: this.barriers,
      watches: this.watches,
    } as unknown as ShardWatchDeps)
    const shard = { isLeader: true, watch: this.watch, read: ({ answers }: ReadRequest) => answers([]) }
    const service = { shard: () => shard, leaderHint: () => null }
    const outbox = new ReplyOutbox(this.wire, { map: { epoch: 1 }, close: this.wire.close }, { now })
    const deps = {
      service,
      audit: { logRefusal: () => {} },
      watches: this.watches,
      overloads: this.overloads,
    }
    this.requests = new WatchRequests(this.wire, outbox, deps as unknown as WatchRequestsDeps)
    this.append({ kind: 'found', group, epoch: 1, slots: new Uint8Array(limits.slots / 8).fill(255) })
    this.append({ kind: 'openSession', group, notAfter: never })
  }

  /** Returns a leader whose shard is watched, with an open stream of `a:`. */
  static async watched(credit?: number): Promise<Leader> {
    const leader = new Leader()
    expect(await leader.sendRequest()).toEqual(['OVERLOADED'])
    expect(await leader.sendRequest(credit)).toEqual(['begun'])
    return leader
  }

  append(section: Section): void {
    this.#apply(encodeSection(section))
  }

  #apply(payload: Uint8Array): void {
    const entry = {
      index: this.state.appliedIndex + 1,
      term: 1,
      type: 'commands',
      stamp: Math.floor(this.time.nowMs),
      payload,
    } as const
    this.state.prefetch(entry)
    this.state.apply(entry, [], false, this.watch.wantsChanges)
    this.watch.applied()
  }

  set(key: string, bytes: Uint8Array = new Uint8Array(1), ttl = 0): void {
    const change: TransactionChange = {
      op: 'set',
      key: bytesOf(key),
      value: { type: 'bytes', bytes },
      ttl,
      condition: { type: 'always' },
    }
    const commands = [{ ...change, sequence: ++this.#sequence, notAfter: never }]
    this.append({
      kind: 'commands',
      group,
      session: { group, version: 1 },
      ackedUpTo: this.#sequence - 1,
      commands,
    })
  }

  sendRequest(credit = 1_000_000, stream = 1): Promise<string[]> {
    const filter = { key: bytesOf('a:'), isPrefix: true, renewals: false }
    this.requests.receive({ type: 'watch', stream, group, filter, origin: this.origin, credit }, reader('a'))
    return this.heard()
  }

  /** Returns what the client hears in so many ms, without progress. */
  async heard(ms = 1): Promise<string[]> {
    await this.time.run(ms)
    return this.#notices.splice(0).flatMap((notice) => {
      if (notice.type === 'progress') return []
      if (notice.type !== 'changes') return notice.type === 'ended' ? notice.why : notice.type
      this.origin = { type: 'after', version: notice.upTo.version, index: notice.upTo.index }
      return notice.records.map((record) =>
        'key' in record
          ? `${record.type === 'set' ? 'set' : record.why} ${Buffer.from(record.key).toString()}`
          : record.type,
      )
    })
  }
}

test('a watch stream ends when its credit is used up or its client stops reading, and can resume from the history window', async () => {
  const leader = await Leader.watched(100)
  leader.set('a:1', new Uint8Array(100))
  expect(await leader.heard()).toEqual(['set a:1'])
  leader.set('a:2')
  expect(await leader.heard()).toEqual(['more'])
  expect(await leader.sendRequest()).toEqual(['begun', 'set a:2'])
  leader.wire.bufferedBytes = 9 * 2 ** 20
  leader.set('a:3')
  expect(await leader.heard()).toEqual(['OVERLOADED'])
  leader.wire.bufferedBytes = 0
  expect(await leader.sendRequest()).toEqual(['begun', 'set a:3'])
  expect(leader.watches.counts).toMatchObject({ streams: 1, changes: 3, gaps: 0 })
})

test('the history window stays within its byte limit, and a watch stream that is further behind gets a gap', async () => {
  const leader = await Leader.watched()
  leader.requests.close()
  const value = new Uint8Array(limits.valueBytes)
  for (let bytes = 0; bytes <= WINDOWS_BYTES; bytes += value.length) leader.set('b', value)
  expect(leader.watches.counts.windowBytes).toBeLessThanOrEqual(WINDOWS_BYTES)
  expect(await leader.sendRequest()).toEqual(['gap'])
  expect(leader.watches.counts).toMatchObject({ streams: 0, gaps: 1 })
})

test('the history window is kept for five minutes after its last watcher, and is then dropped', async () => {
  const leader = await Leader.watched()
  leader.requests.close()
  leader.set('a:1')
  await leader.heard(WINDOW_MS - 2_000)
  expect(await leader.sendRequest()).toEqual(['begun', 'set a:1'])
  leader.requests.close()
  await leader.heard(WINDOW_MS + 3_000)
  expect([leader.state.isWatched, leader.watch.wantsChanges, leader.watches.counts.windowBytes]).toEqual([
    false,
    false,
    0,
  ])
  leader.set('a:2')
  expect([await leader.sendRequest(), await leader.sendRequest()]).toEqual([['OVERLOADED'], ['gap']])
})

test('a watch stream gets a gap after a recovery, or if its position is ahead of the leader', async () => {
  const leader = await Leader.watched()
  const slots = [0]
  leader.append({ kind: 'move', group, step: 'fence', move: 9, slots, digests: [], lastVersion: 0, clock: 0 })
  expect([await leader.heard(), await leader.sendRequest()]).toEqual([['gap'], ['gap']])
  leader.origin = { type: 'after', version: leader.state.lastVersion + 1, index: 1 }
  expect(await leader.sendRequest()).toEqual(['gap'])
})

test('a value that a placeholder replaces is reported as gone, and the placeholder itself is not reported', async () => {
  const leader = await Leader.watched()
  const placeholder = new Uint8Array(PLACEHOLDER_BYTES)
  placeholder.set(PLACEHOLDER_MARK)
  leader.set('a:old', undefined, 5)
  leader.set('a:live')
  await leader.heard(10)
  for (const key of ['a:old', 'a:live', 'a:new', 'a:live']) leader.set(key, placeholder)
  expect(await leader.heard()).toEqual(['expired a:old', 'deleted a:live'])
})

test('a leader that steps down sends an idle watch stream its current position', async () => {
  const leader = await Leader.watched()
  leader.set('b')
  await leader.heard()
  leader.barriers.current = null
  leader.watch.roleChanged()
  expect(await leader.heard()).toEqual(['NOT_LEADER'])
  expect(leader.origin).toMatchObject({ version: leader.state.lastVersion })
})

test('a watch stream needs the right to read its prefix for as long as it is open', async () => {
  const leader = await Leader.watched()
  leader.requests.checkAccess(reader('a:'))
  expect(await leader.heard()).toEqual([])
  leader.requests.checkAccess(reader('a:1'))
  leader.set('a:2')
  expect(await leader.heard()).toEqual(['NOT_ALLOWED'])
  const filter = { key: bytesOf(''), isPrefix: true, renewals: false }
  leader.requests.receive(
    { type: 'watch', stream: 2, group, filter, origin: leader.origin, credit: 1 },
    reader('a'),
  )
  expect(await leader.heard()).toEqual(['NOT_ALLOWED'])
})

test('a node refuses a watch stream beyond its limit of streams', async () => {
  const leader = await Leader.watched()
  leader.watches.counts.streams = limits.watchStreams
  expect(await leader.sendRequest(1, 2)).toEqual(['full'])
  expect(leader.overloads.byReason.watch_limit).toBe(1)
})

test("a watched change waits for the node's pause, and is then sent in a timed wave", async () => {
  const leader = await Leader.watched()
  const { throttle, counts } = leader.watches
  const soon = vi.spyOn(throttle, 'soon').mockImplementation(() => {})
  const wave = vi.spyOn(throttle, 'wave').mockImplementation(() => {})
  leader.set('a:1')
  expect(soon).toHaveBeenCalledOnce()
  soon.mock.calls[0]?.[0]()
  expect(wave).toHaveBeenCalledOnce()
  expect(counts.changes).toBe(0)
  wave.mock.calls[0]?.[0]()
  expect(counts.changes).toBe(1)
})

test("an older client's stream omits long keys, live and in a replay, beside a stream that gets them", async () => {
  const leader = await Leader.watched()
  const start = leader.origin
  const long = 'a:'.padEnd(1_025, 'k')
  leader.set('a:0')
  await leader.heard()
  const before = leader.origin
  expect(before).not.toEqual(start)
  leader.requests.readsLongKeys = true
  await leader.sendRequest(undefined, 2)
  leader.set(long)
  leader.set('a:1')
  expect(await leader.heard()).toEqual([`set ${long}`, 'set a:1', 'set a:1'])
  leader.requests.readsLongKeys = false
  leader.origin = before
  expect(await leader.sendRequest(undefined, 3)).toEqual(['begun', 'set a:1'])
})
