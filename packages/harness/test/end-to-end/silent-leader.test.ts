// A leader that stands still without closing its connections, with real clients and nodes in virtual time.
import { expect, test } from 'vitest'
import { NearWorld } from '../support/near-world.ts'
import { listen, sever } from '../support/watch-world.ts'

const PROMISED_MS = 500

/** Cuts the leader off from everybody. Resolves with the time of the election. */
async function silenceLeader(near: NearWorld): Promise<number> {
  const { name } = near.leader()
  sever(near, [name])
  await near.until(() =>
    near.cluster.machines.some(
      (machine) =>
        machine.name !== name &&
        machine.status()?.shards.some(({ group, role }) => group === 1 && role === 'leader'),
    ),
  )
  return near.world.time.nowMs
}

test('reads, writes, large values, locks and watches reach the new leader within half a second, with a timeout of 30 s', async () => {
  const near = await NearWorld.start()
  // Each operation has its own client, so that none profits from what another has found out.
  const start = async () => {
    const { cache } = await near.program({ timeout: 30_000 })
    await near.wait(cache.set('k', 0))
    return cache
  }
  const [reader, writer, large, locker, releaser, watcher] = [
    await start(),
    await start(),
    await start(),
    await start(),
    await start(),
    await start(),
  ]
  const held = await near.wait(releaser.lock('held', { timeout: 0 }))
  const listener = await listen(near, reader.watch({ key: 'written' }))
  const election = silenceLeader(near)
  const operations = {
    get: reader.get('k'),
    set: writer.set('written', 1),
    large: large.set('large', new Uint8Array(1_100_000)),
    lock: locker.lock('free'),
    release: held.release(),
    newWatch: watcher.watch({ key: 'other' }).ready,
    openWatch: near.until(() => listener.events.length > 0),
  }
  const ends = Object.entries(operations).map(async ([name, operation]) => {
    await operation
    return { name, at: near.world.time.nowMs }
  })
  const electedAt = await election
  const late = (await near.wait(Promise.all(ends))).filter(({ at }) => at - electedAt >= PROMISED_MS)
  expect(late.map(({ name }) => name)).toEqual([])
})

test('a client that stalls while its calls are answered asks no other node, and repeats nothing', async () => {
  const near = await NearWorld.start()
  const { cache, process, events } = await near.program()
  await near.wait(cache.set('k', 0))
  const followers = near.cluster.machines
    .map(({ name }) => name)
    .filter((name) => name !== near.leader().name)
  let frames = 0
  near.world.hub.setFault((from, to) => {
    if (from === 'c1' && followers.includes(to)) frames += 1
    return [5]
  })
  const write = cache.set('k', 1)
  await near.pass(1)
  process.pause()
  await near.pass(1_000)
  process.resume()
  await near.wait(write)
  await near.pass(1_000)
  expect([frames, events.at(-1)?.attempts]).toEqual([0, 1])
})
