import { limits, READ_AHEAD, slotOf } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { type Cache, type OperationEvent, connect } from '../../src/index.ts'
import { placeholder } from '../../src/values/placeholder.ts'
import { type FakeCluster, createFakeCluster, createMap, must } from '../support/fake-cluster.ts'
import { ending, refused } from '../support/scripted.ts'

interface Opened {
  readonly cluster: FakeCluster
  readonly cache: Cache
  readonly events: OperationEvent[]
  readonly run: <T>(promise: Promise<T>) => Promise<T>
}

async function open(count = 40): Promise<Opened> {
  const cluster = await createFakeCluster({ shards: 3 })
  const events: OperationEvent[] = []
  const options = { runtime: cluster.runtime, observer: (event: OperationEvent) => events.push(event) }
  const cache = await cluster.time.until(connect(cluster.addresses, options))
  const run = <T>(promise: Promise<T>): Promise<T> => cluster.time.until(promise)
  await run(cache.setMany(keysTo(count).map((key) => [key, { of: key }])))
  cluster.received.length = 0
  events.length = 0
  return { cluster, cache, events, run }
}

const keysTo = (count: number): string[] => Array.from({ length: count }, (_, at) => `user:${at}`)

async function all<T>(entries: AsyncIterable<T>, each: (seen: number) => void = () => {}): Promise<T[]> {
  const found: T[] = []
  for await (const entry of entries) {
    found.push(entry)
    each(found.length)
  }
  return found
}

const keysOf = (entries: readonly { readonly key: unknown }[]): string[] =>
  entries.map(({ key }) => String(key)).toSorted()

