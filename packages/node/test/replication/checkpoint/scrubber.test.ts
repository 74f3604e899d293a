import { META_GROUP } from '@quorate/protocol'
import { rowKind } from '@quorate/state-machine'
import { DamagedRowError, type StateSnapshot, StoreFailedError } from '@quorate/storage'
import { describe, expect, it } from 'vitest'
import { DIRECTORY, KEYS, ScrubWorld, seal } from '../../support/scrub-world.ts'

const DAY_MS = 86_400_000
/** The kinds of rows that a shard has on disk. */
const kinds = Object.values(rowKind)

/** Returns the last row: a walk has read many pages before it. */
function lastRow(world: ScrubWorld, group: number, kind: number) {
  const row = world.rowsOf(group, kind).at(-1)
  if (row === undefined) throw new Error(`no row of kind ${kind}`)
  return row
}

describe('the scrubber', () => {
  it('G2: the scrubber quarantines no healthy replica over several passes while checkpoints run', async () => {
    const world = await ScrubWorld.open([META_GROUP, 1, 2])
    const scrubber = world.scrubber({ scrubMs: 300 })
    scrubber.start()
    let checkpoints = 0
    let whileWalking = 0
    const openViews = countViews(world)
    const again = (): void => {
      world.write(world.replica(1), 40, checkpoints)
      world.write(world.replica(2), 1 + (checkpoints % 30), checkpoints)
      void world.checkpoint().then(() => {
        checkpoints += 1
        if (openViews() > 0) whileWalking += 1
        world.time.timers.after(3, again)
      })
    }
    again()
    await world.until(() => world.events.length === 3, 500_000)
    await world.time.until(scrubber.stop())
    expect(world.replicas.flatMap(({ reasons }) => reasons)).toEqual([])
    expect(world.halts).toEqual([])
    expect(world.events.every(({ replicas, rows }) => replicas === 3 && Number(rows) > 4 * KEYS)).toBe(true)
    expect(whileWalking).toBeGreaterThan(15)
  })

  it.each(kinds)(
    'G2: a changed row of kind %i with a valid checksum quarantines only its own replica',
    async (kind) => {
      const world = await ScrubWorld.open([1, 2])
      const { key, sealed } = lastRow(world, 2, kind)
      const value = sealed.slice(0, -4)
      const at = Math.min(9, value.length - 1)
      value[at] = (value[at] ?? 0) ^ 1
      world.rewrite(key, seal(key, value))
      await world.pass()
      expect(world.replica(2).reasons).toEqual([expect.stringMatching(/^scrubber: /)])
      expect(world.replica(1).condition).toBe('live')
      expect(world.events).toMatchObject([{ code: 'scrubbed', replicas: 1 }])
    },
  )

  it.each(kinds)('G2: a missing first or last row of kind %i quarantines its replica', async (kind) => {
    for (const at of [0, -1]) {
      const world = await ScrubWorld.open([1])
      const row = world.rowsOf(1, kind).at(at)
      if (row === undefined) throw new Error('no row')
      world.rewrite(row.key, null)
      await world.pass()
      expect(world.replica(1).reasons).toHaveLength(1)
    }
  })

  it('G2: a row that reverted to an older checkpoint quarantines its replica, although its checksum is valid', async () => {
    const world = await ScrubWorld.open([1])
    const old = lastRow(world, 1, rowKind.entry)
    world.write(world.replica(1), KEYS, 2)
    await world.time.until(world.checkpoint())
    await world.pass()
    expect(world.replica(1).condition).toBe('live')
    world.rewrite(old.key, old.sealed)
    await world.pass()
    expect(world.replica(1).reasons).toEqual([expect.stringMatching(/^scrubber: slot \d+: found 1 entries/)])
  })

  it('G2: a row that fails its checksum quarantines its replica', async () => {
    const world = await ScrubWorld.open([1, 2])
    const { key } = lastRow(world, 1, rowKind.entry)
    expect(world.states.flipBit(DIRECTORY, (each) => Buffer.compare(each, key) === 0)).toBe(true)
    await world.pass()
    expect(world.replica(1).reasons).toEqual([expect.stringMatching(/fails its checksum/)])
    expect(world.replica(2).condition).toBe('live')
  })

  it('G2: the scrubber quarantines a meta replica whose map is damaged or missing', async () => {
    const world = await ScrubWorld.open([META_GROUP])
    await world.pass()
    expect(world.replica(META_GROUP).condition).toBe('live')
    const { key, sealed } = lastRow(world, META_GROUP, 16)
    world.rewrite(key, seal(key, sealed.slice(0, 20)))
    await world.pass()
    expect(world.replica(META_GROUP).reasons).toHaveLength(1)
    const lost = await ScrubWorld.open([META_GROUP])
    lost.rewrite(lastRow(lost, META_GROUP, 16).key, null)
    await lost.pass()
    expect(lost.replica(META_GROUP).reasons).toEqual(['scrubber: no map in the meta group'])
  })

  it('G2: a corrupt store file quarantines every replica of the node, including a stopped replica', async () => {
    const world = await ScrubWorld.open([META_GROUP, 1, 2])
    world.replica(2).condition = 'stopped'
    const { store } = world
    await world.pass({
      store: {
        openSnapshot: (group, generation) => store.openSnapshot(group, generation),
        verifyFiles: async () => 'table 000005: bad block at 0',
      },
    })
    expect(world.replicas.map(({ condition }) => condition)).toEqual(['condemned', 'condemned', 'condemned'])
    expect(world.replica(1).reasons[0]).toContain('table 000005')
  })

  it.each([
    ['installs a snapshot', (world: ScrubWorld): void => void (world.replica(1).generation += 1)],
    ['stops applying', (world: ScrubWorld): void => void (world.replica(1).condition = 'stopped')],
    ['is removed', (world: ScrubWorld): void => void world.replicas.shift()],
  ] as const)('the scrubber gives no verdict if the replica %s during the walk', async (_, change) => {
    const cases = [
      { kind: rowKind.entry, at: -1, resealed: true, page: 2 },
      { kind: rowKind.entry, at: -1, resealed: false, page: 2 },
      // The damaged row is in the page that is being read.
      { kind: rowKind.ownership, at: 0, resealed: false, page: 1 },
    ]
    for (const { kind, at, resealed, page } of cases) {
      const world = await ScrubWorld.open([1, 2])
      const [one] = world.replicas
      const row = world.rowsOf(1, kind).at(at)
      if (row === undefined) throw new Error('no row')
      world.rewrite(row.key, resealed ? null : row.sealed.map((byte) => byte ^ 1))
      const pages = countPages(world)
      const scrubber = world.scrubber()
      scrubber.start()
      await world.until(() => pages() === page, 100_000)
      change(world)
      await world.until(() => world.events.length === 1, 100_000)
      await world.time.until(scrubber.stop())
      expect(one?.reasons).toEqual([])
      expect(world.events).toMatchObject([{ replicas: 1 }])
    }
  })

  it('the scrubber skips replicas that are stopped, quarantined or without a checkpoint', async () => {
    const world = await ScrubWorld.open([1, 2])
    world.replica(1).condition = 'stopped'
    world.replica(2).condition = 'condemned'
    const pages = countPages(world)
    await world.pass({ checkpointer: { durableHead: () => null, exclusively: world.exclusively } })
    await world.pass()
    expect(pages()).toBe(0)
  })
})

