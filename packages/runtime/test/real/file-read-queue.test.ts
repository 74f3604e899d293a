// Opening a FIFO blocks its thread until the FIFO has a writer, so it stands for a call that a slow disk keeps waiting.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { setImmediate } from 'node:timers/promises'
import type { Worker } from 'node:worker_threads'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createRealDisk } from '../../src/index.ts'
import { poolShare, FileReadQueue } from '../../src/real/file-read-queue.ts'
import { threadPoolSize } from '../../src/real/thread-pool.ts'

const SHARE = poolShare(await threadPoolSize())
const CONTENT = Buffer.from(Array.from({ length: 256 }, (_, at) => at))
/** A request that the worker returns to the pool. */
const UNREADABLE = { file: '', position: 0, length: 1 }
let [directory, fifo, values] = ['', '', '']

beforeEach(() => {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-reads-'))
  ;[fifo, values] = [path.join(directory, 'fifo'), path.join(directory, 'values')]
  execFileSync('mkfifo', [fifo])
  fs.writeFileSync(values, CONTENT)
})
afterEach(() => {
  vi.restoreAllMocks()
  fs.rmSync(directory, { recursive: true, force: true })
})

const times = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at))

/** Runs `work` while the calls of `blocked` wait for the FIFO, and then lets them end. */
async function whileBlocked(
  blocked: readonly Promise<unknown>[],
  work: () => Promise<unknown>,
): Promise<void> {
  // The blocked calls enter the pool first.
  await setImmediate()
  let isDone = false
  const done = work().finally(() => (isDone = true))
  done.catch(() => {})
  try {
    await vi.waitUntil(() => isDone, { timeout: 4_000, interval: 5 })
  } finally {
    const writer = fs.openSync(fifo, 'r+')
    await Promise.allSettled(blocked)
    fs.closeSync(writer)
  }
  await done
}

/** Each read opens the FIFO, and then fails, because a FIFO has no positions. */
const openFifos = (count: number): Promise<unknown>[] =>
  times(count, async () => {
    const file = await createRealDisk().openForReading(fifo)
    await file.read([new Uint8Array(1)], 0).catch(() => {})
    await file.close()
  })

async function syncLog(): Promise<void> {
  const log = createRealDisk().create(path.join(directory, 'log'))
  log.write([CONTENT], 0)
  await log.datasync().finally(() => log.close())
}

test('a sync does not wait for the slow reads of several disks', async () => {
  const files = await Promise.all(times(3, () => createRealDisk().openForReading(values)))
  // The first read of a file opens it.
  for (const file of files) await file.read([new Uint8Array(1)], 0)
  const { readv } = fs
  const slowRead = (...call: Parameters<typeof readv>): void =>
    fs.open(fifo, 'r', (_, descriptor) => fs.close(descriptor, () => readv(...call)))
  vi.spyOn(fs, 'readv').mockImplementation(slowRead)
  const reads = files.flatMap((file) => times(32, (at) => file.read([new Uint8Array(1)], at)))
  await whileBlocked(reads, syncLog)
  expect(await Promise.all(reads)).toEqual(times(96, () => 1))
  for (const file of files) await file.close()
})

test('a sync does not wait for files that are slow to open', async () => {
  const opened = openFifos(32)
  await whileBlocked(opened, syncLog)
  await expect(Promise.all(opened)).resolves.toHaveLength(32)
})

test('the worker opens and reads files while the reads have no free thread in the pool', async () => {
  const buffers = times(32, () => [Buffer.alloc(2), Buffer.alloc(0), Buffer.alloc(3)])
  await whileBlocked(openFifos(SHARE), async () => {
    const file = await createRealDisk().openForReading(values)
    expect(await Promise.all(buffers.map((parts, at) => file.read(parts, at)))).toEqual(times(32, () => 5))
    await file.close()
  })
  expect(buffers.map((parts) => Buffer.concat(parts))).toEqual(
    times(32, (at) => CONTENT.subarray(at, at + 5)),
  )
})

