// How a watch merges the streams of shards, in the orders that real nodes produce only rarely (rule 29).
import {
  limits,
  type ShardMap,
  slotOf,
  type StreamEnd,
  type WatchedMove,
  type WatchRecord,
} from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, test } from 'vitest'
import type { Watch, WatchOptions, WatchTarget } from '../../src/index.ts'
import type { StreamListener, StreamSpec } from '../../src/link/watch-link.ts'
import { Events } from '../../src/observe/events.ts'
import { Topology } from '../../src/route/topology.ts'
import type { ScanPageRequest } from '../../src/scan/page-call.ts'
import { WatchRegistry, type WatchRegistryDeps } from '../../src/watch/watch-registry.ts'

const key = new TextEncoder().encode('k')
const slot = slotOf(key)
const MOVE = 20

const set = (version: number, bytes = 0, changed = key): WatchRecord => ({
  type: 'set',
  version,
  index: version,
  key: changed,
  value: { type: 'bytes', bytes: new Uint8Array(bytes) },
  expiresAt: 0,
})

/** `version` is the counter of both shards, as if the target's had been lower. */
function moved(type: WatchedMove['type'], other: number, version: number, move = MOVE): WatchRecord {
  const index = 100 + 2 * move + (type === 'arrived' ? 1 : 0)
  return { type, other, version, index, move, sourceVersion: type === 'arrived' ? version : 0, slots: [slot] }
}

/** A watch whose three leaders are played by the test. At first shard 1 has all slots. */
class Scene {
  readonly time = new VirtualTime()
  readonly watch: Watch
  readonly open = new Map<number, { spec: StreamSpec; listener: StreamListener }>()
  isReady = false
  /** A scan finds the key at this version, in one page of shard 1. */
  pageVersion = 0
  readonly #clusterId: string
  readonly #topology = new Topology([])
  readonly #events = new Events()
  readonly #reported: (number | string)[] = []

  constructor(target: WatchTarget, options: WatchOptions = {}, clusterId = 'c') {
    this.#clusterId = clusterId
    const open = (spec: StreamSpec, listener: StreamListener): (() => void) => {
      this.open.set(spec.group, { spec, listener })
      return () => void this.open.delete(spec.group)
    }
    const links = {
      to: () => ({ watches: { open } }),
      refresh: { request: () => {} },
      failedRounds: 0,
      replaced: null,
    }
    const runtime = {
      timers: this.time.timers,
      clock: { monotonicMs: () => this.time.nowMs },
      random: { next: () => 0 },
    }
    this.map(1, [1, 2, 3])
    const watches = new WatchRegistry({
      runtime,
      links,
      topology: this.#topology,
      events: this.#events,
      operations: { page: async (spec: ScanPageRequest) => this.#page(spec) },
    } as unknown as WatchRegistryDeps)
    this.watch = watches.open(target, options, { valueOf: () => 'value', isVisible: () => true }) as Watch
    this.watch.ready.then(
      () => (this.isReady = true),
      () => undefined,
    )
  }

  #page({ sectionFor }: ScanPageRequest): object {
    const version = this.pageVersion
    return { page: { entries: [set(version)], next: null }, section: sectionFor(1), t: 0, version }
  }

  static async ready(target: WatchTarget): Promise<Scene> {
    const scene = new Scene(target)
    scene.beginAll()
    await scene.watch.ready
    return scene
  }

  /** Answers both rounds of a start. */
  beginAll(): void {
    for (const groups of [[...this.open.keys()], [...this.open.keys()]])
      for (const group of groups) this.begin(group, 0, () => group === 1)
  }

  begin(group: number, version: number, serves: (slot: number) => boolean, index = version): void {
    const { spec, listener } = this.open.get(group) ?? expect.fail(`no stream of ${group}`)
    const served = new Uint8Array(limits.slots / 8)
    for (let one = 0; one < limits.slots; one += 1)
      if (serves(one)) served[one >> 3] = (served[one >> 3] ?? 0) | (1 << (one & 7))
    listener.begun({ version, index, move: 0 }, spec.filter.isPrefix ? served : null)
  }

  map(epoch: number, groups: readonly number[]): void {
    const map = {
      clusterId: this.#clusterId,
      epoch,
      nodes: [{ dirId: 'n', clientAddress: 'n:1' }],
      groups: groups.map((group) => ({ group, replicas: [{ node: 'n' }] })),
      slots: new Uint32Array(limits.slots).fill(1),
    }
    this.#topology.adopt(map as unknown as ShardMap)
    this.#events.emit('topology', { epoch })
  }

  send(group: number, ...records: WatchRecord[]): void {
    const last = records.at(-1) ?? expect.fail('no record')
    const upTo = { version: last.version, index: last.index, move: 0 }
    this.open.get(group)?.listener.changes({ type: 'changes', stream: 0, upTo, t: 0, records })
  }

  end(group: number, why: StreamEnd): void {
    const listener = this.open.get(group)?.listener
    this.open.delete(group)
    listener?.ended(why, null)
  }

  async loop(): Promise<void> {
    for await (const event of this.watch) this.#reported.push('version' in event ? event.version : event.type)
  }

  async reported(): Promise<(number | string)[]> {
    await this.time.run(1)
    return this.#reported
  }
}

