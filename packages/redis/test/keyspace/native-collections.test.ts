// The native client's collections with tokens, a full database and overload, on real nodes in virtual time.
import type { QuorateError } from '@quorate/client'
import { LEVEL, LEVEL_MIN } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { startDatabases } from '../support/native-clients.ts'

vi.setConfig({ testTimeout: 60_000 })

const endOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    ({ code, outcome }: QuorateError) => `${code} ${outcome}`,
  )
const countsOf = (ends: readonly string[]) =>
  Object.fromEntries([...Map.groupBy(ends, String)].map(([end, { length }]) => [end, length]))
const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at)

it("a token's prefix and rights apply to each call of a bundle, and to a commit", async () => {
  const { wait, connectBoth } = await startDatabases()
  const { cache, ask } = await connectBoth({}, ['app:'])
  const database = cache.database(0)
  const [own, other] = [database.list('app:line'), database.list('secret-name')]
  const commit = database.transaction((tx) => (tx.on(own).push(2), tx.on(other).push(2)))
  const ends = await wait(Promise.all([own.push(1), other.push(1), other.size(), commit].map(endOf)))
  expect(ends).toEqual(['ok', ...upTo(3).map(() => 'NOT_ALLOWED not-done')])
  await expect(wait(other.push(1))).rejects.toMatchObject({ message: expect.not.stringContaining('secret') })
  expect(await ask('LLEN app:line')).toEqual([':1'])

  const reader = (await connectBoth({}, [], ['read'])).cache.database(0)
  const line = reader.list('app:line')
  const calls = [
    line.push(3),
    line.push(4, { timeout: '9s' }),
    line.shift(),
    reader.transaction((tx) => tx.on(line).size()),
  ]
  expect(await wait(Promise.all(calls.map(endOf)))).toEqual([
    ...upTo(3).map(() => 'NOT_ALLOWED not-done'),
    'ok',
  ])
})

it('a full database refuses a burst of additions at once, and a trim behind them makes room', async () => {
  const { cluster, wait, connectBoth } = await startDatabases({
    maxBytes: 2_000_000,
    settings: { shardBytesMin: 0 },
  })
  const line = (await connectBoth()).cache.database(0).list<string>('line')
  const value = 'x'.repeat(2_000)
  while ((await wait(endOf(line.pushMany(upTo(20).map(() => value))))) === 'ok');
  while ((await wait(endOf(line.push(value)))) === 'ok');
  await expect(wait(line.push(value))).rejects.toThrow(/database 0 has reached its limit/)
  const startedAt = cluster.time.nowMs
  const calls = [...upTo(400).map(() => line.push(value)), line.trim(100, -1)]
  expect(countsOf(await wait(Promise.all(calls.map(endOf))))).toEqual({ 'OVERLOADED not-done': 400, ok: 1 })
  expect(cluster.time.nowMs - startedAt).toBeLessThan(100)
  expect(await wait(endOf(line.push(value)))).toBe('ok')
})

it('a burst on many keys keeps within the write window, and is served', async () => {
  const { cluster, wait, connectBoth } = await startDatabases()
  const database = (await connectBoth({ timeout: 60_000 })).cache.database(0)
  await wait(database.list('first').push(1))
  let sentBytes = 0
  cluster.hub.setFault(
    (from, _to, frame) => ((sentBytes += from.startsWith('client') ? frame.length : 0), [100]),
  )
  const calls = upTo(400).map((n) => endOf(database.hash(`key${n}`).set('field', 'x'.repeat(30_000))))
  await cluster.run(50)
  expect(sentBytes).toBeGreaterThan(4_000_000)
  expect(sentBytes).toBeLessThan(4_300_000)
  expect(countsOf(await wait(Promise.all(calls)))).toEqual({ ok: 400 })
})