test('the worker leaves no descriptor open, and borrows the descriptor of an open file', async () => {
  const disk = createRealDisk()
  const [unopened, open] = [await disk.openForReading(values), await disk.openForReading(values)]
  await open.read([new Uint8Array(1)], 0)
  const nextDescriptor = (): number => {
    const descriptor = fs.openSync(directory, 'r')
    fs.closeSync(descriptor)
    return descriptor
  }
  await whileBlocked(openFifos(SHARE), async () => {
    // The first read starts the worker, whose event loop has descriptors too.
    await unopened.read([new Uint8Array(1)], 0)
    const before = nextDescriptor()
    await unopened.read([new Uint8Array(1)], 0)
    expect(nextDescriptor()).toBeLessThanOrEqual(before)
    fs.rmSync(values)
    expect(await open.read([new Uint8Array(9)], 0)).toBe(9)
  })
  await Promise.all([unopened.close(), open.close()])
})

test('concurrent first reads open a file once, and a failure to open it is not kept', async () => {
  const late = path.join(directory, 'late')
  const file = await createRealDisk().openForReading(late)
  await expect(file.read([new Uint8Array(1)], 0)).rejects.toMatchObject({ code: 'ENOENT' })
  fs.renameSync(values, late)
  const [open, close] = [vi.spyOn(fs, 'open'), vi.spyOn(fs, 'close')]
  expect(await Promise.all(times(9, (at) => file.read([new Uint8Array(1)], at)))).toEqual(times(9, () => 1))
  await file.close()
  expect([open.mock.calls.length, close.mock.calls.length]).toEqual([1, 1])
})

test('a call that fails or ends early in the worker has the same result as in the pool', async () => {
  const disk = createRealDisk()
  const [file, folder] = [await disk.openForReading(values), await disk.openForReading(directory)]
  const missing = await disk.openForReading(path.join(directory, 'missing'))
  const blocked = openFifos(SHARE)
  await setImmediate()
  const results = Promise.allSettled([
    file.read([new Uint8Array(9)], CONTENT.length - 4),
    folder.read([new Uint8Array(9)], 0),
    missing.read([new Uint8Array(9)], 0),
  ])
  // The worker takes calls in their order, so it has tried the others when it answers this one.
  await whileBlocked(blocked, () => file.read([new Uint8Array(1)], 0))
  expect(await results).toMatchObject([
    { value: 4 },
    { reason: { code: 'EISDIR' } },
    { reason: { code: 'ENOENT' } },
  ])
  await Promise.all([file.close(), folder.close(), missing.close()])
})

test('if the worker ends, the pool makes the waiting calls and all later ones', async () => {
  const started = new Promise<Worker>((resolve) => process.once('worker', resolve))
  const queue = new FileReadQueue(threadPoolSize())
  const ended = started.then((worker) => worker.terminate())
  const run = () => Promise.all(times(SHARE + 2, (at) => queue.run(UNREADABLE, () => ended.then(() => at))))
  expect([await run(), await run()]).toEqual(times(2, () => times(SHARE + 2, (at) => at)))
})

/** Reads one byte while the queue has no free thread in the pool. Resolves with the worker that this has started. */
async function readInNewWorker(queue: FileReadQueue, whileWaiting = () => {}): Promise<Worker> {
  const started = new Promise<Worker>((resolve) => process.once('worker', resolve))
  const descriptor = fs.openSync(values, 'r')
  let free: (count: number) => void
  const freed = new Promise<number>((resolve) => (free = resolve))
  const blocked = times(SHARE, () => queue.run(UNREADABLE, () => freed))
  const read = queue.run({ file: descriptor, position: 7, length: 1 }, () => freed)
  whileWaiting()
  expect(await read.finally(() => (free(0), fs.closeSync(descriptor)))).toEqual(Uint8Array.of(7).buffer)
  await Promise.all(blocked)
  return started
}

test('the worker keeps the process alive only while a call waits', async () => {
  const ports = () => process.getActiveResourcesInfo().filter((name) => name === 'MessagePort').length
  const before = ports()
  const worker = await readInNewWorker(new FileReadQueue(threadPoolSize()), () =>
    expect(ports()).toBeGreaterThan(before),
  )
  expect(ports()).toBe(before)
  await worker.terminate()
})

test('an idle worker ends, and the next waiting call starts another one', async () => {
  const queue = new FileReadQueue(threadPoolSize(), 1)
  const readUntilIdle = async (): Promise<Worker> => {
    const worker = await readInNewWorker(queue)
    await once(worker, 'exit')
    return worker
  }
  expect(await readUntilIdle()).not.toBe(await readUntilIdle())
})

test('reads leave two threads of the pool free, but always get one', () => {
  expect([4, 12, 3, 1].map(poolShare)).toEqual([2, 10, 1, 1])
})
