// Moves the slot of a full pinned database while clients write to it (docs/internals/shards.md, "Large slots").
//
// The slot has 100 MB. The run fails if the slot stays, or if a write fails or is lost.
import { type Cache, connect } from '@quorate/client'
import {
  amount,
  checkRun,
  count,
  type NamedRun,
  percentile,
  printLine,
  progress,
  type QuorateCluster,
  waitFor,
} from '@quorate/harness'
import { slotOf } from '@quorate/protocol'
import { randomBytes } from 'node:crypto'
import { startCluster } from '../quorate/cluster.ts'
import { advisory, atMost, formatStats, missedTargets, reportOnly, type Stat } from './stat.ts'

const TIMEOUT_MS = 120_000
/** With a size limit of four times the slot, the slot is twice as large as a shard's share. */
const SHARDS = 8
/** The default of `--max-pause`. */
const MAX_PAUSE_MS = 1_000
const LOADERS = 200

const keyOf = (row: number): string => `\0db16\0{16}${row}`

export const largeSlot: NamedRun = checkRun({
  name: 'large-slot',
  about: 'move one large slot under writes, and measure the longest wait of a write',
  flags: {
    megabytes: amount('size of the slot', 100),
    valueBytes: count('size of each value; the default is that of a page of a collection', 2_000),
    inFlight: count('writes in flight during the move', 50),
  },
  check: async ({ megabytes, valueBytes, inFlight }, directory) => {
    const flags = { 'max-bytes': Math.ceil(4e6 * Math.max(megabytes, 100)) }
    const cluster = await startCluster({ shards: SHARDS, directory, flags })
    let cache: Cache | undefined
    try {
      cache = await connect(cluster.endpoints, { timeout: 30_000 })
      const rows = new SlotRows(cache, Math.ceil((megabytes * 1e6) / valueBytes), valueBytes)
      const stats = await measure(cluster, rows, inFlight)
      printLine(formatStats(`a slot of ${megabytes} MB, ${inFlight} writes in flight`, stats))
      return missedTargets(stats)
    } finally {
      await cache?.close()
      await cluster.kill()
    }
  },
})

/** The rows of the slot, with the last acknowledged version of each. */
class SlotRows {
  readonly cache: Cache
  readonly versions: number[]
  readonly #value: Buffer

  constructor(cache: Cache, length: number, valueBytes: number) {
    this.cache = cache
    this.versions = Array.from({ length }, () => 0)
    this.#value = randomBytes(valueBytes)
  }

  async write(row: number): Promise<void> {
    const { version } = await this.cache.set(keyOf(row), this.#value, { evict: false })
    this.versions[row] = Math.max(version, this.versions[row] ?? 0)
  }

  async countWrong(): Promise<number> {
    let wrong = 0
    await this.visit(async (row) => {
      if ((await this.cache.getEntry(keyOf(row)))?.version !== this.versions[row]) wrong += 1
    })
    return wrong
  }

  async visit(task: (row: number) => Promise<void>): Promise<void> {
    const rows = this.versions.keys()
    await inParallel(LOADERS, async () => {
      for (const row of rows) await task(row)
    })
  }
}

async function measure(cluster: QuorateCluster, rows: SlotRows, inFlight: number): Promise<Stat[]> {
  await rows.visit((row) => rows.write(row))
  progress('the slot is filled')
  const waitsMs: number[] = []
  const ended = new AbortController()
  const startedAtMs = performance.now()
  await Promise.all([
    moveSlot(cluster, rows.cache).finally(() => ended.abort()),
    inParallel(inFlight, async () => {
      while (!ended.signal.aborted) {
        const calledAtMs = performance.now()
        await rows.write(Math.floor(Math.random() * rows.versions.length))
        waitsMs.push(performance.now() - calledAtMs)
      }
    }),
  ])
  const seconds = (performance.now() - startedAtMs) / 1_000
  return [
    reportOnly('the move, with the purge', seconds, 's'),
    reportOnly('writes meanwhile', waitsMs.length / seconds, '/s'),
    reportOnly('median wait of a write', percentile(waitsMs, 0.5), 'ms'),
    advisory(atMost('longest wait of a write', percentile(waitsMs, 1), MAX_PAUSE_MS, 'ms')),
    atMost('rows that lack their last write', await rows.countWrong(), 0, ''),
  ]
}

/** Resolves when an empty shard serves the slot and the move has ended. */
async function moveSlot(cluster: QuorateCluster, { admin }: Cache): Promise<void> {
  const replicas = (await cluster.statuses()).flatMap(({ shards }) => shards)
  const to = replicas.some(({ group, keys }) => group === 1 && keys > 0) ? 2 : 1
  await admin.apply({ shards: { do: 'move', to, slots: [slotOf(Buffer.from(keyOf(0)))] } })
  const hasMoved = await waitFor(async () => {
    const { slots } = await admin.view()
    return slots?.left === 0 && slots.underWay.length === 0 ? true : null
  }, TIMEOUT_MS)
  if (hasMoved === null) throw new Error(`the slot has not moved after ${TIMEOUT_MS} ms`)
}

const inParallel = (length: number, task: () => Promise<void>): Promise<void[]> =>
  Promise.all(Array.from({ length }, task))