it('a key that gets more writes than it can take goes on serving them, and refuses the rest', async () => {
  const { cluster, wait, connectBoth } = await startDatabases()
  const counts = (await connectBoth({ timeout: 2_000 })).cache.database(0).hash<number>('counts')
  await wait(counts.set('n', 0))
  cluster.hub.setFault(() => [150])
  const calls: Promise<string>[] = []
  // A round trip carries at most 512 writes of one key, and here brings twice as many.
  for (const _ of upTo(100)) {
    calls.push(...upTo(330).map(() => endOf(counts.incr('n'))))
    await cluster.run(100)
  }
  const ends = await wait(Promise.all(calls))
  const late = countsOf(ends.slice(-10_000))
  expect(late['ok']).toBeGreaterThan(3_500)
  expect(Object.keys(late).toSorted()).toEqual(['OVERLOADED not-done', 'ok'])
  const { ok = 0, 'TIMEOUT unknown': unknown = 0 } = countsOf(ends)
  expect(await wait(counts.get('n'))).toSatisfy((sum: number) => sum >= ok && sum <= ok + unknown)
})

it('a patient call outlasts an outage, although an impatient one has shared its bundle', async () => {
  const { cluster, wait, connectBoth } = await startDatabases()
  const line = (await connectBoth()).cache.database(0).list('line')
  await wait(line.push(0))
  cluster.hub.partition(() => true)
  cluster.hub.cut(() => true)
  await cluster.run(100)
  const calls = [line.push(1, { timeout: '1s' }), line.push(2, { timeout: '60s' })].map(endOf)
  await cluster.run(15_000)
  cluster.hub.partition(null)
  expect(await wait(Promise.all(calls))).toEqual([expect.stringMatching(/not-done$/), 'ok'])
  expect(await wait(line.range(0, -1))).toEqual([0, 2])
})

it('the push after an aborted one waits until the shard can be told never to execute that one', async () => {
  const { cluster, wait, connectBoth } = await startDatabases()
  const database = (await connectBoth({ timeout: 30_000 })).cache.database(0)
  const line = database.list('line')
  await wait(line.push(0))
  let sent = ''
  cluster.hub.setFault((from, _to, frame) => {
    if (!from.startsWith('client')) return [0]
    sent += Buffer.from(frame).toString('latin1')
    return [200]
  })
  // An earlier write of another key keeps the session from acknowledging the aborted one.
  const other = database.set('other', 0)
  await cluster.run(20)
  const controller = new AbortController()
  const aborted = endOf(line.push(1, { signal: controller.signal }))
  await cluster.run(20)
  controller.abort()
  expect(await wait(aborted)).toBe('ABORTED unknown')
  const next = line.push('next')
  await cluster.run(20)
  expect(sent).not.toContain('"next"')
  await wait(Promise.all([other, next]))
  expect(sent).toContain('"next"')
})

it('a transaction with a collection needs a finalized upgrade, and a push does not', async () => {
  const { cluster, wait, admin, connectBoth } = await startDatabases({
    settings: { initialLevel: LEVEL_MIN, finalizesAlone: false },
  })
  const database = (await connectBoth()).cache.database(0)
  const line = database.list('line')
  const calls = () => [
    line.push(1),
    database.transaction((tx) => tx.on(line).push(2)),
    database.transaction((tx) => tx.on(line).size()),
  ]
  expect(await wait(Promise.all(calls().map(endOf)))).toEqual([
    'ok',
    'MIXED_VERSIONS not-done',
    'MIXED_VERSIONS not-done',
  ])
  await wait(admin.apply({ level: LEVEL }))
  // The node uses the level once its directory has the format.
  for (let tries = 0; tries < 100 && (await wait(endOf(database.list('other').pop()))) !== 'ok'; tries += 1)
    await cluster.run(10)
  expect(await wait(Promise.all(calls().map(endOf)))).toEqual(['ok', 'ok', 'ok'])
  expect(await wait(line.range(0, -1))).toEqual([1, 1, 2])
})