describe('the pace of the scrubber', () => {
  it('the scrubber closes its view while the disk is full, and finishes its pass later', async () => {
    const world = await ScrubWorld.open([1, 2])
    const openViews = countViews(world)
    let isFull = false
    const scrubber = world.scrubber({ isFull: () => isFull })
    scrubber.start()
    await world.until(() => openViews() === 1, 10_000)
    isFull = true
    await world.until(() => openViews() === 0, 10_000)
    await world.time.run(100_000)
    expect([openViews(), world.events]).toEqual([0, []])
    isFull = false
    await world.until(() => world.events.length === 1, 1_000_000)
    await world.time.until(scrubber.stop())
    expect(world.events).toMatchObject([{ code: 'scrubbed', replicas: 2 }])
  })

  it('the scrubber begins one pass in each scrubMs', async () => {
    const world = await ScrubWorld.open([1])
    const scrubber = world.scrubber({ scrubMs: DAY_MS })
    scrubber.start()
    await world.until(() => world.events.length === 4, 4 * DAY_MS)
    await world.time.until(scrubber.stop())
    const [first = 0, ...later] = world.events.map(({ atMs }) => atMs)
    // A walk of few pages does not last for a day, as its view would keep LevelDB from compacting.
    expect(first).toBeLessThan(60_000)
    for (const [at, end] of later.entries())
      expect(Math.abs(end - first - (at + 1) * DAY_MS)).toBeLessThan(1_000)
  })

  it.each([
    { storedBytes: 0, expectedMs: 1_000 },
    { storedBytes: 29 * 65_536, expectedMs: 30_000 },
    { storedBytes: 1e15, expectedMs: 100_000 },
  ])(
    'with $storedBytes stored bytes, the scrubber spreads the replicas over $expectedMs ms and reads each without long pauses',
    async ({ storedBytes, expectedMs }) => {
      const world = await ScrubWorld.open([1, 2, 3])
      const startedAt = world.time.nowMs
      const readAt: number[] = []
      countPages(world, () => readAt.push(world.time.nowMs - startedAt))
      await world.pass({ storedBytes })
      const pagesPerReplica = readAt.length / 3
      expect(pagesPerReplica).toBeGreaterThan(3)
      for (const [at, moment] of readAt.entries()) {
        const [replica, page] = [Math.floor(at / pagesPerReplica), at % pagesPerReplica]
        const sinceDueMs = moment - ((replica + 1) * expectedMs) / 4
        expect(sinceDueMs).toBeGreaterThanOrEqual(2 * page)
        // The memory engine takes up to a millisecond for each read.
        expect(sinceDueMs).toBeLessThan(7 * (page + 1))
      }
    },
  )

  it('the scrubber starts its pass at a randomly chosen replica', async () => {
    const world = await ScrubWorld.open([1, 2, 3])
    const groups: number[] = []
    countViews(world, (group) => groups.push(group))
    await world.pass({ draw: 0.5 })
    expect(groups).toEqual([2, 3, 1])
  })
})

