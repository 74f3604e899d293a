// Backups of a real cluster that is written to, whose slots move and whose leaders die; and what a restore may change.
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { type Cache, connect, QuorateError } from '@quorate/client'
import { type CopyAttempt, slotOf } from '@quorate/protocol'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { BackupReader } from '../../src/backup/backup-reader.ts'
import { openDestination } from '../../src/backup/destination.ts'
import { type BackupPart, FORMAT_VERSION } from '../../src/backup/format.ts'
import { EntryRateLimiter } from '../../src/backup/rate-limiter.ts'
import { hasSlot } from '../../src/backup/slot-bitmap.ts'
import { withClusterRpc } from '../../src/backup/cluster-rpc.ts'
import { emptyBackupCounts, writeBackup } from '../../src/backup/write-backup.ts'
import { anyCodec } from '../../../inspection/src/entries/any-codec.ts'
import { binPath } from '../../src/bin-path.ts'
import { connectFromHere } from '../../src/connection/container-client.ts'
import type { CliContext } from '../../src/context.ts'
import { exitCodes } from '../../src/exit-code.ts'
import { run } from '../../src/run.ts'
import { freeDevPort, type Running, start, until } from '../support/shell.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-backup-'))
const file = (name: string): string => path.join(directory, name)
let endpoints: string[]
let cluster: Running
let cache: Cache

/** Runs a command in this process, which saves the start of another one. */
async function typed(...args: string[]): Promise<{ code: number; out: string; err: string }> {
  return typedUntil(new AbortController().signal, ...args)
}

/** The same with Ctrl-C, which `signal` stands for. */
async function typedUntil(
  signal: AbortSignal,
  ...args: string[]
): Promise<{ code: number; out: string; err: string }> {
  let [out, err] = ['', '']
  const code = await run([...args, '--endpoints', endpoints.join(',')], {
    ...({} as CliContext),
    out: (text) => (out += text),
    err: (text) => (err += text),
    drainOutput: async () => true,
    signal,
    screen: { inIsTerminal: false, outIsTerminal: false, errIsTerminal: false, columns: 80, rows: 24 },
    connect: (addresses, options) => connectFromHere({}, addresses, { codec: anyCodec, ...options }),
  })
  return { code, out, err }
}

beforeAll(async () => {
  const port = await freeDevPort(3)
  endpoints = [0, 1, 2].map((index) => `127.0.0.1:${port + index}`)
  const flags = ['--port', `${port}`, '--data', file('data'), '--shards', '3']
  cluster = start([process.execPath, binPath, 'dev', ...flags])
  await until(
    () => cluster.out().includes('ready ') || undefined,
    () => `${cluster.out()}${cluster.err()}`,
    90_000,
  )
  cache = await connect(endpoints, { timeout: 30_000 })
})

afterAll(async () => {
  await cache.close()
  cluster.child.kill('SIGTERM')
  await cluster.exit
  rmSync(directory, { recursive: true, force: true })
})

/** Two pages in each of three shards. */
const KEYS = 1_200

interface Write {
  readonly value: string
  /** Null if nobody knows whether it was executed. */
  readonly version: number | null
}

/** Writes keys over and over, and remembers what each was given and when, by the order of its shard. */
class Writer {
  readonly history = new Map<string, Write[]>()
  #isOver = false
  readonly #running: Promise<unknown>[] = []

  begin(keys: readonly string[]): void {
    for (let lane = 0; lane < 8; lane += 1) this.#running.push(this.#write(keys, lane))
  }

  async end(): Promise<void> {
    this.#isOver = true
    await Promise.all(this.#running)
  }

  async set(key: string, value: string): Promise<void> {
    const version = await cache.set(key, value).catch((error: unknown) => {
      if (error instanceof QuorateError && error.outcome === 'unknown') return null
      throw error
    })
    const writes = this.history.get(key) ?? []
    this.history.set(key, [...writes, { value, version: version === null ? null : version.version }])
  }

  async #write(keys: readonly string[], lane: number): Promise<void> {
    for (let at = lane; !this.#isOver; at += 8) {
      const key = keys[at % keys.length] ?? ''
      await this.set(key, `${at} `.padEnd(900, key))
    }
  }
}

