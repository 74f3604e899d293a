// Takes each kind of file in a data directory through five events, on a real disk with LevelDB (docs/internals/storage.md, "Recovery").
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import path from 'node:path'
import workerThreads from 'node:worker_threads'
import zlib from 'node:zlib'
import { type Cache, connect } from '@quorate/client'
import { createNode, type NodeEvent, type QuorateNode } from '@quorate/node'
import { ACCEPT_LOSS_FILE } from '@quorate/storage'
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest'

// A worker thread would take some reads of value files, and `spoil` cannot reach those. Without the class, the pool makes all reads.
// `vi.mock` would not reach the packages' sources, which Node loads itself in a tier.
const { Worker } = workerThreads
Object.assign(workerThreads, { Worker: undefined })
syncBuiltinESMExports()
afterAll(() => {
  Object.assign(workerThreads, { Worker })
  syncBuiltinESMExports()
})

/**
 * Each cell is one of these outcomes, and after a colon the text that the message must contain. `FILE` stands for the file's name.
 * - `serves`: the node starts, and every key has its value.
 * - `DAMAGED` or `EIO`: the start fails with this code.
 * - `quarantines`: the node runs, and has given up at least one replica.
 *
 * In the last column, the file is missing for one start, and then put back.
 */
const events = ['missing', 'short', 'a flipped bit', 'EIO', 'put back'] as const
// prettier-ignore
const table: Record<string, readonly string[]> = {
  // kind                missing           short             a flipped bit        EIO                  put back
  'node.json':          ['DAMAGED: FILE',  'DAMAGED: FILE',  'DAMAGED: FILE',     'EIO: FILE',         'serves'],
  'older segment':      ['DAMAGED: FILE',  'DAMAGED: FILE',  'quarantines: FILE', 'quarantines: FILE', 'serves'],
  'newest segment':     ['DAMAGED: FILE',  'DAMAGED: FILE',  'quarantines: FILE', 'quarantines: FILE', 'serves'],
  'unused segment':     ['serves',         'serves',         'serves',            'serves',            'serves'],
  'state/CURRENT':      ['DAMAGED: FILE',  'DAMAGED: FILE',  'DAMAGED: FILE',     'EIO: FILE',         'serves'],
  'state/MANIFEST-*':   ['DAMAGED: FILE',  'DAMAGED: FILE',  'DAMAGED: FILE',     'EIO: FILE',         'serves'],
  'state/*.ldb':        ['DAMAGED: FILE',  'DAMAGED: FILE',  'DAMAGED: FILE',     'EIO: FILE',         'serves'],
  'state/*.log':        ['DAMAGED: FILE',  'DAMAGED: *.log', 'DAMAGED: *.log',    'EIO: FILE',         'serves'],
  'state/values/*.val': ['DAMAGED: FILE',  'DAMAGED: FILE',  'quarantines: FILE', 'quarantines: FILE', 'serves'],
  'state/one-version':  ['serves',         'serves',         'serves',            'EIO: FILE',         'serves'],
  'state/LO*':          ['serves',         'serves',         'serves',            'serves',            'serves'],
  'lives':              ['serves',         'DAMAGED: FILE',  'DAMAGED: FILE',     'EIO: FILE',         'serves'],
  'founding':           ['serves',         'DAMAGED: FILE',  'DAMAGED: FILE',     'EIO: FILE',         'serves'],
  'met':                ['serves',         'serves',         'serves',            'EIO: FILE',         'serves'],
  'map':                ['serves',         'serves',         'serves',            'EIO: FILE',         'serves'],
  'plan':               ['serves',         'serves',         'serves',            'EIO: FILE',         'serves'],
  'filling':            ['serves',         'serves',         'serves',            'EIO: FILE',         'serves'],
  'ballast':            ['serves',         'serves',         'serves',            'EIO: FILE',         'serves'],
  'lock':               ['serves',         'serves',         'serves',            'EIO: FILE',         'serves'],
  'guard/*':            ['serves',         'serves',         'serves',            'serves',            'serves'],
}

const root = fs.realpathSync(fs.mkdtempSync(path.join(tmpdir(), 'quorate-files-')))
const [original, directory] = [path.join(root, 'original'), path.join(root, 'data')]
const entries = Array.from({ length: 30 }, (_, at) => [`k${at}`, `<${at}>`.padEnd(8_000, '.')] as const)
const LIVE_VALUE = '<20>...'
const settings = { segmentBytes: 65_536, retainBytes: 131_072, checkpointMsMin: 10, checkpointMsMax: 50 }

