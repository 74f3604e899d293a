// Batches that run ahead of the previous commit, in clusters of real nodes (docs/internals/programs.md, "Running ahead").
import { encodeSection, limits } from '@quorate/protocol'
import { ProgramRunner } from '@quorate/redis-commands'
import { IN_FLIGHT_MAX } from '@quorate/runtime'
import { expect, it, onTestFinished, vi } from 'vitest'
import { noopRequester } from '../../../src/base/requests.ts'
import { Replica } from '../../../src/replication/group/replica.ts'
import { bytes, increment, ProgramWorld, put, read } from '../../support/program-world.ts'
import { codeOf } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

/** Enough idle time for the pacer to allow the next entry. */
const PACED_MS = 20

/** Sends each request after the previous one has had time to enter the log, while nothing commits. Resolves with their outcomes. */
async function uncommitted(world: ProgramWorld, sends: (() => Promise<unknown>)[], check = () => {}) {
  world.cluster.isolate(world.leader.name)
  const sent = []
  for (const send of sends) {
    sent.push(send())
    await world.cluster.run(PACED_MS)
  }
  check()
  world.cluster.heal()
  const outcomes = await world.wait(Promise.all(sent))
  await world.cluster.converged()
  return outcomes
}

/** The nodes are 20 ms apart, and the clients are near. */
async function startAtDistance(): Promise<ProgramWorld> {
  const world = await ProgramWorld.start()
  world.cluster.hub.setFault((from, to) => [from.startsWith('client') || to.startsWith('client') ? 0.2 : 20])
  return world
}

it('programs on one key run while the earlier ones are not committed, and reads see none of them', async () => {
  const world = await ProgramWorld.start()
  const next = () => world.write('n', increment('n'))
  const stale = () =>
    world.native.relaxed({ consistency: 'lease' }, 'n').then(({ answers }) => answers[0].result.type)
  const outcomes = await uncommitted(world, [next, next, next, stale], () => expect(world.runs).toBe(3))
  expect(outcomes).toEqual(['1', '2', '3', 'absent'])
})

it('lanes hold only additions from the moment at which the log asks for reports of changes', async () => {
  const world = await ProgramWorld.start()
  const runLane = vi.spyOn(ProgramRunner.prototype, 'runLane')
  const proposeAll = vi.spyOn(Replica.prototype, 'proposeAll')
  onTestFinished(() => [runLane, proposeAll].forEach((spy) => spy.mockRestore()))
  const bundle = () => world.bundle([1, 2].map(() => ({ key: 'n', program: increment('n') })))
  const watch = async () => {
    const replica = proposeAll.mock.contexts.at(-1)
    const section = encodeSection({ kind: 'watched', group: replica.group, isWatched: true })
    replica.proposals.enqueue({ bytes: section, requester: noopRequester, needsOwnEntry: true })
    replica.proposeAll()
  }
  await uncommitted(world, [bundle, watch, bundle], () => expect(runLane).toHaveBeenCalledTimes(2))
  await world.wait(bundle())
  expect(runLane.mock.calls.map(([, sharing]) => sharing)).toEqual(['all', 'additions', 'additions'])
})

it('the pacer delays a stream of programs, and wakes the last one without a commit', async () => {
  const world = await ProgramWorld.start()
  world.cluster.isolate(world.leader.name)
  let sent = 0
  for (; world.runs === sent && sent < IN_FLIGHT_MAX; sent += 1) {
    void world.write('n', increment('n'))
    await world.cluster.run(0.3)
  }
  expect(sent).toBeLessThan(IN_FLIGHT_MAX)
  await world.cluster.run(PACED_MS)
  expect(world.runs).toBe(sent)
})

it('a program waits once for a native write of its key, and later writes of the key wait behind it', async () => {
  const world = await ProgramWorld.start()
  const set = (value: string) => () => world.native.set('n', value).then(codeOf)
  const outcomes = await uncommitted(world, [set('10'), () => world.write('n', increment('n')), set('20')])
  expect(outcomes[1]).toBe('11')
  expect(world.runs).toBe(2)
  expect(await world.wait(world.write('n', increment('n')))).toBe('21')
})

it('a new leader runs no program before it has applied the entries of earlier terms', async () => {
  const world = await ProgramWorld.start()
  const { cluster, leader } = world
  // The followers get the entry, but the leader never hears of that.
  cluster.hub.partition((from, to) => to === leader.name && !from.startsWith('client'))
  void world.write('n', increment('n'), { sequence: 1 })
  await cluster.run(PACED_MS)
  leader.crash({ powerLoss: false })
  cluster.heal()
  const { session } = world.client
  const notAfter = world.client.notAfter()
  const clients = await Promise.all(
    cluster.machines.filter((one) => one !== leader).map(({ name }) => cluster.client(name)),
  )
  for (const client of clients) client.session = session
  cluster.hub.setFault(() => [PACED_MS])
  const outcomes = []
  for (let at = 0; !outcomes.includes('1') && at < 2_000; at += 1) {
    world.client = clients[at % 2]
    void world.write('n', increment('n'), { sequence: 1, notAfter }).then((outcome) => outcomes.push(outcome))
    await cluster.run(5)
  }
  expect([outcomes.includes('1'), world.runs]).toEqual([true, 1])
})

