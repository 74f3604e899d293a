// A watch goes on without a gap when leaders change and slots move, and each key's changes keep their order (rules 28 and 29).
import { expect, test } from 'vitest'
import { NearWorld } from '../support/near-world.ts'
import {
  changeShards,
  countUp,
  expectLines,
  listen,
  Listener,
  moveKeys,
  sever,
  shardOfKey,
} from '../support/watch-world.ts'

const keys = ['w:a', 'w:b', 'w:c', 'w:d']

async function expectValues(
  near: NearWorld,
  listener: Listener,
  values: Record<string, unknown[] | undefined>,
): Promise<void> {
  const count = Object.values(values).flat().length
  await near.world.time.run(10_000, () => listener.events.length >= count, 5)
  expect(listener.lines).not.toContain('gap')
  expect(listener.values).toEqual(values)
}

test('a new leader delivers the changes that it applied as a follower to a watch that resumes from a cursor', async () => {
  const near = await NearWorld.start()
  const { cache } = await near.program()
  const { watch } = await listen(near, cache.watch({ key: 'k' }))
  await watch.return()
  await near.wait(cache.set('k', 1))
  // The followers apply the change before any of them leads.
  await near.until(() => near.cluster.converged())
  near.cluster.crashNode(near.leader().name, { powerLoss: false })
  await expectLines(near, new Listener(cache.watch({ key: 'k' }, { cursor: watch.cursor })), ['k=1'])
})

test('a watch loses and repeats no change when the leader crashes or is partitioned, or all nodes restart', async () => {
  const near = await NearWorld.start()
  const [writer, program] = [await near.program(), await near.program()]
  const listener = await listen(near, program.cache.watch({ prefix: 'w:' }))
  const stop = countUp(near, writer, ['w:a'])
  await near.pass(200)
  const { name } = near.leader()
  near.cluster.crashNode(name, { powerLoss: false })
  await near.pass(1_200)
  near.cluster.startNode(name)
  await near.until(() => near.cluster.served())
  await near.pass(1_000)
  // The watcher hears nothing from its leader any more, not even that the connection has ended.
  sever(near, [near.leader().name])
  const receivedCount = listener.events.length
  await near.until(() => listener.events.length > receivedCount + 5)
  near.world.hub.partition(null)
  const written = await stop()
  await expectValues(near, listener, written)
  await near.pass(1_500)
  for (const machine of near.cluster.machines) near.cluster.crashNode(machine.name, { powerLoss: false })
  for (const machine of near.cluster.machines) near.cluster.startNode(machine.name)
  await near.wait(writer.cache.set('w:b', 1, { timeout: 30_000 }))
  await expectValues(near, listener, { ...written, 'w:b': [1] })
})

test('watches follow slots to a new shard and back, even if they resume from a cursor or start during the move', async () => {
  const near = await NearWorld.start({ shards: 2 })
  const [writer, program] = [await near.program(), await near.program()]
  const all = await listen(near, program.cache.watch({ prefix: 'w:' }))
  const one = await listen(near, program.cache.watch({ key: 'w:a' }))
  const cursors = [all.watch.cursor, one.watch.cursor]
  const stop = countUp(near, writer, keys)
  const late: Listener[] = []
  const begin = (): void => {
    if (late.length < 12) near.world.time.timers.after(170, begin)
    late.push(
      new Listener(
        program.cache.watch(late.length % 2 === 0 ? { prefix: 'w:' } : { key: 'w:a' }, { current: true }),
      ),
    )
  }
  begin()
  await changeShards(near, { do: 'add', weight: 0.001 })
  await near.until(() => program.cache.shardMap().groups.length === 4)
  for (const to of [3, 1, 2]) await moveKeys(near, program, keys, to)
  await near.until(() => late.length > 12 && late.every(({ lines }) => lines.includes('current')))
  const written = await stop()
  const { 'w:a': ofOne } = written
  await expectValues(near, all, written)
  await expectValues(near, one, { 'w:a': ofOne })
  // Read from the windows all at once, the streams would overtake each other.
  await expectValues(
    near,
    new Listener(writer.cache.watch({ prefix: 'w:' }, { cursor: cursors[0] })),
    written,
  )
  await expectValues(near, new Listener(writer.cache.watch({ key: 'w:a' }, { cursor: cursors[1] })), {
    'w:a': ofOne,
  })
  for (const { values, lines } of late) {
    expect(lines).not.toContain('gap')
    for (const [key, delivered] of Object.entries(values))
      expect(delivered).toEqual(written[key]?.slice(-delivered.length))
  }
})

test('a watch of one key resumes without a gap after its slot has moved to a shard that had no watchers', async () => {
  const near = await NearWorld.start({ shards: 2 })
  const program = await near.program()
  const first = await listen(near, program.cache.watch({ key: 'k' }))
  await first.watch.return()
  await near.wait(program.cache.set('k', 1))
  await moveKeys(near, program, ['k'], 3 - shardOfKey(program, 'k'))
  await near.wait(program.cache.set('k', 2))
  await expectLines(near, new Listener(program.cache.watch({ key: 'k' }, { cursor: first.watch.cursor })), [
    'k=1',
    'k=2',
  ])
})

test('neither the old nor the new leader reports a change while a near cache has the old value', async () => {
  const near = await NearWorld.start()
  const [reader, writer, program] = [await near.reader(), await near.program(), await near.program()]
  const listener = await listen(near, program.cache.watch({ key: 'k' }))
  for (const isDeposed of [false, true]) {
    await near.remember(reader, 'k')
    sever(near, [reader.process.name])
    const [receivedCount, cutAt] = [listener.events.length, near.world.time.nowMs]
    const write = writer.cache.set('k', receivedCount)
    if (isDeposed) near.leader().transferLeadership([1])
    await near.until(() => listener.events.length > receivedCount)
    // With the slowest clock that is allowed, the reader trusts its last grant for 600 ms.
    expect(near.world.time.nowMs - cutAt).toBeGreaterThan(500)
    await near.wait(write)
    near.world.hub.partition(null)
  }
})