/** Returns the entries of the file's whole parts, each with its part. */
function contentOf(name: string): Map<string, { readonly version: number; readonly part: BackupPart }> {
  const reader = new BackupReader()
  const content = new Map<string, { version: number; part: BackupPart }>()
  let part: BackupPart | null = null
  let found: [string, number][] = []
  for (const item of reader.push(readFileSync(name))) {
    if (item.type === 'part') [part, found] = [item.part, []]
    if (item.type === 'entries')
      found.push(...item.entries.map(({ key, version }): [string, number] => [String(key), version]))
    if (item.type === 'partEnd' && part !== null)
      for (const [key, version] of found) content.set(key, { version, part })
  }
  reader.end()
  return content
}

test('a backup has a consistent snapshot of each shard while clients write, slots move and a leader is killed', async () => {
  const writer = new Writer()
  const keys = Array.from({ length: KEYS }, (_, at) => `k${at}`)
  for (let from = 0; from < keys.length; from += 400)
    await Promise.all(keys.slice(from, from + 400).map((key) => writer.set(key, 'first '.padEnd(900, key))))
  writer.begin(keys)

  let pages = 0
  let killed = ''
  let moved = -1
  /** Changes the cluster in the middle of shards: between two pages of the same copy. */
  const disturb = async ({ address = '', request }: CopyAttempt): Promise<void> => {
    if (request.type !== 'next') return
    pages += 1
    if (pages === 2) {
      moved = (await typed('shard', 'move', '--from', '3', '--to', '1', '--count', '200', '--yes', '--wait'))
        .code
    } else if (pages === 4) {
      const nodes = JSON.parse((await typed('nodes', '-o', 'json')).out) as {
        clientAddress: string
        pid: number
      }[]
      killed = address
      process.kill(nodes.find(({ clientAddress }) => clientAddress === address)?.pid ?? 0, 'SIGKILL')
    }
  }
  const context = { signal: new AbortController().signal }
  const counts = emptyBackupCounts()
  await withClusterRpc(context, { timeout: 30_000 }, cache, async (nodes, timeoutMs) =>
    writeBackup(
      {
        cluster: {
          ...nodes,
          request: async (attempt) => {
            await disturb(attempt)
            return nodes.request(attempt)
          },
        },
        timeoutMs,
        header: { format: FORMAT_VERSION, cluster: cache.shardMap().clusterId, createdAt: '', quorate: '' },
        select: () => null,
        rateLimiter: new EntryRateLimiter(0, () => performance.now()),
        destination: await openDestination(
          {} as Parameters<typeof openDestination>[0],
          file('busy.bak'),
          false,
        ),
      },
      counts,
    ),
  )
  await writer.end()
  expect([moved, killed !== '', counts.abandoned]).toEqual([0, true, 1])

  const content = contentOf(file('busy.bak'))
  const parts = new Set([...content.values()].map(({ part }) => part))
  const wrong = keys.filter((key) => {
    const writes = writer.history.get(key) ?? []
    const slot = slotOf(Buffer.from(key))
    const moment = [...parts].find(({ slots }) => hasSlot(slots, slot))?.lastVersion ?? 0
    const last = writes.findLast(({ version }) => version !== null && version <= moment)
    // A write of unknown outcome may be the newest one.
    return content.get(key)?.version !== last?.version && writes.every(({ version }) => version !== null)
  })
  expect(wrong).toEqual([])
  expect(content.size).toBe(keys.length)
})