it('a leader that is elected again has forgotten the changes that its successor replaced', async () => {
  const world = await ProgramWorld.start()
  const { cluster, leader } = world
  cluster.isolate(leader.name)
  for (let count = 0; count < 12; count += 1) {
    void world.write('n', increment('n'))
    await cluster.run(PACED_MS / 2)
  }
  await cluster.until('another node leads', () => ![null, leader].includes(cluster.leader()))
  cluster.heal()
  await cluster.converged()
  while (world.leader !== leader || cluster.leader() !== leader) {
    const other = await cluster.served()
    if (other !== leader) {
      other.crash({ powerLoss: false })
      await cluster.served()
      other.start()
      await cluster.converged()
    }
    await world.connect()
  }
  expect(await world.wait(world.write('n', increment('n')))).toBe('1')
})

it('an unapplied change counts once towards a quota, and a refused or repeated program not at all', async () => {
  const world = await ProgramWorld.start({ maxBytes: 100_000 })
  const store = (key, length, pinned) =>
    world.write(key, () => ({ effects: [put(key, 'x'.repeat(length), { pinned })] }))
  const outcomes = await uncommitted(world, [
    () => store('lock', 5_000, true),
    () => store('lock', 5_000, true),
    () => store('huge', 200_000, false),
    () => world.write('huge', (host) => ({ reply: read(host, 'huge') })),
    () => world.native.set('n', '1').then(() => 'set'),
    () => Promise.all([store('second', 4_000, true), world.write('n', increment('n'))]),
  ])
  expect(outcomes).toEqual(['OK', 'OK', 'refused OVERLOADED', '', 'set', ['OK', '2']])
  expect(await world.wait(store('third', 2_000, true))).toBe('pinnedFull')
})

it('on a full disk, a batch waits until the whole log is applied', async () => {
  const world = await ProgramWorld.start()
  await world.cluster.fill(...world.cluster.machines.map(({ disk }) => disk))
  await world.cluster.run(2_000)
  await world.connect()
  const get = () => world.write('n', (host) => ({ reply: read(host, 'n') }))
  await uncommitted(world, [get, get], () => expect(world.runs).toBe(1))
})

it('a large program waits until the whole log is applied', async () => {
  const world = await ProgramWorld.start()
  const large = () => world.large('n', increment('n'))
  await uncommitted(world, [() => world.write('n', increment('n')), large], () => expect(world.runs).toBe(1))
  expect(await world.wait(world.write('n', increment('n')))).toBe('3')
})

it('the versions that a program reports leave out the unapplied changes of others', async () => {
  const world = await ProgramWorld.start()
  const [, { after, upTo }] = await uncommitted(
    world,
    [() => world.write('n', increment('n')), () => world.versionsOf('n', increment('n'))],
    () => expect(world.runs).toBe(2),
  )
  expect(upTo - after).toBe(1)
})

it('a reply that has read an unapplied change waits for the invalidation of that change', async () => {
  const world = await ProgramWorld.start()
  await world.cacheSilently('{t}k')
  const answered = []
  world.cluster.isolate(world.leader.name)
  for (const program of [
    () => ({ effects: [put('{t}k', '1')] }),
    (host) => ({ reply: read(host, '{t}k') }),
  ]) {
    void world.write('{t}', program).then((reply) => answered.push(reply))
    await world.cluster.run(PACED_MS)
  }
  expect(world.runs).toBe(2)
  world.cluster.heal()
  await world.cluster.run(PACED_MS)
  expect(answered).toEqual([])
  await world.cluster.run(limits.nearWaitMs)
  expect(answered).toEqual(['OK', '1'])
})

it('a program that fits its quota once an unapplied deletion is applied is not refused for good', async () => {
  const world = await ProgramWorld.start({ maxBytes: 100_000 })
  const store = (key) =>
    world.write(key, () => ({ effects: [put(key, 'x'.repeat(6_000), { pinned: true })] }))
  await world.wait(store('old'))
  const remove = () => world.write('old', () => ({ effects: [{ op: 'delete', key: bytes('old') }] }))
  expect(await uncommitted(world, [remove, () => store('new')])).toEqual(['OK', 'OK'])
})

it('a program that has waited for a native write still goes before the next large program', async () => {
  const world = await startAtDistance()
  const order = []
  const large = () => {
    void world.native.set('n', '1')
    return { waits: 5 }
  }
  const sent = Array.from({ length: 6 }, () => world.large('n', large, null).then(() => order.push('large')))
  sent.push(world.write('n', increment('n')).then(() => order.push('program')))
  await world.wait(Promise.all(sent))
  expect(order.indexOf('program')).toBeLessThanOrEqual(2)
})

it('a stream of programs leaves room in the log for the largest native write', async () => {
  const world = await startAtDistance()
  const value = { type: 'bytes', bytes: Buffer.alloc(1_040_000) }
  const set = { op: 'set', value, ttl: 0, condition: { type: 'always' }, notAfter: Infinity }
  let count = 0
  const ended = new AbortController()
  const stream = async () => {
    while (!ended.signal.aborted && count < 40) {
      count += 1
      const effects = [put('k', Buffer.alloc(400_000, count))]
      await world.write('k', () => ({ effects }))
    }
  }
  const streams = []
  for (let at = 0; at < 4; at += 1) {
    streams.push(stream())
    await world.cluster.run(PACED_MS / 2)
  }
  const written = world.native
    .commands((first) =>
      ['a', 'b', 'c'].map((key, at) => ({ ...set, key: bytes(key), sequence: first + at })),
    )
    .finally(() => ended.abort())
  const [{ answers }] = await world.wait(Promise.all([written, ...streams]))
  expect(answers.map(({ type }) => type)).toEqual(['applied', 'applied', 'applied'])
  expect(count).toBeLessThan(20)
})
