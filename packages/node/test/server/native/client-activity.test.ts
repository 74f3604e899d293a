// What a node reports about the work of a connection, to operators and to the links of nodes.
import { encodeClientFrame, limits } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import { bytes, ProgramWorld, type TestProgram } from '../../support/program-world.ts'

test('a link gets the work of each program without its waiting, and other clients get none', async () => {
  const world = await ProgramWorld.start()
  const { client, leader } = world
  const { clock } = leader.process
  const virtualMs = clock.monotonicMs.bind(clock)
  let workedMs = 0
  vi.spyOn(clock, 'monotonicMs').mockImplementation(() => virtualMs() + workedMs)
  const working =
    (ms: number, yields = 0): TestProgram =>
    () => ((workedMs += ms), { yields })
  const workOf = async (sent: Promise<unknown>): Promise<number[] | undefined> => {
    await world.wait(sent)
    return [...client.replies.values()].at(-1)[0].answers[0].result.workUs
  }
  expect(await workOf(world.write('a', working(1)))).toBeUndefined()
  client.raw(encodeClientFrame({ type: 'nodeLink', node: 'n9' }))
  expect(await workOf(world.write('a', working(2, 20)))).toEqual([2_000])
  expect(await workOf(world.write('a', working(2), { sequence: 2 })), 'a retry does not run').toEqual([0])
  const parts = [3, 0, 1].map((ms) => ({ key: 'a', program: working(ms) }))
  expect(await workOf(world.bundle(parts))).toEqual([3_000, 0, 1_000])
  expect(await workOf(world.bundle(parts, null))).toEqual([3_000, 0, 1_000])
  expect(await workOf(world.readOnly('a', working(4, 1_000))), 'a discarded run').toEqual([4_000])
  expect((await workOf(world.large('a', working(5))))[0]).toBeGreaterThanOrEqual(5_000)
  vi.spyOn(clock, 'monotonicMs').mockImplementation(() => virtualMs() + (workedMs += 0.01))
  const slots = new Uint8Array(limits.slots / 8).fill(1, 0, 1)
  const scan = { group: 1, slots, after: bytes(''), prefix: bytes(''), limit: 9, returns: 'keys' }
  const page = client.request((requestId) => ({ type: 'scan', requestId, section: scan }))
  expect((await workOf(page))[0]).toBeGreaterThan(0)
  expect(leader.node.meters.groups()[0]).toMatchObject({ link: 'n9' })

  const reader = await world.cluster.client(leader.name)
  const section = { group: 1, keys: Array.from({ length: 50 }, (_, at) => bytes(`k${at}`)) }
  await world.wait(reader.request((requestId) => ({ type: 'read', requestId, section })))
  expect(leader.node.clients().at(-1)).toMatchObject({ done: 1, operations: 50, link: null })
})

test('the status shows the names and tokens of busy clients only to an admin', async () => {
  const world = await ProgramWorld.start({ allowAdmin: false })
  const { node } = world.leader
  const identity = { protocol: 'redis', address: 'app:1', token: 'jobs', name: 'report', link: null }
  node.meters.open(() => identity).charge(1_000_000)
  await world.cluster.run(1_100)
  expect(node.status().busiestClients).toMatchObject([identity])
  const { busiestClients } = await world.wait(world.client.status())
  expect(busiestClients).toMatchObject([{ ...identity, token: null, name: null }])
})
