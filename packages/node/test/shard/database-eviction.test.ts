// Eviction from the pinned databases that have a policy (docs/internals/eviction.md, "Databases with a policy").
import {
  COLLECTION_HEADER_BYTES,
  type Effect,
  encodeOwnerRecord,
  type EvictionPolicy,
  limits,
  ownerKey,
  pageKey,
  slotOf,
  valueLength,
  writeCollectionHeader,
} from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES } from '@quorate/state-machine'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { bytes, ProgramWorld, put, read } from '../support/program-world.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const DB = '\0db16\0{16}'
const SLOT = slotOf(bytes(DB))
const QUOTA = 100_000
const NEVER_SOON = 2 ** 50

const string = (name: string, isVolatile: boolean, length = 900): Effect[] => [
  put(DB + name, 'x'.repeat(length), { pinned: true, expiresAt: isVolatile ? NEVER_SOON : 0 }),
]

/** Returns the effects that create a list whose pages count as 1,000 bytes each. */
function list(name: string, number: number, pages: number, isVolatile: boolean): Effect[] {
  const [key, id] = [bytes(DB + name), new Uint8Array(8).fill(number)]
  const head = new Uint8Array(COLLECTION_HEADER_BYTES)
  writeCollectionHeader(head, { type: 'list', id, length: pages, pageBytes: 1_000 * pages })
  return [
    put(key, head, { pinned: true, expiresAt: isVolatile ? NEVER_SOON : 0 }),
    put(ownerKey(SLOT, id), encodeOwnerRecord({ key, isDead: false, keepUntil: 0 }), { pinned: true }),
    ...Array.from({ length: pages }, (_, at) =>
      put(pageKey(SLOT, id, at), 'p'.repeat(912), { pinned: true }),
    ),
  ]
}

async function start(policy: EvictionPolicy, quota = QUOTA) {
  /** The names of the evicted keys, by the version of the removal. */
  const evicted = new Map<number, string>()
  const world = await ProgramWorld.start({
    maxBytes: 2 * quota,
    removed: (_, removals) => {
      for (const { version, key } of removals)
        evicted.set(version, Buffer.from(key).toString().replace(DB, ''))
    },
  })
  const setPolicy = async (wanted: EvictionPolicy): Promise<void> => {
    const redis = { policies: { 16: wanted }, lockPrefixes: ['lock:'] }
    await world.wait(world.leader.node.operate({ do: 'change', change: { redis } }))
    await world.cluster.run(200)
  }
  await setPolicy(policy)
  /** Writes as a client does, which tries again while it is refused as overloaded. */
  const write = async (effects: Effect[]): Promise<string> => {
    for (let tries = 0; tries < 200; tries += 1) {
      const outcome = await world.wait(world.write(DB, () => ({ effects })))
      if (outcome !== 'refused OVERLOADED') return outcome
      await world.cluster.run(5)
    }
    return 'timed out'
  }
  /** Reads the keys, which counts as a use, and returns those that exist. */
  const existing = async (names: readonly string[]): Promise<string[]> => {
    const reply = await world.wait(
      world.readOnly(DB, (host) => ({ reply: names.filter((name) => read(host, DB + name) !== '').join() })),
    )
    return reply === '' ? [] : reply.split(',')
  }
  return { world, evicted, write, existing, setPolicy, size: () => world.shard.databases[0]?.bytes ?? 0 }
}