describe('scan', () => {
  test('a scan names the key whose value it cannot decode, and a scan with the raw codec returns every key', async () => {
    const { cache, run } = await open(0)
    await run(cache.keyspace('user:', { codec: 'json' }).set('1', { name: 'Ada' }))
    const failure = await run(all(cache.scan('user:')).catch((error: unknown) => error))
    expect(failure).toMatchObject({ code: 'VALUE_INVALID', key: 'user:1' })
    const raw = cache.keyspace<Uint8Array>('user:', { codec: 'raw' })
    expect(keysOf(await run(all(raw.scan())))).toEqual(['1'])
  })

  test.each([
    [false, 1],
    [true, 2],
  ])(
    'with read-ahead %s, a scan has fetched %i pages while its caller holds the first entry',
    async (isAhead, pages) => {
      const { cluster, cache, run } = await open()
      const expected = await run(all(cache.scan('user:')))
      cluster.received.length = 0
      const scan = cache.scan('user:', { timeout: 5_000, [READ_AHEAD]: isAhead })
      const first = await run(scan.next())
      await cluster.time.run(1_000)
      expect(cluster.received).toHaveLength(pages)
      expect([first.value, ...(await run(all(scan)))]).toEqual(expected)
    },
  )

  test('a page that fails ahead of its turn fails the scan only after the earlier entries', async () => {
    const { cluster, cache, run } = await open()
    const abort = new AbortController()
    const scan = cache.scan('user:', { signal: abort.signal, [READ_AHEAD]: true })
    await run(scan.next())
    abort.abort()
    await cluster.time.run(1_000)
    let later = 0
    await expect(run(all(scan, (seen) => (later = seen)))).rejects.toMatchObject({ code: 'ABORTED' })
    expect(later).toBeGreaterThan(0)
  })

  test('scans of separate slot ranges return only their own slots, and together return all entries', async () => {
    const { cache, run } = await open()
    const parts = await Promise.all([
      run(all(cache.scan('user:', { slots: [0, 5_000] }))),
      run(all(cache.scan('user:', { slots: [5_001, 5_001] }))),
      run(all(cache.scan('user:', { slots: [5_002, 16_383] }))),
    ])
    expect(keysOf(parts.flat())).toEqual(keysTo(40).toSorted())
    for (const { key } of parts[0] ?? []) expect(slotOf(Buffer.from(key))).toBeLessThanOrEqual(5_000)
    for (const slots of [
      [-1, 5],
      [5, 4],
      [0, 16_384],
      [0.5, 1],
    ] as const)
      expect(() => cache.scan('', { slots })).toThrow('two integers from 0 to 16383')
  })

  test('a scan returns every entry with the prefix once, from all shards, with its value, version and deadline', async () => {
    const { cluster, cache, run } = await open()
    await run(cache.set('other', 1))
    const { version } = await run(cache.set('user:7', 'short', { ttl: 5_000 }))
    const found = await run(all(cache.scan('user:')))
    expect(keysOf(found)).toEqual(keysTo(40).toSorted())
    const expiresAt = expect.any(Number)
    expect(found.find(({ key }) => key === 'user:7')).toEqual({
      key: 'user:7',
      value: 'short',
      version,
      expiresAt,
      ttl: expect.any(Number),
    })
    const ttl = found.find(({ key }) => key === 'user:7')?.ttl
    expect(ttl).toBeGreaterThan(4_000)
    expect(ttl).toBeLessThanOrEqual(5_000)
    expect(found.find(({ key }) => key === 'user:8')).toMatchObject({
      value: { of: 'user:8' },
      expiresAt: undefined,
    })
    expect(new Set(cluster.received.map(({ request }) => request.group)).size).toBe(3)
    expect(await run(all(cache.scan()))).toHaveLength(41)
    expect(await run(all(cache.scan('nothing')))).toEqual([])
    await run(cache.close())
  })

  test('a scan whose prefix contains a complete hash tag sends one request, for that slot', async () => {
    const { cluster, cache, run } = await open(0)
    for (const key of ['{a}:2', '{a}:10', '{a}:1', '{b}:1']) await run(cache.set(key, 1))
    cluster.received.length = 0
    const found = await run(all(cache.scan('{a}:')))
    // Keys of one slot come in the order of their bytes.
    expect(found.map(({ key }) => key)).toEqual(['{a}:1', '{a}:10', '{a}:2'])
    expect(cluster.received).toHaveLength(1)
    await run(cache.close())
  })

  test('a scan skips expired entries and fill leases', async () => {
    const { cluster, cache, run } = await open(3)
    await run(cache.set('user:gone', 1, { ttl: 50 }))
    await cluster.time.until(new Promise<void>((resolve) => void cluster.time.timers.after(60, resolve)))
    const group = cluster.group(must(cluster.map.slots[slotOf(Buffer.from('user:0'))]))
    group.entries.set('user:0', { version: 99, value: placeholder(1e9) })
    expect(keysOf(await run(all(cache.scan('user:'))))).toEqual(['user:1', 'user:2'])
    expect(await run(all(cache.scan('user:', { limit: 2 })))).toHaveLength(2)
    await run(cache.close())
  })

  test('a scan resumes at its position when the leader changes', async () => {
    const { cluster, cache, events, run } = await open()
    const found = await run(
      all(cache.scan('user:'), (seen) => {
        const to = cluster.node(Math.floor(seen / 4) % 3).address
        for (const group of cluster.groups.values()) group.leader = to
      }),
    )
    expect(keysOf(found)).toEqual(keysTo(40).toSorted())
    expect(events.some(({ attempts }) => attempts > 1)).toBe(true)
    await run(cache.close())
  })

  test('a scan returns every entry once, even if slots move between shards meanwhile', async () => {
    const { cluster, cache, run } = await open(60)
    let epoch = cluster.map.epoch
    const found = await run(
      all(cache.scan('user:'), (seen) => {
        if (seen % 7 !== 0) return
        epoch += 1
        const slots = cluster.map.slots.map((group, slot) =>
          slot % 5 === seen % 5 ? (group % 3) + 1 : group,
        )
        cluster.map = { ...createMap(cluster.nodes, 3, epoch), slots }
        const entries = [...cluster.groups.values()].flatMap((group) => [...group.entries])
        for (const group of cluster.groups.values()) group.entries.clear()
        for (const [name, entry] of entries)
          cluster.group(must(slots[slotOf(Buffer.from(name, 'latin1'))])).entries.set(name, entry)
      }),
    )
    expect(keysOf(found)).toEqual(keysTo(60).toSorted())
    await run(cache.close())
  })

  test('a scan stops at its limit, and fetches no page that the caller does not need', async () => {
    const { cluster, cache, run } = await open()
    expect(await run(all(cache.scan('user:', { limit: 5 })))).toHaveLength(5)
    const received = cluster.received.length
    expect(received).toBeGreaterThan(0)
    const first = await run(
      (async () => {
        for await (const entry of cache.scan('user:')) return entry
        return null
      })(),
    )
    expect(first).not.toBeNull()
    expect(cluster.received).toHaveLength(received + 1)
    await run(cache.close())
  })

  test('a scan ends as not-done on abort, timeout or close, and reports to its observer', async () => {
    const { cluster, cache, events, run } = await open()
    cluster.script = ({ type }) => (type === 'scan' ? 'silent' : 'serve')
    expect(await run(ending(all(cache.scan('', { timeout: 300 }))))).toMatchObject({ outcome: 'not-done' })
    expect(events).toMatchObject([{ op: 'scan', outcome: 'not-done', result: null }])
    const controller = new AbortController()
    const aborted = ending(all(cache.scan('', { signal: controller.signal })))
    cluster.time.timers.after(20, () => controller.abort())
    expect(await run(aborted)).toEqual({ code: 'ABORTED', outcome: 'not-done' })
    const { signal } = controller
    expect(await run(ending(all(cache.scan('', { signal }))))).toEqual({
      code: 'ABORTED',
      outcome: 'not-done',
    })
    const waiting = ending(all(cache.scan()))
    await run(cache.close())
    expect(await run(waiting)).toEqual({ code: 'CLOSED', outcome: 'not-done' })
    expect(await run(ending(all(cache.scan())))).toEqual({ code: 'CLOSED', outcome: 'not-done' })
  })

  test('a scan reports the slots of each page to its observer, and the pages cover each slot once', async () => {
    const { cache, events, run } = await open()
    events.length = 0
    await run(all(cache.scan()))
    const shown = events.flatMap(({ result, slots = new Uint8Array() }) => {
      const end = result?.type === 'page' ? (result.next?.slot ?? limits.slots) : 0
      const received = Array.from({ length: end }, (_, slot) => slot)
      return received.filter((slot) => ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0)
    })
    expect(shown.toSorted((left, right) => left - right)).toEqual([...Array(limits.slots).keys()])
    await run(cache.close())
  })

  test('scan throws at once for an invalid prefix, limit or timeout', async () => {
    const { cluster, cache, run } = await open(0)
    for (const prefix of ['x'.repeat(limits.keyBytes + 1), '\ud800', 5 as unknown as string])
      expect(() => cache.scan(prefix)).toThrow(expect.objectContaining({ code: 'KEY_INVALID' }))
    expect(() => cache.scan(new Uint8Array(limits.keyBytes + 1))).toThrow(
      'a prefix must be at most 16384 bytes',
    )
    for (const limit of [0, -1, 1.5, Number.NaN])
      expect(() => cache.scan('', { limit })).toThrow(expect.objectContaining({ code: 'ARGUMENT_INVALID' }))
    expect(() => cache.scan('', { timeout: -1 })).toThrow('timeout')
    expect(cluster.received).toEqual([])
    await run(cache.close())
  })

  test('a scan with a binary prefix returns binary keys, and a scan with a text prefix fails on a binary key', async () => {
    const { cache, run } = await open(0)
    const binary = Uint8Array.of(0x62, 0xff, 0)
    await run(cache.set(binary, 1))
    const found = await run(all(cache.scan(Uint8Array.of(0x62))))
    expect(found).toMatchObject([{ key: binary, value: 1 }])
    expect(await run(ending(all(cache.scan('b'))))).toEqual({ code: 'KEY_INVALID', outcome: 'not-done' })
    await run(cache.close())
  })

  test('a scan of a keyspace returns typed entries without the key prefix', async () => {
    const { cache, run } = await open(4)
    await run(cache.set('user:', 'the prefix alone'))
    const users = cache.keyspace<{ of: string }>('user:')
    const found = await run(all(users.scan()))
    expect(keysOf(found)).toEqual(['0', '1', '2', '3'])
    expect(keysOf(await run(all(users.scan('2'))))).toEqual(['2'])
    expect(await run(all(users.scan('', { limit: 3 })))).toHaveLength(3)
    expect(await run(all(users.scan('', { limit: Number.MAX_SAFE_INTEGER })))).toHaveLength(4)
    expect(await run(all(users.scan(Uint8Array.of(0x33))))).toMatchObject([{ key: Uint8Array.of(0x33) }])
    expect(() => users.scan('', { limit: 0 })).toThrow('limit')
    await run(cache.close())
  })

  test('a scan fails if a node returns a cursor that does not advance, or an answer of the wrong type', async () => {
    const { cluster, cache, run } = await open(2)
    const position = { epoch: 1, version: 1, t: 1 }
    const next = { slot: 0, after: new Uint8Array(0) }
    cluster.script = ({ type }) =>
      type === 'scan' ? [{ type: 'applied', position, result: { type: 'page', entries: [], next } }] : 'serve'
    expect(await run(ending(all(cache.scan())))).toEqual({ code: 'BAD_FRAME', outcome: 'not-done' })
    cluster.script = ({ type }) =>
      type === 'scan' ? [{ type: 'applied', position, result: { type: 'absent' } }] : 'serve'
    expect(await run(ending(all(cache.scan('', { timeout: 500 }))))).toMatchObject({ outcome: 'not-done' })
    cluster.script = ({ type }) => (type === 'scan' ? refused('OVERLOADED') : 'serve')
    expect(await run(ending(all(cache.scan('', { timeout: 500 }))))).toMatchObject({ code: 'OVERLOADED' })
    await run(cache.close())
  })
})