interface Running {
  readonly node: QuorateNode
  readonly cache: Cache
  readonly log: readonly NodeEvent[]
}

async function withNode<Result>(
  dataDirectory: string,
  use: (running: Running) => Promise<Result>,
): Promise<Result> {
  const log: NodeEvent[] = []
  const node = createNode({ name: 'n1', dataDirectory, shards: 1, settings, log: (event) => log.push(event) })
  await node.start()
  const cache = await connect(node.endpoint, { timeout: 30_000, lazy: true })
  try {
    return await use({ node, cache, log })
  } finally {
    await cache.close({ timeout: 1 })
    await node.stop()
  }
}

/** The second start makes LevelDB write a table. The log then drops entries, so that the node depends on its newest checkpoints. */
beforeAll(async () => {
  for (const some of [entries.slice(0, 5), entries.slice(5)])
    await withNode(original, async ({ node, cache }) => {
      for (const [key, value] of some) await cache.set(key, value)
      const shard = () => node.status().shards.find(({ group }) => group === 1)
      await vi.waitUntil(() => shard().checkpointIndex === shard().lastIndex, 30_000)
      if (some.length > 5) await vi.waitUntil(() => shard().firstIndex > 10, 30_000)
    })
  // A node may stop before it has preallocated its next segment.
  const next = String(Math.floor(nodeFile().logPosition / 2 ** 32) + 1).padStart(8, '0')
  fs.writeFileSync(path.join(original, 'log', `log-${next}.seg`), Buffer.alloc(settings.segmentBytes))
  // Only a node that has joined a cluster has the first of these files, and only a killed node leaves the second.
  const filling = Buffer.alloc(5)
  filling.writeUInt32LE(zlib.crc32(filling.subarray(4), zlib.crc32(nodeFile().dirId)))
  fs.writeFileSync(path.join(original, 'filling'), filling)
  const holder = { pid: 2 ** 30, started: '1', machineBoot: 'an earlier one', nonce: 'aa' }
  fs.writeFileSync(path.join(original, 'lock'), JSON.stringify(holder))
})
afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
  fs.rmSync(directory, { recursive: true, force: true })
})
afterAll(() => fs.rmSync(root, { recursive: true, force: true }))

const nodeFile = () => JSON.parse(fs.readFileSync(path.join(original, 'node.json'), 'utf8'))

function allFiles(): string[] {
  const names = fs.readdirSync(original, { recursive: true, encoding: 'utf8' })
  return names.filter((name) => fs.statSync(path.join(original, name)).isFile()).toSorted()
}

/** Returns the files of a kind. The events strike the first. */
function filesOf(kind: string): string[] {
  const segments = allFiles().filter((name) => name.endsWith('.seg'))
  const { logPosition } = nodeFile()
  const newest = segments.findIndex(
    (name) => Number(/\d+/.exec(name)[0]) === Math.floor(logPosition / 2 ** 32),
  )
  if (kind === 'older segment') return segments.slice(0, newest).toReversed()
  if (kind === 'newest segment') return [segments[newest]]
  if (kind === 'unused segment') return segments.slice(newest + 1)
  const pattern = new RegExp(`^${kind.replaceAll('.', '\\.').replace('*', '[^/]*')}$`)
  const hasValue = (name: string) => Number(fs.readFileSync(path.join(original, name)).includes(LIVE_VALUE))
  const names = allFiles().filter((name) => pattern.test(name))
  return names.toSorted((one, other) => hasValue(other) - hasValue(one))
}

/** Starts the node, reads every key, and returns the outcome with its message. */
async function start(): Promise<readonly [outcome: string, message?: string]> {
  const read = async ({ node, cache, log }: Running) => {
    const quarantine = () => log.find(({ code }) => code === 'replica_condemned')
    let values: unknown = null
    void Promise.all(entries.map(([key]) => cache.get(key))).then(
      (found) => (values = found),
      () => {},
    )
    void node.halted.then((error) => (values = error))
    await vi.waitUntil(() => values ?? quarantine(), { timeout: 30_000, interval: 5 })
    if (quarantine() !== undefined) return ['quarantines', String(quarantine().reason)] as const
    expect(values).toEqual(entries.map(([, value]) => value))
    return ['serves'] as const
  }
  return withNode(directory, read).catch((error) => {
    if (error.code === undefined) throw error
    return [error.code, error.message]
  })
}

