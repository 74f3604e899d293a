// Nodes in containers with little memory, under a load of large values and under a load of mostly reads.
import { type Cache, connect } from '@quorate/client'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { binPath } from '../../../cli/src/bin-path.ts'
import { freePort, type Running, start, until } from '../../../cli/test/support/shell.ts'

const MIB = 2 ** 20
/** A node that knows of no limit holds over 700 MiB under this load, and a node that knows of it about 400 MiB. */
const LIMIT_MIB = 512
const VALUE_BYTES = 1_000_000
const VALUES = 400
/** The node needs about 30 ms for one value, so its memory grows little between two samples. */
const SAMPLE_MS = 2
/** Each write runs beside 32 reads. */
const SMALL_WRITES = 2_000
/** The log's tail may hold 4 MiB, and overlays and the history for watches hold the same writes. Shared slabs would take over 100 MiB. */
const GROWTH_MIB_MAX = 16

let directory: string
const running: Running[] = []

beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-memory-'))
})
afterEach(async () => {
  for (const { child, exit } of running.splice(0)) {
    child.kill('SIGKILL')
    await exit
  }
  rmSync(directory, { recursive: true })
})

/** Returns a field of proc_pid_status(5); NaN if the process has ended. */
function residentBytes(pid: number | undefined, field: 'RssAnon' | 'RssFile'): number {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1')
  return Number(new RegExp(`^${field}:\\s*(\\d+) kB$`, 'm').exec(status)?.[1]) * 1024
}

/**
 * Runs `load`, and returns the most memory that the process needed meanwhile: its anonymous pages, and the pages of its program.
 *
 * `VmHWM` is the wrong measure. It also counts the tables that LevelDB maps during a compaction, 100 MiB and more. A cgroup at its limit
 * drops those pages, and kills nobody for them.
 */
async function peakBytesDuring(pid: number | undefined, load: () => Promise<unknown>): Promise<number> {
  const programBytes = residentBytes(pid, 'RssFile')
  let anonymousBytes = 0
  const sample = (): void => {
    anonymousBytes = Math.max(anonymousBytes, residentBytes(pid, 'RssAnon'))
  }
  const sampling = setInterval(sample, SAMPLE_MS)
  await load().finally(() => clearInterval(sampling))
  sample()
  return programBytes + anonymousBytes
}

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`

/**
 * A container needs rights that a test may lack. So the node is told of one, and its peak is held against that. On SIGWINCH, the node
 * prints the size of the buffers that survive a garbage collection. A collection frees the buffers that the previous one has found.
 */
const PRELOAD = `
  process.constrainedMemory = () => ${LIMIT_MIB * MIB}
  process.on('SIGWINCH', () => {
    gc()
    gc()
    console.log('buffers', process.memoryUsage().arrayBuffers)
  })`

function serve(id: string, listen: string, peerListen: string, bootstrap: string, shards: number): Running {
  const preload = path.join(directory, `${id}.cjs`)
  writeFileSync(preload, PRELOAD)
  const place = [
    '--id',
    id,
    '--data',
    path.join(directory, id),
    '--listen',
    listen,
    '--shards',
    String(shards),
  ]
  const cluster = ['--peer-listen', peerListen, '--bootstrap', bootstrap]
  const command = [process.execPath, '--expose-gc', '--require', preload, binPath, 'serve']
  const node = start(['env', 'MALLOC_ARENA_MAX=2', ...command, ...place, ...cluster])
  running.push(node)
  return node
}

async function liveBufferBytes(node: Running): Promise<number> {
  const { length } = node.out()
  node.child.kill('SIGWINCH')
  const printed = await until(
    () => /^buffers (\d+)\n/m.exec(node.out().slice(length))?.[1],
    () => node.err(),
  )
  return Number(printed)
}

test.skipIf(process.platform !== 'linux')(
  'a node with many shards and large values stays within the memory limit of its container (Linux only)',
  async () => {
    const [listen, peerListen] = [await freeAddress(), await freeAddress()]
    const node = serve('n1', listen, peerListen, `n1=${peerListen}`, 32)
    await until(
      () => (node.err().includes('"code":"leads","group":32') ? true : undefined),
      () => node.err(),
    )
    const cache = await connect(`quorate://${listen}`)
    const value = Buffer.alloc(VALUE_BYTES, 'large')
    let next = 0
    const write = async (): Promise<void> => {
      for (let key = next++; key < VALUES; key = next++)
        await cache.set(`key ${key}`, value, { timeout: 60_000 })
    }
    const peakBytes = await peakBytesDuring(node.child.pid, () =>
      Promise.all(Array.from({ length: 6 }, write)),
    )
    const [status] = await cache.status()
    expect(status).toMatchObject({ status: { memory: { limitBytes: LIMIT_MIB * MIB } } })
    await cache.close()
    expect(node.child.exitCode).toBeNull()
    expect(peakBytes).toBeLessThan(LIMIT_MIB * MIB)
  },
)

test.skipIf(process.platform !== 'linux')(
  'under a load of mostly reads, leaders and followers keep few buffers alive and stay within their memory limit (Linux only)',
  async () => {
    const places: { id: string; listen: string; peerListen: string }[] = []
    for (const id of ['n1', 'n2', 'n3'])
      places.push({ id, listen: await freeAddress(), peerListen: await freeAddress() })
    const bootstrap = places.map(({ id, peerListen }) => `${id}=${peerListen}`).join(',')
    const nodes = places.map(({ id, listen, peerListen }) => serve(id, listen, peerListen, bootstrap, 6))
    const open = (): Promise<Cache> =>
      connect(
        places.map(({ listen }) => listen),
        { timeout: 60_000 },
      )
    const cache = await open()
    const readers = await Promise.all(Array.from({ length: 8 }, open))
    const pages = Array.from({ length: 4 * readers.length }, (_, at) => `page ${at}`)
    await cache.setMany(pages.map((key) => [key, 'p'.repeat(3_800)]))
    const before = await Promise.all(nodes.map(liveBufferBytes))
    // Small and medium values come from different pools.
    const load = (async (): Promise<void> => {
      for (let write = 0; write < SMALL_WRITES; write += 1)
        await Promise.all([
          cache.set(`user ${write % 100}`, 'u'.repeat(write % 2 === 0 ? 200 : 1_100)),
          ...readers.map((reader, at) => reader.getMany(pages.slice(4 * at, 4 * at + 4))),
        ])
    })()
    const peaks = await Promise.all(nodes.map(({ child }) => peakBytesDuring(child.pid, () => load)))
    const after = await Promise.all(nodes.map(liveBufferBytes))
    await Promise.all([cache, ...readers].map((client) => client.close()))
    expect(Math.max(...after.map((bytes, at) => bytes - (before[at] ?? 0))) / MIB).toBeLessThan(
      GROWTH_MIB_MAX,
    )
    expect(Math.max(...peaks)).toBeLessThan(LIMIT_MIB * MIB)
  },
)
