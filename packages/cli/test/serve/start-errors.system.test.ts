// A cause that keeps `quorate serve` from starting gives one clear line and the right exit code, and loses nothing. The node
// starts once the cause is gone.
import { execFileSync } from 'node:child_process'
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { binPath } from '../../src/bin-path.ts'
import { exitCodes } from '../../src/exit-code.ts'
import { freePort, quorate, type Running, start, until } from '../support/shell.ts'

let root: string
let data: string
let running: Running[]
let mounts: string[]

beforeEach(() => {
  root = mkdtempSync(path.join(tmpdir(), 'quorate-start-'))
  data = path.join(root, 'data')
  running = []
  mounts = []
})

afterEach(async () => {
  for (const { child, exit } of running) {
    child.kill('SIGKILL')
    await exit
  }
  for (const mount of mounts) execFileSync('umount', [mount])
  rmSync(root, { recursive: true, force: true })
})

async function flags(
  change: { id?: string; listen?: string; settings?: readonly string[] } = {},
): Promise<string[]> {
  const {
    id = 'n1',
    listen = `127.0.0.1:${await freePort()}`,
    settings = ['--segment-bytes', '65536'],
  } = change
  const peer = `127.0.0.1:${await freePort()}`
  const bootstrap = ['--bootstrap', `${id}=${peer}`, '--shards', '1']
  return [
    'serve',
    '--id',
    id,
    '--data',
    data,
    '--listen',
    listen,
    '--peer-listen',
    peer,
    ...bootstrap,
    ...settings,
  ]
}

/** Starts a node and waits until a client is served. */
async function serving(args: readonly string[]): Promise<{ node: Running; endpoint: string }> {
  const node = start([process.execPath, binPath, ...args])
  running.push(node)
  const endpoint = args[args.indexOf('--listen') + 1] ?? ''
  await until(
    async () => {
      expect(node.child.exitCode, node.err()).toBe(null)
      const got = await quorate('get', 'nothing', '--endpoints', endpoint, '--timeout', '1s')
      return got.code === exitCodes.notFound ? true : undefined
    },
    () => node.err(),
    60_000,
  )
  return { node, endpoint }
}

async function stop({ child, exit }: Running): Promise<void> {
  child.kill('SIGTERM')
  expect(await exit).toBe(exitCodes.done)
}

/** Runs a node, stores a value, and stops it. */
async function withValue(settings?: readonly string[]): Promise<void> {
  const { node, endpoint } = await serving(await flags(settings === undefined ? {} : { settings }))
  expect((await quorate('set', 'kept', 'value', '--endpoints', endpoint)).code).toBe(exitCodes.done)
  await stop(node)
}

async function expectKept(settings?: readonly string[]): Promise<void> {
  const { node, endpoint } = await serving(await flags(settings === undefined ? {} : { settings }))
  expect((await quorate('get', 'kept', '--endpoints', endpoint)).out).toBe('value\n')
  await stop(node)
}

async function expectRefused(
  args: readonly string[],
  words: RegExp,
  code: number = exitCodes.failed,
): Promise<void> {
  const { code: ended, err, out } = await quorate(...args)
  const errors = err.split('\n').filter((line) => line.startsWith('error:'))
  expect(errors).toEqual([expect.stringMatching(words)])
  expect([ended, out]).toEqual([code, ''])
}

describe('the data directory', () => {
  test('a data directory that is in use is refused, and the running node keeps serving', async () => {
    const { node, endpoint } = await serving(await flags())
    await expectRefused(await flags(), /IN_USE.*held by process/)
    expect((await quorate('set', 'a', '1', '--endpoints', endpoint)).code).toBe(exitCodes.done)
    await stop(node)
  })

  test('a foreign, newer or damaged data directory is refused unchanged, and opens once it is repaired (A8)', async () => {
    await withValue()
    const file = path.join(data, 'node.json')
    const whole = readFileSync(file, 'utf8')
    await expectRefused(
      await flags({ id: 'n2' }),
      /WRONG_IDS.*belongs to node n1, not n2/,
      exitCodes.needsCare,
    )
    expect(readFileSync(file, 'utf8')).toBe(whole)
    for (const [bytes, words] of [
      [whole.replace(/"format": \d+/, '"format": 99'), /NEWER_FORMAT.*format 99/],
      [whole.replace(/"boot": \d+/, '"boot": 77'), /DAMAGED.*node\.json/],
      [whole.slice(0, 20), /DAMAGED.*node\.json/],
    ] as const) {
      writeFileSync(file, bytes)
      await expectRefused(await flags(), words, exitCodes.needsCare)
      expect(readFileSync(file, 'utf8')).toBe(bytes)
    }
    rmSync(file)
    await expectRefused(await flags(), /DAMAGED.*node\.json is missing/, exitCodes.needsCare)
    writeFileSync(file, whole)
    await expectKept()
  })
})

test('a node names the port that is in use, and then starts from the same directory on another port', async () => {
  await withValue()
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  await expectRefused(await flags({ listen: `127.0.0.1:${port}` }), new RegExp(`EADDRINUSE.*${port}`))
  const http = ['--http', `127.0.0.1:${port}`]
  await expectRefused([...(await flags()), ...http], new RegExp(`cannot start.*EADDRINUSE.*${port}`))
  await new Promise((resolve) => server.close(resolve))
  await expectKept()
})

