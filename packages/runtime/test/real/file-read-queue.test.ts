// Opening a FIFO blocks its thread until the FIFO has a writer, so it stands for a call that a slow disk keeps waiting.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'
import type { Worker } from 'node:worker_threads'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createRealDisk } from '../../src/index.ts'
import { poolShare, FileReadQueue } from '../../src/real/file-read-queue.ts'

const SHARE = poolShare(process.env['UV_THREADPOOL_SIZE'])
const CONTENT = Buffer.from(Array.from({ length: 256 }, (_, at) => at))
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

const openFifos = (count: number): Promise<void>[] =>
  times(count, async () => (await createRealDisk().openForReading(fifo)).close())

async function syncLog(): Promise<void> {
  const log = createRealDisk().create(path.join(directory, 'log'))
  log.write([CONTENT], 0)
  await log.datasync().finally(() => log.close())
}

test('a sync does not wait for the slow reads of several disks', async () => {
  const { readv } = fs
  const slowRead = (...call: Parameters<typeof readv>): void =>
    fs.open(fifo, 'r', (_, descriptor) => fs.close(descriptor, () => readv(...call)))
  vi.spyOn(fs, 'readv').mockImplementation(slowRead)
  const files = await Promise.all(times(3, () => createRealDisk().openForReading(values)))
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

test('a call that fails or ends early in the worker has the same result as in the pool', async () => {
  const disk = createRealDisk()
  const [file, folder] = [await disk.openForReading(values), await disk.openForReading(directory)]
  const blocked = openFifos(SHARE)
  const results = Promise.allSettled([
    file.read([new Uint8Array(9)], CONTENT.length - 4),
    folder.read([new Uint8Array(9)], 0),
    disk.openForReading(path.join(directory, 'missing')),
  ])
  // The worker takes calls in their order, so it has tried the others when it answers this one.
  await whileBlocked(blocked, () => file.read([new Uint8Array(1)], 0))
  expect(await results).toMatchObject([
    { value: 4 },
    { reason: { code: 'EISDIR' } },
    { reason: { code: 'ENOENT' } },
  ])
  await Promise.all([file.close(), folder.close()])
})

test('if the worker ends, the pool makes the waiting calls and all later ones', async () => {
  const started = new Promise<Worker>((resolve) => process.once('worker', resolve))
  const queue = new FileReadQueue()
  const ended = started.then((worker) => worker.terminate())
  const run = () => Promise.all(times(SHARE + 2, (at) => queue.run('', () => ended.then(() => at))))
  expect([await run(), await run()]).toEqual(times(2, () => times(SHARE + 2, (at) => at)))
})

/** Reads one byte while the queue has no free thread in the pool. Resolves with the worker that this has started. */
async function readInNewWorker(queue: FileReadQueue, whileWaiting = () => {}): Promise<Worker> {
  const started = new Promise<Worker>((resolve) => process.once('worker', resolve))
  const descriptor = fs.openSync(values, 'r')
  let free: (count: number) => void
  const freed = new Promise<number>((resolve) => (free = resolve))
  const blocked = times(SHARE, () => queue.run('', () => freed))
  const read = queue.run({ descriptor, position: 7, length: 1 }, () => freed)
  whileWaiting()
  expect(await read.finally(() => (free(0), fs.closeSync(descriptor)))).toEqual(Uint8Array.of(7).buffer)
  await Promise.all(blocked)
  return started
}

test('the worker keeps the process alive only while a call waits', async () => {
  const ports = () => process.getActiveResourcesInfo().filter((name) => name === 'MessagePort').length
  const before = ports()
  const worker = await readInNewWorker(new FileReadQueue(), () => expect(ports()).toBeGreaterThan(before))
  expect(ports()).toBe(before)
  await worker.terminate()
})

test('an idle worker ends, and the next waiting call starts another one', async () => {
  const queue = new FileReadQueue(1)
  const readUntilIdle = async (): Promise<Worker> => {
    const worker = await readInNewWorker(queue)
    await once(worker, 'exit')
    return worker
  }
  expect(await readUntilIdle()).not.toBe(await readUntilIdle())
})

test('reads leave two threads of the pool free, but always get one', () => {
  expect([undefined, '12', '3', '1', ''].map(poolShare)).toEqual([2, 10, 1, 1, 1])
})
