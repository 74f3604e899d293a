// The node's handle to its open data directory.
import type { Disk, DiskLock } from '@quorate/runtime'
import { sumUsage } from './directory-usage.ts'
import type { NodeFile, NodeFileWriter } from './identity.ts'
import type { RecoveredReplica } from './log/log.ts'
import type { DiskLimits } from './disk-limits.ts'
import { StorageRefusedError } from './failure.ts'
import { describeReplica, type RecoveredLog } from './log/recover.ts'
import type { SegmentedLog } from './log/write-ahead-log.ts'
import {
  readSmallFile,
  replaceFile,
  addFileChecksum,
  smallFilePath,
  verifyFileChecksum,
} from './small-file.ts'
import type { DiskSpaceMonitor } from './disk-space.ts'
import type { DirectoryLock, ReplicaHead, StateStore } from './state/state-store.ts'
import { type DirectoryIdentity, type Storage, VALUE_FILES_FORMAT } from './storage.ts'

export interface OpenedStorageDeps {
  readonly disk: Disk
  readonly directory: string
  readonly guard: DirectoryLock | null
  readonly lock: DiskLock
  readonly nodeFile: NodeFileWriter
  readonly store: StateStore
  readonly log: SegmentedLog
  readonly recovered: RecoveredLog
  readonly heads: readonly ReplicaHead[]
  readonly space: DiskSpaceMonitor
  readonly sizes: DiskLimits
}

export function openedStorage(deps: OpenedStorageDeps): Storage {
  const { disk, directory, guard, lock, nodeFile, store, log, recovered, heads, space, sizes } = deps
  const { dirId } = nodeFile.content
  let wantedFormat = nodeFile.content.format
  let formatWritten = Promise.resolve()
  let lastWrite: Promise<void> = Promise.resolve()
  // Cache the identity, because it is read for every message and rarely changes.
  let content = nodeFile.content
  let identity = identityOf(content)
  const followFormat = (): void => {
    if (nodeFile.content.format >= VALUE_FILES_FORMAT) store.enableValueFiles()
  }
  followFormat()
  return {
    get identity(): DirectoryIdentity {
      if (content === nodeFile.content) return identity
      content = nodeFile.content
      identity = identityOf(content)
      return identity
    },
    log,
    store,
    replicas: recovered.table.all().map((replica) => withHead(describeReplica(replica), heads)),
    recoveredPosition: nodeFile.content.silentSince ?? recovered.readUpTo,
    markPeerContact: () => nodeFile.change({ silentSince: null }),
    damage: recovered.table.nodeDamage,
    adoptCluster: async (clusterId) => {
      const known = nodeFile.content.clusterId
      if (known !== null && known !== clusterId) {
        throw new StorageRefusedError('WRONG_IDS', `this directory belongs to cluster ${known}`)
      }
      if (known === null) await nodeFile.change({ clusterId })
    },
    raiseFormat: async (format) => {
      // Compare with the highest requested format rather than the durable format, so that a lower format is never written after a higher
      // format.
      if (format > wantedFormat) {
        wantedFormat = format
        formatWritten = nodeFile.change({ format }).then(followFormat)
      }
      await formatWritten
    },
    writeFile: (name, bytes) => {
      const file = smallFilePath(directory, name)
      const sealed = addFileChecksum(bytes, dirId)
      // Serialize the writes, because concurrent writes would use the same temporary file.
      const done = lastWrite.then(() => replaceFile(disk, file, sealed))
      lastWrite = done.catch(() => {})
      return done
    },
    readFile: (name) => verifyFileChecksum(readSmallFile(disk, smallFilePath(directory, name)), name, dirId),
    get lowOnSpace(): boolean {
      return space.isLow
    },
    get criticallyLowOnSpace(): boolean {
      return space.isCritical
    },
    freeBytes: () => disk.freeBytes(directory),
    measureUsage: () => (disk.walk === undefined ? null : sumUsage(disk.walk(directory))),
    sizes,
    hasHeadroomAfter: (bytes) => space.hasHeadroomAfter(bytes),
    close: async () => {
      await lastWrite
      await closeAndRecordEnd(log, nodeFile)
      await store.close()
      lock.release()
      await guard?.release()
    },
  }
}

/** Without the recorded end, a copy that lacks the end of the newest segment would pass for a log with a torn tail. */
async function closeAndRecordEnd(log: SegmentedLog, nodeFile: NodeFileWriter): Promise<void> {
  await log.close()
  try {
    // An operator may empty the directory before the stop. With only this file in it, the next start would be refused.
    if (!log.hasFailed && nodeFile.exists()) await nodeFile.change({ logPosition: log.syncedPosition })
  } catch {
    // The file keeps an older position, which is safe.
  }
  await nodeFile.settled()
}

function withHead(
  log: RecoveredReplica,
  heads: readonly ReplicaHead[],
): { log: RecoveredReplica; head: ReplicaHead | null } {
  const isSameReplica = (head: ReplicaHead): boolean =>
    head.group === log.group && head.incarnation === log.incarnation
  return { log, head: heads.find(isSameReplica) ?? null }
}

function identityOf({ format, dirId, clusterId, name, boot }: NodeFile): DirectoryIdentity {
  return { format, dirId, clusterId, name, boot }
}
