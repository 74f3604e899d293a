// No queue of a node starts a read for which nobody waits (rule 54).
import { expect, it, onTestFinished, vi } from 'vitest'
import { CheckedStateStore } from '../../../storage/src/state/checked/checked-state-store.ts'
import { bytes, outcomeOf, ProgramWorld, read } from '../support/program-world.ts'
import { codeOf } from '../support/test-client.ts'

vi.setConfig({ testTimeout: 60_000 })

const DROPPED = 'refused OVERLOADED'

it('a program that is blocked or waits for the worker is dropped at its deadline, or when its connection closes', async () => {
  const world = await ProgramWorld.start()
  const send = (remainingMs?: number): Promise<string>[] => {
    world.remainingMs = remainingMs
    return [
      world.readOnly('q', (host) => ({ reply: read(host, 'q') || 'OK', blocks: true })),
      world.large('k', () => ({}), null).then(outcomeOf),
    ]
  }
  void world.large('k', () => ({ waits: 200 }))
  const replies = await world.wait(Promise.all([50, 5_000, undefined].flatMap(send)))
  expect(replies).toEqual([DROPPED, DROPPED, 'OK', 'OK', 'OK', 'OK'])

  void Promise.all([world.large('k', () => ({ waits: 200 })), ...send()])
  await world.cluster.run(50)
  const { runs } = world
  world.client.close()
  await world.cluster.run(1_100)
  expect(world.runs).toBe(runs)
})

it('a read that waits for its read round or for a slow disk is dropped at its deadline', async () => {
  const world = await ProgramWorld.start()
  await world.wait(world.native.set('cold', 'value'))
  await world.restart()
  const request = (fields: object): Promise<string> =>
    world.client.request((requestId) => ({ requestId, ...fields })).then(codeOf)
  const get = { type: 'read', section: { group: 1, keys: [bytes('cold')] } }
  const slots = new Uint8Array(2_048).fill(0xff)
  const scan = { type: 'scan', section: { group: 1, slots, after: bytes(''), prefix: bytes(''), limit: 10 } }

  let resumeDisk = (): void => {}
  const disk = new Promise<void>((resolve) => (resumeDisk = resolve))
  for (const name of ['getMany', 'walk'] as const) {
    const real = CheckedStateStore.prototype[name]
    const spy = vi.spyOn(CheckedStateStore.prototype, name).mockImplementation(function (...given) {
      return disk.then(() => real.apply(this, given))
    })
    onTestFinished(() => spy.mockRestore())
  }
  const many = Array.from({ length: 300 }, (_, at) => `{cold}${at}`)
  for (let left = 4; left > 0; left -= 1) void Promise.all([world.native.get(...many), request(scan)])
  await world.cluster.run(20)
  const replies = [50, 5_000].flatMap((remainingMs) => {
    world.remainingMs = remainingMs
    const reads = [get, { ...get, how: { consistency: 'stale', maxAge: null } }, scan]
    return [
      ...reads.map((one) => request({ ...one, remainingMs })),
      world.readOnly('cold', (host) => ({ reply: read(host, 'cold') })),
    ]
  })
  await world.cluster.run(100)
  resumeDisk()
  expect(await world.wait(Promise.all(replies))).toEqual([
    DROPPED,
    DROPPED,
    DROPPED,
    DROPPED,
    'answers',
    'answers',
    'answers',
    'value',
  ])

  await world.wait(world.native.set('cold', 'in memory'))
  expect(await world.wait(request({ ...get, remainingMs: 0 }))).toBe(DROPPED)
})

it('a bundle of several slots passes the heavy reads of its first slot, and keeps a long reply', async () => {
  const world = await ProgramWorld.start()
  const flood = Array.from({ length: 50 }, () => world.readOnly('big', () => ({ work: 5_000 })))
  const parts = [
    { key: 'big', program: () => ({ reply: String(world.runs) }) },
    { key: 'other', program: () => ({ reply: 'x'.repeat(2_000_000) }) },
  ]
  const [[place, long]] = await world.wait(Promise.all([world.bundle(parts, null), ...flood]))
  expect(Number(place)).toBeLessThan(5)
  expect(long?.length).toBe(2_000_000)
})