const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`)

const anyWrite = fc.record({
  kind: fc.constantFrom('string', 'string', 'string', 'list', 'lock:'),
  number: fc.nat(40),
  kilobytes: fc.integer({ min: 1, max: 12 }),
  isVolatile: fc.constantFrom(true, true, false),
})

it.each(['volatile-lru', 'allkeys-lru'] as const)(
  'under %s, only reported evictions that the policy allows remove keys, and a write fails only if none is left',
  (policy) =>
    fc.assert(
      fc.property(
        fc.array(anyWrite, { minLength: 70, maxLength: 70 }),
        fc.nat(70),
        async (writes, restartAt) => {
          const { world, evicted, write, existing, size } = await start(policy)
          // Eviction begins with the first generated write, however small it is.
          await write(names('string10', 95).flatMap((name) => string(name, true)))
          /** Whether each key that was written last may be evicted, and the shard's version after that write. */
          const written = new Map<string, { mayEvict: boolean; version: number }>()
          const isEvicted = (name: string, after: number): boolean =>
            [...evicted].some(([version, key]) => key === name && version > after)
          const kept = () => [...written].filter(([name, { version }]) => !isEvicted(name, version))
          for (const [at, { kind, number, kilobytes, isVolatile }] of writes.entries()) {
            if (at === restartAt) await world.restart()
            const name = `${kind}${number}`
            const outcome = await write(
              kind === 'list'
                ? list(name, at, kilobytes, isVolatile)
                : string(name, isVolatile, 1_000 * kilobytes),
            )
            expect(size()).toBeLessThanOrEqual(QUOTA)
            if (outcome === 'OK') {
              const reply = await world.wait(
                world.readOnly(DB, (host) => ({ reply: String(host.read(bytes(DB + name))?.version ?? 0) })),
              )
              const mayEvict = kind !== 'lock:' && (isVolatile || policy === 'allkeys-lru')
              written.set(name, { mayEvict, version: Number(reply) })
            }
            const evictable = kept().filter(([, { mayEvict }]) => mayEvict)
            expect(['OK', 'databaseFull']).toContain(outcome)
            expect(outcome === 'OK' ? [] : evictable).toEqual([])
          }
          await world.cluster.run(3_000)
          expect(await existing([...written.keys()])).toEqual(kept().map(([name]) => name))
          for (const [name, { mayEvict, version }] of written)
            expect(mayEvict || !isEvicted(name, version)).toBe(true)
          expect([...evicted.values()].filter((name) => !/^(string|list)\d+$/.test(name))).toEqual([])
          expect(evicted.size).toBeGreaterThan(0)
          await world.cluster.converged()
        },
      ),
      { numRuns: 2, endOnFailure: true },
    ),
)

it.each(['in memory', 'on disk'])('a database %s keeps its hot keys and its newest keys', async (where) => {
  const { world, write, existing, evicted } = await start('allkeys-lru')
  const hot = names('a-hot', 15)
  await write([...hot, ...names('old', 75)].flatMap((name) => string(name, false)))
  if (where === 'on disk') await world.restart()
  // The short first revolution takes one use away.
  await existing(hot)
  for (let round = 0; round < 60; round += 1) {
    if (round % 5 === 0) await existing(hot)
    const fresh = names(`new${(round * 37) % 60}-`, 5)
    expect(await write(fresh.flatMap((name) => string(name, false)))).toBe('OK')
    await world.cluster.run(20)
    expect([...evicted.values()].filter((name) => fresh.includes(name))).toEqual([])
  }
  expect(await existing(hot)).toEqual(hot)
  expect(evicted.size).toBeGreaterThan(280)
})

it('a database whose keys are all read constantly still accepts a write', async () => {
  const { world, write } = await start('allkeys-lru')
  const all = names('k', 90)
  await write(all.flatMap((name) => string(name, false)))
  const readsAll = (host) => (
    all.map((name) => read(host, DB + name)),
    { effects: string('big', false, 30_000) }
  )
  let outcome = ''
  for (let tries = 0; tries < 50 && outcome !== 'OK'; tries += 1)
    outcome = await world.wait(world.write(DB, readsAll))
  expect(outcome).toBe('OK')
})

it('one evicted list is enough while its pages are being freed, and is counted as an evicted queue', async () => {
  const { world, write, evicted, size } = await start('allkeys-lru')
  for (const [at, name] of names('list', 4).entries()) await write(list(name, at, 24, false))
  await world.cluster.until('the pages are freed', () => size() < 75_000, 5_000)
  await world.cluster.run(500)
  expect([evicted.size, world.shard.keys, world.shard.queueEvictions]).toEqual([1, 3 * 26, 1])
})

it('a write that exceeds the whole quota fails, and evicts nothing', async () => {
  const { world, write, evicted } = await start('allkeys-lru')
  await write(string('kept', true))
  expect(await write(string('huge', true, QUOTA))).toBe('databaseFull')
  await world.cluster.run(500)
  expect(evicted.size).toBe(0)
})

it('a full database evicts only while it has a policy', async () => {
  const { write, evicted, setPolicy } = await start('noeviction')
  const fill = (prefix: string) => write(names(prefix, 60).flatMap((name) => string(name, true)))
  expect([await fill('a'), await fill('b'), evicted.size]).toEqual(['OK', 'databaseFull', 0])
  await setPolicy('volatile-lru')
  expect(await fill('b')).toBe('OK')
  await setPolicy('noeviction')
  const { size } = evicted
  expect([await fill('c'), evicted.size]).toEqual(['databaseFull', size])
})

it('a key that takes the place of a lock in a full database is evicted for the next write', async () => {
  const { write } = await start('volatile-lru')
  await write([...string('lock:a', true, 45_000), ...string('jobs', false, 45_000)])
  expect(await write(string('new', true, 20_000))).toBe('databaseFull')
  await write([{ op: 'delete', key: bytes(`${DB}lock:a`) }, ...string('cached', true, 45_000)])
  expect(await write(string('new', true, 20_000))).toBe('OK')
})

/** Counts the rows that the stores return from walks, once the nodes have restarted. */
function countWalkedRows({ cluster }: ProgramWorld): { rows: number } {
  const count = { rows: 0 }
  for (const { states } of cluster.machines) {
    const open = states.open.bind(states)
    states.open = async (...where) => {
      const store = await open(...where)
      const walk = store.walk.bind(store)
      store.walk = async (...what) => {
        const walked = await walk(...what)
        count.rows += walked.rows.length
        return walked
      }
      return store
    }
  }
  return count
}

it('volatile-lru does not read the whole database again for each eviction if few keys have a time to live', async () => {
  const { world, write, existing, evicted } = await start('volatile-lru')
  const lasting = names('k', 1_000)
  await write([...lasting.flatMap((name) => string(name, false, 10)), ...string('k5-old', true)])
  const walked = countWalkedRows(world)
  await world.restart()
  // The leader reads the whole database once. The keys with a time to live lie scattered among the others.
  const fresh = Array.from({ length: 40 }, (_, at) => `k${(at * 379) % 1_000}-new`)
  for (const [at, name] of fresh.entries()) {
    if (at === 10) walked.rows = 0
    expect(await write(string(name, true, 5_000))).toBe('OK')
    await world.cluster.run(100)
  }
  expect(walked.rows).toBeLessThan(lasting.length)
  expect([...evicted.values()]).toEqual(expect.arrayContaining(['k5-old', ...fresh.slice(0, 30)]))
  expect(await existing(lasting)).toEqual(lasting)
  // The hand must also notice when none of the keys that it remembers is left.
  expect(await write(string('large', false, 30_000))).toBe('databaseFull')
  expect(await existing(fresh)).toEqual([])
})

it('after a refused write, one commit evicts more keys than a page or a section holds, also in the first revolution', async () => {
  const { world, write, evicted } = await start('allkeys-lru', 1_600_000)
  const keysOf = (round: number) => names('', 4_000).flatMap((name) => string(`${name}-${round}`, false, 10))
  for (let round = 0; round < 4; round += 1) await write(keysOf(round))
  expect(await world.wait(world.write(DB, () => ({ effects: keysOf(4) })))).toBe('refused OVERLOADED')
  await world.cluster.until('keys are evicted', () => evicted.size > 0)
  expect(evicted.size).toBeGreaterThan(limits.evictEntries)
  expect(await write(keysOf(4))).toBe('OK')
})

it('allkeys-lru evicts keys that a native client has created, once Redis clients have overwritten them', async () => {
  const { write } = await start('allkeys-lru')
  const keys = names('k', 300)
  await write(keys.map((name) => put(DB + name, 'not pinned')))
  // These writes take the hand through whole revolutions, in which few of the rows are evictable.
  for (const name of [...names('new', 40), ...keys.slice(0, 40)])
    expect(await write(string(name, false, 5_000))).toBe('OK')
})

it("the entries that a checker reads from a database's slot add up to its size, pages included", async () => {
  const { world, write } = await start('noeviction')
  await write([...string('text', false), ...list('list', 1, 3, false)])
  const { node } = world.leader
  const shard = node.status().shards.find(({ databases }) => databases?.length === 1)
  const entries = await world.wait(node.slotEntries(shard.group, SLOT))
  const sizes = entries.map(({ key, value }) => key.length + valueLength(value) + ENTRY_OVERHEAD_BYTES)
  expect([sizes.length, sizes.reduce((sum, size) => sum + size)]).toEqual([6, shard.databases[0].bytes])
})

const fullEvents = ({ leader }: ProgramWorld) => [
  ...leader.saw('database_full'),
  ...leader.saw('database_full_ended'),
]

it('a database logs once that it refuses writes, and once that it has room again', async () => {
  const { world, write } = await start('noeviction')
  const full = { code: 'database_full', database: 0, bytesMax: QUOTA }
  expect(await write(string('huge', false, 120_000))).toBe('databaseFull')
  await write(string('large', false, 95_000))
  expect(fullEvents(world)).toEqual([])
  for (const name of names('k', 4)) {
    expect(await write(string(name, false, 9_000))).toBe('databaseFull')
    expect(await write(string(name, false, 10))).toBe('OK')
    await world.cluster.run(6_000)
  }
  expect(await write(string('k', false, 9_000))).toBe('databaseFull')
  // Nobody writes, but the database is as full as before.
  await world.cluster.run(30_000)
  const hint = expect.stringContaining('--eviction-policy 0=allkeys-lru')
  expect(fullEvents(world)).toEqual([{ ...full, hint }])
  await write(string('large', false, 10))
  await world.cluster.run(30_000)
  expect(fullEvents(world)).toMatchObject([
    full,
    { code: 'database_full_ended', database: 0, reason: 'room' },
  ])
})

it('a database stops counting as full once a policy makes room, and logs nothing while it evicts', async () => {
  const { world, write, setPolicy } = await start('noeviction')
  for (const name of names('k', 11)) await write(string(name, false, 9_900))
  await setPolicy('allkeys-lru')
  for (const name of names('new', 25)) {
    expect(await write(string(name, false, 9_900))).toBe('OK')
    await world.cluster.run(1_000)
  }
  expect(fullEvents(world).map(({ code }) => code)).toEqual(['database_full', 'database_full_ended'])
})