test('serve refuses contradictory flags with exit code 2, and writes nothing', async () => {
  const base = ['serve', '--id', 'n1', '--data', data, '--listen', '127.0.0.1:7400']
  const wrong: readonly (readonly [readonly string[], RegExp])[] = [
    [['--peer-listen', '127.0.0.1:7500', '--bootstrap', 'n1=a:1', '--join', 'b:2'], /--bootstrap.*--join/],
    [['--peer-listen', '127.0.0.1:7400', '--bootstrap', 'n1=a:1'], /both 127\.0\.0\.1:7400/],
    [['--peer-listen', '127.0.0.1'], /not host:port/],
    [['--peer-listen', '127.0.0.1:65536'], /not host:port/],
    [['--peer-listen', 'x:1', '--bootstrap', 'n1=a:1,n1=b:2'], /names must be unique/],
    [['--peer-listen', 'x:1', '--bootstrap', 'n1=a:1,n2=a:1'], /addresses must be unique/],
    [['--peer-listen', 'x:1', '--shards', '0'], /integer from 1 to 1024/],
    [['--peer-listen', 'x:1', '--shards', '1025'], /integer from 1 to 1024/],
    [
      ['--peer-listen', '127.0.0.1:1', '--shards', '8', '--max-bytes', '64MiB'],
      /at least 96 MiB.*shards to 5/,
    ],
    [
      ['--peer-listen', '127.0.0.1:1', '--checkpoint-ms-min', '9', '--checkpoint-ms-max', '8'],
      /checkpointMsMin/,
    ],
    [['--peer-listen', '10.0.0.1:1'], /--peer-listen 10\.0\.0\.1:1 is not a loopback address/],
    [
      ['--peer-listen', '127.0.0.1:1', '--http', '0.0.0.0:0'],
      /--http 0\.0\.0\.0:0 is not a loopback address/,
    ],
    [['--peer-listen', '127.0.0.1:1', '--http', '127.0.0.1:1'], /--peer-listen and --http are both/],
    [[], /--peer-listen/],
  ]
  for (const [more, words] of wrong) await expectRefused([...base, ...more], words, exitCodes.usage)
  expect(() => readFileSync(path.join(data, 'node.json'))).toThrow(/ENOENT/)
  expect(() => readFileSync(data)).toThrow(/ENOENT/)
})

/** Whether small file systems can be mounted, which needs root. CI has to be able to, as everything is tested there. */
const mayMount = ((): boolean => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-mount-'))
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'quorate', directory], { stdio: 'ignore' })
    execFileSync('umount', [directory])
    return true
  } catch {
    return false
  } finally {
    rmSync(directory, { recursive: true })
  }
})()

test('CI can mount file systems, so the file system tests are not skipped there', () => {
  expect(mayMount || process.env['CI'] !== 'true').toBe(true)
})

/** Mounts a file system of its own for the data directory. */
function mountData(bytes: number): void {
  mkdirSync(data)
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'quorate', data])
  mounts.push(data)
}

/** Takes every byte that is left. */
function fill(file: string): void {
  const descriptor = openSync(file, 'w')
  try {
    for (let bytes = 1_048_576; bytes >= 1; bytes = Math.floor(bytes / 2))
      try {
        for (;;) writeSync(descriptor, Buffer.alloc(bytes))
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
      }
  } finally {
    closeSync(descriptor)
  }
}

const MIB = 1_048_576
const roomy = ['--segment-bytes', `${8 * MIB}`]

describe('the file system', () => {
  beforeEach(({ skip }) => skip(!mayMount, 'only root may mount a small file system'))

  test('on a full disk, a node frees its ballast, serves reads, and refuses writes until there is space (G10)', async () => {
    mountData(80 * MIB)
    await withValue(roomy)
    const filler = path.join(data, 'filler')
    fill(filler)
    const { node, endpoint } = await serving(await flags({ settings: roomy }))
    expect((await quorate('get', 'kept', '--endpoints', endpoint)).out).toBe('value\n')
    const refused = await quorate('set', 'more', '1', '--endpoints', endpoint)
    expect([refused.code, refused.err]).toEqual([exitCodes.failed, expect.stringContaining('DISK_FULL')])
    rmSync(filler)
    await until(
      async () =>
        (await quorate('set', 'more', '1', '--endpoints', endpoint)).code === 0 ? true : undefined,
      () => node.err(),
    )
    await stop(node)
    await expectKept(roomy)
  })

  test('on a full disk without a ballast, a node refuses to start with NO_SPACE and loses no data (G10)', async () => {
    mountData(80 * MIB)
    await withValue(roomy)
    rmSync(path.join(data, 'ballast'))
    const filler = path.join(data, 'filler')
    fill(filler)
    await expectRefused(await flags({ settings: roomy }), /NO_SPACE/)
    rmSync(filler)
    await expectKept(roomy)
  })

  test('a node refuses to start on a read-only file system, and starts once the file system is writable', async () => {
    mountData(80 * MIB)
    await withValue(roomy)
    execFileSync('mount', ['-o', 'remount,ro', data])
    await expectRefused(await flags({ settings: roomy }), /READ_ONLY/)
    execFileSync('mount', ['-o', 'remount,rw', data])
    await expectKept(roomy)
  })
})

test('serve reports an unreadable admin token as a usage error, with its hint', async () => {
  // Not even root can read a directory as a file.
  mkdirSync(path.join(data, 'admin-token'), { recursive: true })
  const ended = await quorate(...(await flags()))
  expect(ended.code).toBe(exitCodes.usage)
  expect(ended.err).toMatch(/^error: cannot read this node's admin token: .*\nhint: .*chown -R/m)
})