/** Makes Node's reads of this byte fail, as a bad sector does. LevelDB's own reads are out of reach, but the node reads its files first. */
function spoil(file: string, at: number): void {
  const { ino } = fs.statSync(file)
  const error = () => Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' })
  const isBad = (descriptor: number, from: number, length: number) =>
    fs.fstatSync(descriptor).ino === ino &&
    from <= at &&
    at < from + length &&
    fs.existsSync(file) &&
    fs.statSync(file).ino === ino
  const { readFileSync, readSync, readv } = fs
  const { open, readFile } = fs.promises
  vi.spyOn(fs, 'readSync').mockImplementation((descriptor, bytes, offset, length, from) => {
    if (isBad(descriptor, from, length)) throw error()
    return readSync(descriptor, bytes, offset, length, from)
  })
  vi.spyOn(fs, 'readFileSync').mockImplementation((name, options) => {
    if (name === file) throw error()
    return readFileSync(name, options)
  })
  vi.spyOn(fs, 'readv').mockImplementation((descriptor, buffers, from, done) => {
    const length = buffers.reduce((sum, { byteLength }) => sum + byteLength, 0)
    return isBad(descriptor, from, length)
      ? setImmediate(() => done(error()))
      : readv(descriptor, buffers, from, done)
  })
  vi.spyOn(fs.promises, 'readFile').mockImplementation((name, options) =>
    name === file ? Promise.reject(error()) : readFile(name, options),
  )
  vi.spyOn(fs.promises, 'open').mockImplementation(async (name, flags) => {
    const handle = await open(name, flags)
    return name === file ? Object.assign(handle, { read: () => Promise.reject(error()) }) : handle
  })
  syncBuiltinESMExports()
}

/** Returns a byte that the node needs. A value file also has garbage, and a segment has padding and a blank end. */
function placeIn(file: string, bytes: Buffer): number {
  return file.endsWith('.val') ? bytes.indexOf(LIVE_VALUE) : Math.min(40, bytes.length >> 1)
}

async function strike(event: (typeof events)[number], file: string): Promise<void> {
  const bytes = fs.readFileSync(file)
  const at = placeIn(file, bytes)
  if (event === 'short') return fs.truncateSync(file, at)
  if (event === 'EIO') return spoil(file, at)
  if (event === 'a flipped bit')
    return fs.writeFileSync(
      file,
      bytes.map((byte, index) => (index === at ? byte ^ 1 : byte)),
    )
  fs.rmSync(file)
  if (event === 'missing') return
  await start()
  fs.writeFileSync(file, bytes)
}

const valueFiles = (): string[] => fs.readdirSync(path.join(directory, 'state', 'values'))

test('the table has a row for every file that a start may read', () => {
  expect(Object.keys(table).flatMap(filesOf).toSorted()).toEqual(allFiles())
})

describe.each(Object.entries(table))('%s', (kind, cells) => {
  test.each(events.map((event, at) => [event, cells[at]] as const))('%s: %s', async (event, cell) => {
    fs.cpSync(original, directory, { recursive: true })
    const [name] = filesOf(kind)
    await strike(event, path.join(directory, name))
    const before = valueFiles()
    const [expected, named = ''] = cell.replace('FILE', path.basename(name)).split(': ')
    const [outcome, message = ''] = await start()
    expect([outcome, message]).toEqual([expected, expect.stringContaining(named)])
    const hasRun = outcome === 'serves' || outcome === 'quarantines'
    expect(hasRun ? before : valueFiles(), 'a failed start removes no value file').toEqual(before)
  })
})

/** Does what the message of the next start advises, and expects that this start and the next one run without the lost replicas. */
async function expectAcceptedLoss(): Promise<void> {
  const accepted = path.join(directory, ACCEPT_LOSS_FILE)
  expect((await start())[1]).toContain(`create the empty file ${accepted}`)
  fs.writeFileSync(accepted, '')
  expect((await start())[0]).toBe('quarantines')
  expect(fs.existsSync(accepted)).toBe(false)
  expect((await start())[0]).toBe('quarantines')
}

function loseOne(kind: string): string {
  fs.cpSync(original, directory, { recursive: true })
  const file = path.join(directory, filesOf(kind)[0])
  fs.rmSync(file)
  return file
}

test.each(['older segment', 'newest segment', 'state/values/*.val'])(
  'the message about a lost %s names a step that starts the node',
  async (kind) => {
    loseOne(kind)
    await expectAcceptedLoss()
  },
)

test('the messages about a lost log of LevelDB name steps that start the node', async () => {
  const file = loseOne('state/*.log')
  expect((await start())[1]).toContain('create it as an empty file')
  fs.writeFileSync(file, '')
  await expectAcceptedLoss()
})