describe('stopping the scrubber', () => {
  it('stopping the scrubber in the middle of a page closes its view, gives no verdict and leaves no timer', async () => {
    const world = await ScrubWorld.open([1])
    world.rewrite(lastRow(world, 1, rowKind.entry).key, null)
    const openViews = countViews(world)
    const pages = countPages(world)
    const scrubber = world.scrubber()
    scrubber.start()
    await world.until(() => pages() === 3, 100_000)
    await world.time.until(scrubber.stop())
    expect(openViews()).toBe(0)
    expect(world.time.armed()).toBe(0)
    await world.time.until(world.store.close())
    expect([world.halts, world.events, world.replica(1).reasons]).toEqual([[], [], []])
    scrubber.start()
    expect(world.time.armed()).toBe(0)
  })

  it('the scrubber stops immediately between two pages and between two passes', async () => {
    const world = await ScrubWorld.open([1])
    for (const events of [0, 1]) {
      const scrubber = world.scrubber()
      const pages = countPages(world)
      scrubber.start()
      await world.until(() => world.events.length === events && pages() >= events, 100_000)
      const before = world.time.nowMs
      await world.time.until(scrubber.stop())
      expect(world.time.nowMs).toBe(before)
      expect(world.time.armed()).toBe(0)
    }
  })

  it('stopping the scrubber does not wait for exclusive work or file checks, which may never end', async () => {
    const world = await ScrubWorld.open([1])
    const openViews = countViews(world)
    let release = (): void => {}
    void world.exclusively(
      () =>
        new Promise<void>((resolve) => {
          release = resolve
        }),
    )
    const waiting = world.scrubber()
    waiting.start()
    await waiting.stop()
    release()
    await world.time.until(world.exclusively(async () => {}))
    expect(openViews()).toBe(0)

    let verifying = false
    const { store } = world
    const verifier = world.scrubber({
      store: {
        openSnapshot: (group, generation) => store.openSnapshot(group, generation),
        verifyFiles: () => {
          verifying = true
          return new Promise(() => {})
        },
      },
    })
    verifier.start()
    await world.until(() => verifying, 100_000)
    await verifier.stop()
    expect([world.events, world.halts]).toEqual([[], []])
  })
})

describe('a store that cannot be read', () => {
  it('a store that fails during a scrub halts the node and quarantines no replica', async () => {
    const world = await ScrubWorld.open([1])
    await world.pass({ store: failing(world, new StoreFailedError('EIO')) })
    expect(world.halts).toEqual([new StoreFailedError('EIO')])
    expect(world.replica(1).condition).toBe('live')
  })

  it('G2: the scrubber quarantines a replica if LevelDB itself reports a corrupt row', async () => {
    const world = await ScrubWorld.open([1])
    await world.pass({ store: failing(world, new DamagedRowError(1, 'LevelDB: corruption')) })
    expect(world.halts).toEqual([])
    expect(world.replica(1).reasons).toEqual(['scrubber: LevelDB: corruption'])
  })
})

function failing({ store }: ScrubWorld, error: Error) {
  return {
    openSnapshot: (): StateSnapshot => ({
      next: () => Promise.reject(error),
      seek: () => {},
      close: async () => {},
    }),
    verifyFiles: () => store.verifyFiles(),
  }
}

/** Counts the views that are open. */
function countViews(world: ScrubWorld, opened: (group: number) => void = () => {}): () => number {
  let open = 0
  const openSnapshot = world.store.openSnapshot.bind(world.store)
  world.store.openSnapshot = (group, generation) => {
    const view = openSnapshot(group, generation)
    open += 1
    opened(group)
    return {
      next: (maxBytes) => view.next(maxBytes),
      seek: (place) => view.seek(place),
      close: async () => {
        await view.close()
        open -= 1
      },
    }
  }
  return () => open
}

/** Counts the pages that have been asked for. */
function countPages(world: ScrubWorld, requested: () => void = () => {}): () => number {
  let pages = 0
  const openSnapshot = world.store.openSnapshot.bind(world.store)
  world.store.openSnapshot = (group, generation) => {
    const view = openSnapshot(group, generation)
    return {
      next: (maxBytes) => {
        pages += 1
        requested()
        return view.next(maxBytes)
      },
      seek: (place) => view.seek(place),
      close: () => view.close(),
    }
  }
  return () => pages
}
