// Writes one backup. Data from the nodes is encoded as records, validated as a restore would validate it, and written to the destination.
import type { ClockLeads } from '@quorate/inspection'
import { type CopiedEntry, withShiftedDeadlines } from '@quorate/protocol'
import { BackupReader } from './backup-reader.ts'
import { BackupWriter } from './backup-writer.ts'
import type { ClusterRpc } from './cluster-rpc.ts'
import { copyCluster, type BackupStep } from './copy-cluster.ts'
import type { BackupSink } from './destination.ts'
import type { BackupHeader } from './format.ts'
import type { EntryRateLimiter } from './rate-limiter.ts'
import { countWithoutPages, withPagesOf } from './saved-collections.ts'
import type { Selection } from './selection.ts'

export interface BackupCounts {
  /** The number of completed shard copies. It can exceed the number of shards if slots moved during the backup. */
  parts: number
  /** A collection is one entry, here and in `leftOut`, however many pages it has. */
  entries: number
  leftOut: number
  /** Bytes written so far. */
  bytes: number
  /** The number of shard copies that were interrupted and restarted. */
  abandoned: number
}

export interface BackupDeps {
  readonly cluster: ClusterRpc
  readonly timeoutMs: number
  readonly header: BackupHeader
  readonly select: Selection
  readonly rateLimiter: EntryRateLimiter
  readonly destination: BackupSink
  /** The file holds deadlines on the wall clock. By default, no log clock is ahead of it. */
  readonly clockLeads?: ClockLeads
}

export const emptyBackupCounts = (): BackupCounts => ({
  parts: 0,
  entries: 0,
  leftOut: 0,
  bytes: 0,
  abandoned: 0,
})

/** Updates `counts` as it progresses. On failure, the partial file is removed. */
export async function writeBackup(work: BackupDeps, counts: BackupCounts): Promise<void> {
  const { cluster, destination, header, timeoutMs, rateLimiter } = work
  const writer = new BackupWriter()
  // Parse the output while writing it, so that an invalid backup is detected now rather than at restore time.
  const check = new BackupReader()
  const write = async (bytes: Buffer): Promise<void> => {
    check.push(bytes)
    counts.bytes += bytes.length
    await destination.write(bytes)
  }
  try {
    await write(writer.begin(header))
    // Used to roll back the counters if a shard copy is abandoned after some of its pages were written.
    let countsAtPartStart = { entries: 0, leftOut: 0 }
    let isSelected = withPagesOf(work.select)
    let leadMs = 0
    for await (const step of copyCluster(cluster, timeoutMs)) {
      if (step.type === 'part') {
        countsAtPartStart = { entries: counts.entries, leftOut: counts.leftOut }
        isSelected = withPagesOf(work.select)
        leadMs = work.clockLeads?.get(step.part.shard) ?? 0
      } else if (step.type === 'partEnd') counts.parts += 1
      else if (step.type === 'abandoned')
        Object.assign(counts, countsAtPartStart, { abandoned: counts.abandoned + 1 })
      await write(recordOf(step, writer, isSelected, counts, leadMs))
      const waitMs = step.type === 'entries' ? rateLimiter.consume(step.entries) : 0
      if (waitMs > 0) await cluster.sleep(waitMs)
    }
    await write(writer.end())
    check.end()
    await destination.finish()
  } catch (error) {
    await destination.discard()
    throw error
  }
}

const onWallClock = (entry: CopiedEntry, leadMs: number): CopiedEntry => ({
  ...entry,
  value: withShiftedDeadlines(-leadMs, entry.value, 1),
  expiresAt: entry.expiresAt === 0 ? 0 : entry.expiresAt - leadMs,
})

function recordOf(
  step: BackupStep,
  writer: BackupWriter,
  isSelected: (entry: CopiedEntry) => boolean,
  counts: BackupCounts,
  leadMs: number,
): Buffer {
  switch (step.type) {
    case 'part':
      return writer.part(step.part)
    case 'entries': {
      const taken = step.entries.filter(isSelected)
      const count = countWithoutPages(taken)
      counts.entries += count
      counts.leftOut += countWithoutPages(step.entries) - count
      return writer.entries(leadMs === 0 ? taken : taken.map((entry) => onWallClock(entry, leadMs)))
    }
    case 'partEnd':
      return writer.endPart()
    case 'abandoned':
      return writer.abandonPart(step.why)
  }
}
