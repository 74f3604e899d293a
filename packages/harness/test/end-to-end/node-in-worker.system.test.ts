// An application embeds its node in a worker thread, so that its own event loop cannot stall the node.
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Worker } from 'node:worker_threads'
import { type Cache, connect } from '@quorate/client'
import { expect, onTestFinished, test } from 'vitest'

/**
 * Runs a node until it gets a message. With `isSlow`, the thread pool leaves value files to the node's reading thread,
 * as if the disk were slow. That thread ends after its first answer, as it otherwise does after 30 idle seconds.
 */
const program = `
  const fs = require('node:fs')
  const { setTimeout: sleep } = require('node:timers/promises')
  const { parentPort, workerData: { entry, options, isSlow } } = require('node:worker_threads')
  const readerEnded = new Promise((resolve) =>
    process.once('worker', (reader) => reader.once('message', () => resolve(reader.terminate()))))
  const slowDown = () => {
    const { open } = fs
    fs.open = (...call) => (call[0].endsWith('.val') ? readerEnded.then(() => open(...call)) : open(...call))
  }
  import(entry).then(async ({ createNode }) => {
    const node = createNode(options)
    node.halted.then((error) => { throw error })
    if (isSlow) slowDown()
    await node.start()
    parentPort.postMessage(node.endpoint)
    parentPort.once('message', async () => {
      const isSaved = ({ checkpointIndex, lastIndex }) => checkpointIndex === lastIndex
      while (!node.status().shards.every(isSaved)) await sleep(10)
      await node.stop()
    })
  })`

const entry = new URL('../../../node/src/index.ts', import.meta.url).href
const keys = Array.from({ length: 1_200 }, (_, at) => `{page}${at}`)
const valueOf = (key: string): Buffer => Buffer.alloc(20_000, key)

/** Rejects if the node halts, or if anything keeps its thread alive after `stop`. */
async function withNode(dataDirectory: string, isSlow: boolean, use: (cache: Cache) => Promise<unknown>) {
  const settings = { checkpointMsMin: 10, checkpointMsMax: 50 }
  const options = { name: 'n1', dataDirectory, shards: 1, memory: 2 ** 22, settings }
  // The reads then use only one thread of the pool.
  const env = { UV_THREADPOOL_SIZE: '1' }
  const worker = new Worker(program, {
    eval: true,
    execArgv: [],
    env,
    workerData: { entry, options, isSlow },
  })
  onTestFinished(async () => void (await worker.terminate()))
  const [endpoint] = await once(worker, 'message')
  const exit = once(worker, 'exit')
  const cache = await connect(endpoint, { codec: 'raw', timeout: 30_000 })
  onTestFinished(() => cache.close({ timeout: 1 }))
  await Promise.race([use(cache), exit])
  await cache.close()
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A worker has no origin.
  worker.postMessage('stop')
  expect(await exit).toEqual([0])
}

test('a node in a worker thread serves its value files after its reading thread has ended', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-thread-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  await withNode(directory, false, async (cache) => {
    for (let at = 0; at < keys.length; at += 100)
      await cache.setMany(keys.slice(at, at + 100).map((key) => [key, valueOf(key)]))
  })
  await withNode(directory, true, async (cache) => {
    // The keys of each round lie in all files.
    for (let round = 0; round < 40; round += 1) {
      const some = keys.filter((_, at) => at % 40 === round)
      const values = await Promise.all(some.map((key) => cache.get<Uint8Array>(key)))
      expect(some.filter((key, at) => !valueOf(key).equals(values[at]))).toEqual([])
    }
  })
}, 120_000)