test('after two slot moves, changes from the third shard wait for the first, even if the second had no change', async () => {
  const scene = await Scene.ready({ prefix: '' })
  void scene.loop()
  scene.send(2, set(5, 0, Uint8Array.of(1)), moved('arrived', 1, 5), moved('left', 3, 5, MOVE + 1))
  scene.send(3, moved('arrived', 2, 5, MOVE + 1), set(6))
  expect(await scene.reported()).toEqual([5])
  scene.send(1, set(4), moved('left', 2, 5))
  expect(await scene.reported()).toEqual([5, 4, 6])
})

test('a watch of one key stays at the source shard if a move is rolled back, and follows a completed move', async () => {
  const scene = await Scene.ready({ key: 'k' })
  void scene.loop()
  scene.send(1, set(1), moved('left', 2, 1))
  await scene.reported()
  expect(scene.open.get(2)?.spec.origin).toEqual({ type: 'arrival', move: MOVE })
  scene.send(1, moved('arrived', 1, 1), set(2))
  expect([await scene.reported(), [...scene.open.keys()]]).toEqual([[1, 2], [1]])
  scene.send(1, moved('left', 3, 2, MOVE + 2))
  scene.send(3, moved('arrived', 1, 2, MOVE + 2), set(3))
  expect([await scene.reported(), [...scene.open.keys()]]).toEqual([[1, 2, 3], [3]])
})

test.each([
  ['after it has reported that its slots left causes no gap', true, [1, 2]],
  ['before it has reported that its slots left causes a gap', false, ['gap']],
])('a shard that retires %s', async (_, hasDelivered, reported) => {
  const scene = await Scene.ready({ prefix: '' })
  void scene.loop()
  if (hasDelivered) scene.send(2, set(1), moved('left', 3, 1))
  scene.send(3, moved('arrived', 2, 1), set(2))
  await scene.reported()
  scene.map(MOVE + 5, [1, 3])
  if (!hasDelivered) scene.beginAll()
  expect([await scene.reported(), scene.open.has(2)]).toEqual([reported, false])
})

test('a starting watch drops changes of a slot that another shard already owns, and waits for a slot in transit', async () => {
  const twice = new Scene({ prefix: '' })
  void twice.loop()
  const rounds = (scene: Scene, atFirst: boolean, atSecond: boolean): void => {
    for (let round = 0; round < 2; round += 1) {
      scene.begin(1, 0, (one) => one !== slot || atFirst)
      scene.begin(2, 1, (one) => one === slot && atSecond)
      scene.begin(3, 0, () => false)
    }
  }
  rounds(twice, true, true)
  expect([await twice.reported(), twice.isReady]).toEqual([[], false])
  twice.send(1, set(1), moved('left', 2, 1))
  twice.send(2, set(2))
  expect([await twice.reported(), twice.isReady]).toEqual([[2], true])

  const nowhere = new Scene({ prefix: '' })
  rounds(nowhere, false, false)
  expect([await nowhere.reported(), nowhere.isReady]).toEqual([[], false])
})

test('a watch fetches no more changes while its consumer does not read, and reports a gap only after it resumes', async () => {
  const scene = await Scene.ready({ key: 'k' })
  scene.send(1, set(1, limits.valueBytes), set(2, limits.valueBytes))
  scene.end(1, 'more')
  expect(scene.open.size).toBe(0)
  void scene.loop()
  expect(await scene.reported()).toEqual([1, 2])
  expect(scene.open.get(1)?.spec.origin).toEqual({ type: 'after', version: 2, index: 2 })
  scene.end(1, 'gap')
  expect(await scene.reported()).toEqual([1, 2])
  scene.begin(1, 9, () => true)
  expect(await scene.reported()).toEqual([1, 2, 'gap'])
})

test('a watch with a cursor of another cluster reports a gap', async () => {
  const { cursor } = (await Scene.ready({ key: 'k' })).watch
  expect(new Scene({ key: 'k' }, { cursor }).open.get(1)?.spec.origin.type).toBe('after')
  const other = new Scene({ key: 'k' }, { cursor }, 'another')
  void other.loop()
  other.beginAll()
  expect(await other.reported()).toEqual(['gap'])
})

test.each([
  ['full', 'OVERLOADED'],
  ['NOT_ALLOWED', 'NOT_ALLOWED'],
] as const)('a new watch that the node refuses with the reason %s fails with %s', async (why, code) => {
  const scene = new Scene({ key: 'k' })
  for (let tries = 0; tries < 100 && scene.open.size > 0; tries += 1) {
    scene.end(1, why)
    await scene.time.run(100)
  }
  await expect(scene.watch.ready).rejects.toMatchObject({ code })
  await expect(scene.loop()).rejects.toMatchObject({ code })
})

test('a gap at one shard is reported only after all changes of another shard’s transaction', async () => {
  const scene = await Scene.ready({ prefix: '' })
  scene.send(1, set(1), set(2, 0, Uint8Array.of(1)))
  expect((await scene.watch.next()).value).toMatchObject({ version: 1 })
  scene.end(2, 'gap')
  void scene.loop()
  expect(await scene.reported()).toEqual([2])
  scene.beginAll()
  expect(await scene.reported()).toEqual([2, 'gap'])
})

test('the `current` event waits for a stream that lags behind the scanned page, and no older change follows it', async () => {
  const scene = new Scene({ prefix: '' }, { current: true })
  scene.beginAll()
  scene.pageVersion = 5
  void scene.loop()
  await scene.reported()
  for (const group of [1, 2, 3]) scene.begin(group, group === 1 ? 6 : 0, () => false)
  expect(await scene.reported()).toEqual([5])
  scene.send(1, set(4), set(5), set(6))
  expect(await scene.reported()).toEqual([5, 6, 'current'])
})
