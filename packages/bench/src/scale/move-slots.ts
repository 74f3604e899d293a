// Measures how fast slots move to new shards, compared with simply writing the same number of bytes to three files.
import { open } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cache, ClusterView } from '@quorate/client'
import { printLine, type QuorateCluster } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { LineRunner } from '../line-runner.ts'
import { startQuorate } from '../line-systems.ts'
import { KEY_BYTES } from '../load/keys.ts'
import { residentBytesMax } from '../quorate/cluster.ts'
import { readWriteCounters } from '../quorate/server-stats.ts'
import { formatNumber } from '../report/report.ts'
import type { Results } from '../report/results.ts'

const POLL_MS = 200
const MOVE_TIMEOUT_MS = 1_800_000
const COPIES = 3
const CHUNK_BYTES = 1_048_576
const MEGABYTE = 1_000_000

/** Doubles the number of shards, so that half of all keys move. */
export async function measureMoves(
  options: BenchOptions,
  directory: string,
  results: Results,
): Promise<void> {
  const { shards, moveKeys: keys, valueBytes } = options
  const system = await startQuorate(directory, options)
  const runner = await LineRunner.start('quorate', system, directory, { ...options, keys })
  const megabytes = (keys / 2) * ((KEY_BYTES + valueBytes) / MEGABYTE)
  try {
    const before = await readWriteCounters(system)
    const moved = await system.asOperator((cache) => moveHalf(system, cache, shards))
    const logMegabytes = ((await readWriteCounters(system)).logBytes - before.logBytes) / MEGABYTE
    const copySeconds = await copy(directory, megabytes * MEGABYTE)
    const figures = { ...moved, logMegabytes, megabytes, copySeconds }
    results.addScalar({ system: 'quorate', kind: 'moves', run: 1, shards, keys, ...figures })
    printLine(
      `moving half of ${formatNumber(keys)} keys to ${shards} new shards: ${formatNumber(megabytes / moved.seconds)} MB/s ` +
        `(a synced copy to ${COPIES} files: ${formatNumber(megabytes / copySeconds)} MB/s); ` +
        `${formatNumber(logMegabytes / megabytes)} log bytes per moved byte across all nodes; ` +
        `at most ${formatNumber(moved.residentMegabytes)} MB of memory in a node, ${formatNumber(moved.residentBefore)} before`,
    )
  } finally {
    await runner.stop()
  }
}

async function moveHalf(
  cluster: QuorateCluster,
  cache: Cache,
  count: number,
): Promise<{
  readonly seconds: number
  readonly residentBefore: number
  readonly residentMegabytes: number
}> {
  const resident = async (): Promise<number> => (await residentBytesMax(cluster)) / MEGABYTE
  const residentBefore = await resident()
  let residentMegabytes = residentBefore
  const startedAtMs = performance.now()
  await cache.admin.apply({ shards: { do: 'add', count } })
  for (;;) {
    const { slots } = await cache.admin.view()
    residentMegabytes = Math.max(residentMegabytes, await resident())
    const seconds = (performance.now() - startedAtMs) / 1_000
    if (slots !== undefined && isSettled(slots)) return { seconds, residentBefore, residentMegabytes }
    if (seconds * 1_000 > MOVE_TIMEOUT_MS)
      throw new Error(`timed out waiting for slots to move: ${JSON.stringify(slots)}`)
    await sleep(POLL_MS)
  }
}

const isSettled = ({ left, underWay, shards }: NonNullable<ClusterView['slots']>): boolean =>
  left === 0 && underWay.length === 0 && shards.every(({ state }) => state === 'open')

/** Writes `bytes` bytes to each of three files, syncing after every chunk. Returns the elapsed time in seconds. */
async function copy(directory: string, bytes: number): Promise<number> {
  const files = await Promise.all(
    Array.from({ length: COPIES }, (_, at) => open(path.join(directory, `copy-${at}`), 'w')),
  )
  const piece = Buffer.alloc(CHUNK_BYTES, 'x')
  const startedAtMs = performance.now()
  for (let written = 0; written < bytes; written += piece.length)
    await Promise.all(
      files.map(async (file) => {
        await file.write(piece)
        await file.datasync()
      }),
    )
  const seconds = (performance.now() - startedAtMs) / 1_000
  await Promise.all(files.map((file) => file.close()))
  return seconds
}
