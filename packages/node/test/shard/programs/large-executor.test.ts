import { largeProgramLimits } from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, it, onTestFinished, vi } from 'vitest'
import { defaultSettings } from '../../../src/base/settings.ts'
import { JobServer } from '../../../src/shard/programs/large/job-server.ts'
import { LargeProgramExecutor } from '../../../src/shard/programs/large/large-executor.ts'
import { WorkerMemoryError } from '../../../src/shard/programs/large/workers.ts'

const MIB = 2 ** 20

function executorWith({
  largeProgramBytes = largeProgramLimits.bodyBytes,
  dirtyBytesMax = 256 * MIB,
  usedBytes = () => 0,
  collectNow = () => {},
}) {
  const time = new VirtualTime()
  const executor = new LargeProgramExecutor({
    settings: { ...defaultSettings, largeProgramThread: false },
    timers: time.timers,
    memorySizes: { largeProgramBytes },
    storage: { sizes: { dirtyBytesMax } },
    processMemory: { containerBytes: 512 * MIB, usedBytes, collectNow },
  })
  return { time, executor }
}

it('the limits of large programs shrink with the memory, and the log entry also with the disk', () => {
  expect(executorWith({}).executor.limits).toEqual(largeProgramLimits)
  expect(executorWith({ largeProgramBytes: 6 * MIB }).executor.limits).toMatchObject({
    replyBytes: 18 * MIB,
    entryBytes: 14 * MIB,
  })
  expect(executorWith({ dirtyBytesMax: 6 * MIB }).executor.limits.entryBytes).toBe(6 * MIB)
})

it('a job is ended when its container is nearly full, unless garbage fills it', async () => {
  const spy = vi.spyOn(JobServer.prototype, 'handle').mockReturnValue({ type: 'rows', names: [] })
  onTestFinished(() => spy.mockRestore())
  let usedBytes = 300 * MIB
  let garbageBytes = 200 * MIB
  const { time, executor } = executorWith({
    largeProgramBytes: 6 * MIB,
    usedBytes: () => usedBytes + garbageBytes,
    collectNow: () => void (garbageBytes = 0),
  })
  const failures: unknown[] = []
  executor.begin(
    { type: 'run', job: { body: new Uint8Array(1) } },
    { received: () => {}, failed: (error) => failures.push(error) },
  )
  await time.run(1_000)
  expect(failures).toEqual([])
  usedBytes = 470 * MIB
  await time.run(20)
  expect(failures).toEqual([new WorkerMemoryError(null)])
})

it.each([
  ['keeps its worker after large values', 12, 100, 1],
  ['replaces a worker whose heap has grown', 100, 100, 3],
  ['replaces its worker if half of the container is used', 12, 300, 3],
])('an executor %s', async (_, heapMib, usedMib, workers) => {
  const spy = vi.spyOn(JobServer.prototype, 'handle').mockReturnValue({ type: 'rows', names: [] })
  onTestFinished(() => spy.mockRestore())
  const { time, executor } = executorWith({ largeProgramBytes: 6 * MIB, usedBytes: () => usedMib * MIB })
  const body = new Uint8Array(10 * MIB)
  for (let job = 0; job < 3; job += 1) {
    executor.begin(
      { type: 'run', job: { body } },
      { received: () => executor.finished(heapMib * MIB), failed: () => {} },
    )
    await time.run(100)
  }
  expect(new Set(spy.mock.contexts).size).toBe(workers)
})

it.each([
  ['stays while memory allows', 40, 100, 1],
  ['ends if its heap is large', 60, 100, 2],
  ['ends if the container fills later', 40, 300, 2],
])('an idle worker %s', async (_, heapMib, laterMib, workers) => {
  const spy = vi.spyOn(JobServer.prototype, 'handle').mockReturnValue({ type: 'rows', names: [] })
  onTestFinished(() => spy.mockRestore())
  let usedMib = 100
  const { time, executor } = executorWith({ largeProgramBytes: 6 * MIB, usedBytes: () => usedMib * MIB })
  for (let job = 0; job < 2; job += 1) {
    executor.begin(
      { type: 'run', job: { body: new Uint8Array(1) } },
      { received: () => executor.finished(heapMib * MIB), failed: () => {} },
    )
    await time.run(60_000)
    usedMib = laterMib
    await time.run(60_000)
  }
  expect(new Set(spy.mock.contexts).size).toBe(workers)
})
