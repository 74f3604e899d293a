// Each case needs a process of its own, because libuv sizes its pool only once.
import { execFile } from 'node:child_process'
import process from 'node:process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const runtime = JSON.stringify(new URL('../../src/index.ts', import.meta.url).href)

/** Prints how many of 32 reads enter the pool if none of them ends. No worker takes any, as under the permission model. */
const countReads = `
  const fs = require('node:fs')
  require('node:worker_threads').Worker = undefined
  import(${runtime}).then(async ({ createRealDisk, threadPoolSize }) => {
    const file = await createRealDisk().openForReading(process.execPath)
    await file.read([new Uint8Array(1)], 0)
    let reads = 0
    fs.readv = () => (reads += 1)
    for (let at = 0; at < 32; at += 1) file.read([new Uint8Array(1)], at)
    await threadPoolSize()
    setImmediate(() => console.log(String(reads)))
  })`

const startPool = "require('node:fs').stat('.', () => {})"
/** Each call blocks a thread of the pool until the test has read the result, and closes the standard input. */
const occupyThreads = "for (let at = 0; at < 3; at += 1) require('node:fs').read(0, () => {})"
const ask = (size: string): string => `process.env.UV_THREADPOOL_SIZE = '${size}'`
const inWorker = `new (require('node:worker_threads').Worker)(${JSON.stringify(countReads)}, { eval: true, env: { UV_THREADPOOL_SIZE: '12' } })`

test.runIf(process.platform === 'linux').each([
  ['the pool has its default size', [countReads], 2],
  ['the application keeps threads busy', [occupyThreads, countReads], 2],
  ['the program enlarges the pool in time', [ask('12'), countReads], 10],
  ['the program sets the variable after the pool has started', [startPool, ask('12'), countReads], 2],
  ['the variable is empty', [ask(''), countReads], 1],
  ['only a worker thread has the variable', [inWorker], 2],
])('reads get their share of the real pool if %s', async (_, statements, share) => {
  const env = { ...process.env, UV_THREADPOOL_SIZE: undefined }
  const running = promisify(execFile)(process.execPath, ['-e', statements.join(';')], { env })
  running.child.stdout?.once('data', () => running.child.stdin?.end())
  expect(Number((await running).stdout)).toBe(share)
})