test('a restore keeps existing keys, brings back deleted keys, and never makes an old version valid again', async () => {
  const lock = await cache.set('lock:1', 'mine', { evict: false, ttl: 600_000 })
  const held = await cache.lock('held')
  await cache.set('session:1', { cookie: { originalMaxAge: null } }, { ttl: 600_000 })
  await cache.set('short', 'x', { ttl: 1_500 })
  await cache.set('gone', 'before', { ttl: 600_000, evict: true })
  await cache.set('changed', 'before')
  await cache.incr('count', 7)
  const name = file('calm.bak')
  const made = await typed('backup', name, '-o', 'json')
  expect(made.code, made.err).toBe(0)
  expect(statSync(name).mode & 0o777).toBe(0o600)
  const again = await typed('backup', name)
  expect([again.code, again.err]).toEqual([exitCodes.usage, expect.stringContaining('already exists')])

  await held.release()
  await cache.set('changed', 'after')
  for (const key of ['lock:1', 'session:1', 'gone', 'count']) await cache.del(key)
  // What expires before the restore does not come back.
  await expect.poll(() => cache.get('short'), { timeout: 10_000 }).toBeUndefined()
  const first = await typed('restore', name, '-o', 'json', '--rate', '0')
  expect(first.code, first.err).toBe(0)
  expect(JSON.parse(first.out)).toMatchObject({ written: 3, leftOut: { sessions: 1, locks: 1 }, refused: {} })
  expect([await cache.get('changed'), await cache.get('gone'), await cache.incr('count')]).toEqual([
    'after',
    'before',
    8,
  ])
  expect([await cache.get('short'), await cache.get('held'), await cache.get('session:1')]).toEqual([
    undefined,
    undefined,
    undefined,
  ])
  const { expiresAt = 0 } = (await cache.getEntry('gone')) ?? {}
  expect(expiresAt).toBeGreaterThan(0)

  const chosen = ['--prefix', 'lock:', '--prefix', 'changed', '--replace']
  expect((await typed('restore', name, ...chosen)).code).toBe(0)
  expect([await cache.get('changed'), await cache.get('lock:1')]).toEqual(['before', 'mine'])
  const stolen = await cache.set('lock:1', 'mine again', { ifVersion: lock.version })
  expect(stolen).toMatchObject({ applied: false })
  expect((await cache.getEntry('lock:1'))?.version).toBeGreaterThan(lock.version + 1_000_000)
})

test('an interrupted restore resumes when it is run again, and a truncated file changes nothing', async () => {
  const keys = Array.from({ length: KEYS }, (_, at) => `k${at}`)
  const there = async (): Promise<number> =>
    [...(await cache.getMany(keys)).values()].filter((value) => value !== undefined).length
  await cache.delMany(keys)
  writeFileSync(file('cut.bak'), readFileSync(file('busy.bak')).subarray(0, -9))
  const cut = await typed('restore', file('cut.bak'))
  expect([cut.code, cut.err]).toEqual([exitCodes.failed, expect.stringContaining('is truncated')])
  expect(await there()).toBe(0)
  const interruption = new AbortController()
  const restoring = typedUntil(interruption.signal, 'restore', file('busy.bak'), '--rate', '200kB')
  await until(
    async () => (await there()) > 0 || undefined,
    () => 'nothing was restored',
  )
  interruption.abort()
  const interrupted = await restoring
  expect([interrupted.code, interrupted.err]).toEqual([
    exitCodes.interrupted,
    expect.stringMatching(
      /\d+ (?:entry was|entries were) written before this failed; run the same command again to resume/,
    ),
  ])
  expect(interrupted.err).toContain('ABORTED (unknown)')
  expect(await there()).toBeLessThan(keys.length)
  const again = await typed('restore', file('busy.bak'), '--rate', '0', '-o', 'json')
  expect(again.code, again.err).toBe(0)
  expect(await there()).toBe(keys.length)
})

test('a backup warns if its name promises compression', async () => {
  const { code, err } = await typed('backup', file('plain.gz'), '--rate', '0')
  expect([code, err]).toEqual([0, expect.stringMatching(/will not be compressed.*quorate backup - \| gzip/)])
})

test('export and import preserve deadlines and evict: false, keep existing keys and skip locks', async () => {
  await cache.set('files:dated', { id: 5n }, { ttl: 600_000, evict: false })
  await cache.set('files:kept', 1)
  const lock = await cache.lock('files:lock')
  const { expiresAt = 0 } = (await cache.getEntry('files:dated')) ?? {}
  const out = await typed('export', file('keys.jsonl'), '--prefix', 'files:', '-o', 'json')
  expect(JSON.parse(out.out)).toMatchObject({ entries: 2, locks: 1 })
  await lock.release()
  await cache.del('files:dated')
  await cache.set('files:kept', 2)
  const again = await typed('import', file('keys.jsonl'), '-o', 'json')
  const { seconds, ...counts } = JSON.parse(again.out) as { seconds: number }
  expect(counts).toMatchObject({ lines: 2, written: 1, present: 1 })
  const dated = await cache.getEntry('files:dated')
  expect([dated?.value, await cache.get('files:kept')]).toEqual([{ id: 5n }, 2])
  expect(Math.abs((dated?.expiresAt ?? 0) - expiresAt)).toBeLessThan(seconds * 1_000 + 500)
  const scanned = (await typed('scan', 'files:', '-o', 'json')).out
  const entries = JSON.parse(scanned) as { key: string; evict?: false }[]
  expect(entries.filter(({ evict }) => evict === false).map(({ key }) => key)).toEqual(['files:dated'])
})
