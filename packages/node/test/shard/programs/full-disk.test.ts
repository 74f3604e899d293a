// Programs that count as deletions on a full disk (docs/internals/storage.md, "Deletions on a full disk").
import { type ClientReply, encodeStoredReplyRequest } from '@quorate/protocol'
import type { StateStore } from '@quorate/storage'
import { ProgramRunner } from '@quorate/redis-commands'
import { expect, it, onTestFinished, vi } from 'vitest'
import { type Machine, STATE } from '../../support/machine.ts'
import { bytes, outcomeOf, ProgramWorld, put, read, type TestProgram } from '../../support/program-world.ts'

vi.setConfig({ testTimeout: 60_000 })

const MIB = 2 ** 20
/** The node keeps three eighths of such a disk free, 3 MiB. */
const DISK_BYTES = 8 * MIB
const JOB = 'j'.repeat(100_000)
const jobs = Array.from({ length: 40 }, (_, at) => `{q}${at}`)

/** Makes the store take space on the disk as LevelDB does: each row that was written stays until a merge, which takes a second. */
function chargeStoreToDisk(machine: Machine): void {
  const { states, disk } = machine
  const liveBytes = (): number => states.rows(STATE).reduce((sum, [, value]) => sum + value.length, 0)
  let fileBytes = liveBytes()
  const resize = (size: number): void => {
    disk.capacityBytes -= size - fileBytes
    fileBytes = size
  }
  const open = async (directory: string, dirId: string): Promise<StateStore> => {
    const store = await states.open(directory, dirId)
    const checkpoint = store.checkpoint.bind(store)
    store.checkpoint = async (replicas, position) => {
      for (const { value, tail } of replicas.flatMap(({ changes }) => [...changes])) {
        const length = (value?.length ?? 0) + (tail?.length ?? 0)
        // Value files are on the disk already.
        if (length < 1_000) resize(fileBytes + length)
      }
      if (disk.capacityBytes < disk.usedBytes) throw new Error('no space left on device')
      return checkpoint(replicas, position)
    }
    store.fileBytes = async (group) => (group === 1 ? fileBytes : 0)
    store.mergeFiles = async () => {
      const size = liveBytes()
      const before = fileBytes
      await new Promise<void>((resolve) => void machine.process.timers.after(1_000, resolve))
      resize(fileBytes - before + size)
      return true
    }
    return store
  }
  machine.states = { ...states, open }
}

/** Starts a cluster that holds the jobs, and then leaves each disk `freeBytes`. */
async function startFull(freeBytes: number, maxBytes = 0): Promise<ProgramWorld> {
  const log = { segmentBytes: 131_072, retainBytes: 131_072, checkpointMsMin: 20, checkpointMsMax: 100 }
  const settings = { ...log, sessionReplyBytes: 8, shardBytesMin: 1 }
  const world = await ProgramWorld.start({ settings, maxBytes })
  const { cluster } = world
  for (const key of jobs) await world.wait(world.native.set(key, JOB))
  await cluster.run(500)
  for (const machine of cluster.machines) {
    machine.crash({ powerLoss: false })
    chargeStoreToDisk(machine)
    vi.spyOn(machine.disk.disk, 'totalBytes').mockReturnValue(DISK_BYTES)
  }
  cluster.start({ settings, maxBytes })
  await cluster.run(500)
  // The nodes free their ballast and some log meanwhile.
  for (let step = 0; step < 25; step += 1) {
    for (const { disk } of cluster.machines) disk.capacityBytes = disk.usedBytes + freeBytes
    await cluster.run(100)
  }
  await world.connect()
  expect(await world.wait(world.write('n', () => ({ effects: [put('n', '1')] })))).toBe('refused DISK_FULL')
  return world
}

/**
 * Repeats a refused request, as a client does. A leader with a full disk transfers its leadership if the other nodes are the first to have
 * space again. Any other change of leader is a failure.
 */
async function retried(world: ProgramWorld, send: () => Promise<string>): Promise<string> {
  for (let tries = 0; ; tries += 1) {
    const outcome = await world.wait(send())
    if (!/OVERLOADED|NOT_LEADER/.test(outcome) || tries === 50) return outcome
    await world.cluster.run(200)
    if (!outcome.includes('NOT_LEADER')) continue
    await world.connect()
    expect(world.leader.node.measures().shards.find(({ group }) => group === 1).transfers).toBeGreaterThan(0)
  }
}

