// A node in a container with little memory, under a load of large values.
import { connect } from '@quorate/client'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { binPath } from '../../src/bin-path.ts'
import { freePort, type Running, start, until } from '../support/shell.ts'

const MIB = 2 ** 20
/** A node that knows of no limit holds over 700 MiB under this load, and a node that knows of it about 400 MiB. */
const LIMIT_MIB = 512
const VALUE_BYTES = 1_000_000
const VALUES = 400
/** The node needs about 30 ms for one value, so its memory grows little between two samples. */
const SAMPLE_MS = 2

let directory: string
let running: Running | null = null

beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-memory-'))
})
afterEach(async () => {
  running?.child.kill('SIGKILL')
  await running?.exit
  running = null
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

test.skipIf(process.platform !== 'linux')(
  'a node with many shards and large values stays within the memory limit of its container (Linux only)',
  async () => {
    // A container needs rights that a test may lack. So the node is told of one, and its peak is held against that.
    const container = path.join(directory, 'container.cjs')
    writeFileSync(container, `process.constrainedMemory = () => ${LIMIT_MIB * MIB}`)
    const [listen, peerListen] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
    const place = ['--id', 'n1', '--data', path.join(directory, 'data'), '--listen', listen, '--shards', '32']
    const cluster = ['--peer-listen', peerListen, '--bootstrap', `n1=${peerListen}`]
    const command = [process.execPath, '--require', container, binPath, 'serve']
    const node = start(['env', 'MALLOC_ARENA_MAX=2', ...command, ...place, ...cluster])
    running = node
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
