// Bundles in clusters of real nodes (docs/internals/programs.md, "Bundles").
import { limits, programLimits } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { bytes, increment, type Part, ProgramWorld, put, read } from '../../support/program-world.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const counting = (key: string): Part => ({ key, program: increment(key) })
const reading = (key: string): Part => ({ key, program: (host) => ({ reply: read(host, key) }) })
const storing = (key: string, length: number, pinned = false): Part => ({
  key,
  program: () => ({ effects: [put(key, 'x'.repeat(length), { pinned })] }),
})

it('each bundle of a log entry gets its own reply, and its retry gets that reply from a new leader', async () => {
  const world = await ProgramWorld.start()
  const send = () =>
    world.wait(
      Promise.all([
        world.bundle(['a', 'b', 'a'].map(counting), { sequence: 1 }),
        world.write('b', increment('b'), { sequence: 2 }),
        world.bundle(['b', 'c'].map(counting), { sequence: 3 }),
      ]),
    )
  const replies = [['1', '1', '2'], '2', ['3', '1']]
  expect(await send()).toEqual(replies)
  await world.restart()
  expect(await send()).toEqual(replies)
  expect(world.runs).toBe(6)
  expect(await world.wait(world.bundle(['a', 'missing', 'b'].map(reading), null))).toEqual(['2', '', '3'])
  expect(await world.wait(world.bundle(['a', 'b', 'c'].map(counting), { sequence: 4 }))).toEqual([
    '3',
    '4',
    '2',
  ])
  await world.cluster.converged()
})

it('bundles wait for the near cache of a key that only a later program writes or reads', async () => {
  const world = await ProgramWorld.start()
  await world.cacheSilently('cached')
  const answered: string[] = []
  const send = async (name: string, replies: Promise<unknown>): Promise<void> => {
    void replies.then(() => answered.push(name))
    await world.cluster.run(30)
  }
  await send('writer', world.bundle([counting('a'), counting('cached')]))
  await send('reader', world.bundle([reading('b'), reading('cached')], null))
  await send('other', world.bundle([counting('b'), counting('c')]))
  expect(answered).toEqual(['other'])
  await world.cluster.run(limits.nearWaitMs)
  expect(answered.toSorted()).toEqual(['other', 'reader', 'writer'])
})

it('a quota counts the earlier programs of a bundle, and refuses only the program that exceeds it', async () => {
  const world = await ProgramWorld.start({ maxBytes: 100_000 })
  const bundle = [storing('a', 6_000, true), storing('b', 6_000, true), storing('c', 200_000), counting('d')]
  expect(await world.wait(world.bundle(bundle))).toEqual(['OK', 'pinnedFull', null, '1'])
  // This fits only if the reservation for the first program has been released.
  expect(await world.wait(world.bundle([storing('b', 3_000, true)]))).toEqual(['OK'])
})

it('with full disks, a bundle still deletes, and leaves out the programs that store values', async () => {
  const world = await ProgramWorld.start()
  await world.wait(world.native.set('k', 'v'))
  await world.cluster.fill(...world.cluster.machines.map(({ disk }) => disk))
  await world.cluster.run(2_000)
  await world.connect()
  const remove: Part = { key: 'k', program: () => ({ effects: [{ op: 'delete', key: bytes('k') }] }) }
  const bundle = [counting('n'), remove, reading('n'), reading('k')]
  expect(await world.wait(world.bundle(bundle))).toEqual([null, 'OK', '', ''])
})

it('a read-only bundle keeps the order of its programs, and ends after a program that yields', async () => {
  const world = await ProgramWorld.start()
  const incomplete: Part = { key: 'a', program: () => ({ reply: 'half', isComplete: false }) }
  const huge: Part = { key: 'a', program: () => ({ reply: 'x'.repeat(programLimits.replyBytes) }) }
  const yielding: Part = { key: 'a', program: () => ({ yields: 1 }) }
  const follower = { ...reading('a'), followsPrevious: true }
  const bundle = [reading('a'), follower, incomplete, follower, huge, follower, yielding, reading('b')]
  expect(await world.wait(world.bundle(bundle, null))).toEqual(['', '', 'half', null, null, null, 'tooLarge'])
  expect(world.running).toBe(0)
})

it("a read-only bundle shows a later program's key as expired only after the log clock has passed its deadline", async () => {
  const world = await ProgramWorld.start()
  await world.wait(world.native.set('k', 'v', 'always', 100))
  // The script holds back the sweep, and then extends the entry that it saw alive.
  const script = world.write('k', () => ({
    effects: [{ op: 'expire', key: bytes('k'), expiresAt: 0 }],
    yields: 300,
  }))
  await world.cluster.run(200)
  const bundle = world.bundle([reading('a'), reading('k')], null)
  expect(await world.wait(Promise.all([bundle, script]))).toEqual([['', 'v'], 'OK'])
})