async function takeLarge(world: ProgramWorld, program: TestProgram): Promise<string> {
  let reply!: ClientReply
  const outcome = await retried(world, async () => outcomeOf((reply = await world.large('{q}', program))))
  if (outcome !== 'replyInRows') return outcome
  const request = reply.answers[0].result.reply
  const job = await retried(world, async () => outcomeOf(await world.large('{q}', request, null)))
  // A slow client releases its reply only after a checkpoint has written it.
  const release = encodeStoredReplyRequest({ action: 'release', id: request.subarray(2) })
  world.cluster.time.timers.after(150, () => void world.large('{q}', release))
  return job
}

const remove = (key: string) => ({ op: 'delete', key: bytes(key) }) as const
const pop =
  (key: string): TestProgram =>
  (host) => ({ reply: read(host, key), effects: [remove(key)], removesFirst: true })
const move =
  (key: string): TestProgram =>
  (host) => ({ effects: [remove(key), put(key.replace('q}', 'q}:'), read(host, key))], removesFirst: true })

const halted = ({ cluster }: ProgramWorld) => cluster.machines.flatMap((machine) => machine.halted ?? [])

it.each([
  ['the reserve is whole', 2.9 * MIB],
  ['other files have taken most of the reserve', 1.2 * MIB],
])('large pops drain a queue on full disks without halting a node, if %s', async (_, freeBytes) => {
  const world = await startFull(freeBytes)
  for (const key of jobs) expect((await takeLarge(world, pop(key))).replace(JOB, 'the job')).toBe('the job')
  await world.cluster.run(500)
  expect(halted(world)).toEqual([])
})

it('large pops drain a queue that has filled both its shard and the disks', async () => {
  const world = await startFull(2.9 * MIB, 1.01 * jobs.length * JOB.length)
  for (const key of jobs) expect((await takeLarge(world, pop(key))).replace(JOB, 'the job')).toBe('the job')
  expect([world.shard.evictions, halted(world)]).toEqual([0, []])
})

it('on full disks, programs share no lane, so that no deletion pays for the write of another program', async () => {
  const world = await startFull(2.9 * MIB)
  const runLane = vi.spyOn(ProgramRunner.prototype, 'runLane')
  onTestFinished(() => runLane.mockRestore())
  await world.wait(world.bundle([1, 2].map(() => ({ key: 'n', program: () => ({}) }))))
  expect(runLane).not.toHaveBeenCalled()
})

it('moves of all jobs to another key halt no node on full disks', async () => {
  const world = await startFull(2.9 * MIB)
  for (const key of jobs) expect(await retried(world, () => world.write('{q}', move(key)))).toBe('OK')
  await world.cluster.run(500)
  expect(halted(world)).toEqual([])
})

it('a pop whose reply a full disk cannot hold is refused, and its job can still be deleted', async () => {
  const world = await startFull(250_000)
  expect(await takeLarge(world, pop('{q}0'))).toBe('refused DISK_FULL')
  expect(await world.wait(world.readOnly('{q}', (host) => ({ reply: read(host, '{q}0') })))).toBe(JOB)
  expect(await world.wait(world.write('{q}', () => ({ effects: [remove('{q}0')] })))).toBe('OK')
  expect(halted(world)).toEqual([])
})

it('programs that begin with a removal and grow a little are refused before they fill the reserve', async () => {
  const world = await startFull(2.9 * MIB)
  const grow = (at: number) => () => ({ effects: [put(`{q}+${at}`, 'x'.repeat(3_900))], removesFirst: true })
  let grown = 0
  while (grown < 400 && (await world.wait(world.write('{q}', grow(grown)))) === 'OK') grown += 1
  // A quarter of the reserve is 768 KiB.
  expect(grown).toBeGreaterThan(180)
  expect(grown).toBeLessThan(210)
  expect(await world.wait(world.write('{q}', () => ({ effects: [remove('{q}0')] })))).toBe('OK')
  expect(await world.wait(world.write('{q}', grow(grown)))).toBe('OK')
})
