// Reads a stopped node's data directory the way startup would, but without modifying it.
//
// LevelDB writes when it opens, so it gets a temporary directory with links to its tables. A link to `LOCK` keeps a node from starting
// meanwhile. Files that root creates go to the directory's owner, so that `sudo` does not lock the service out.
import path from 'node:path'
import { checkAgainstStore, quarantineMissing } from './check-stores.ts'
import { classifyDiskError, StorageRefusedError } from './failure.ts'
import { type NodeFile, readNodeFile, checkNodeName } from './identity.ts'
import { seedOf } from './log/checksum.ts'
import type { RecoveredReplica } from './log/log.ts'
import { closeLog, describeReplica, recoverLog } from './log/recover.ts'
import { readSmallFile, smallFilePath, verifyFileChecksum } from './small-file.ts'
import type { DirectoryIdentity, StorageOptions } from './storage.ts'

export interface InspectedStorage {
  readonly identity: DirectoryIdentity
  readonly replicas: readonly RecoveredReplica[]
  readonly readFile: (name: string) => Uint8Array | null
}

type InspectOptions = Pick<StorageOptions, 'disk' | 'directory' | 'name' | 'openStateStore'>

/**
 * Resolves with null if no node has used the directory. Rejects with the same errors as `openStorage`, but shows a replica with
 * missing data as quarantined. Closes all files before it settles.
 */
export async function inspectStorage(options: InspectOptions): Promise<InspectedStorage | null> {
  const { disk, directory, name } = options
  try {
    const identity = readNodeFile(disk, path.join(directory, 'node.json'))
    if (identity === null) return null
    checkNodeName(identity, name, directory)
    return {
      identity,
      replicas: await readReplicas(options, identity),
      readFile: (file) =>
        verifyFileChecksum(readSmallFile(disk, smallFilePath(directory, file)), file, identity.dirId),
    }
  } catch (error) {
    throw classifyDiskError(error)
  }
}

/** Reads the directory's id and one small file, also while the node runs. Returns null if no node has used the directory. */
export function peekFile(
  disk: StorageOptions['disk'],
  directory: string,
  file: string,
): { readonly dirId: string; readonly bytes: Uint8Array | null } | null {
  const identity = readNodeFile(disk, path.join(directory, 'node.json'))
  if (identity === null) return null
  const { dirId } = identity
  return {
    dirId,
    bytes: verifyFileChecksum(readSmallFile(disk, smallFilePath(directory, file)), file, dirId),
  }
}

async function readReplicas(
  { disk, directory, openStateStore }: InspectOptions,
  { dirId, logPosition }: NodeFile,
): Promise<RecoveredReplica[]> {
  const storeDirectory = path.join(directory, 'state')
  const store = await (openStateStore.openCopy ?? openStateStore)(storeDirectory, dirId)
  try {
    if (store.dirId !== dirId)
      throw new StorageRefusedError('WRONG_IDS', `the state store belongs to directory ${store.dirId}`)
    const id = Buffer.from(dirId, 'hex')
    const syncedPositions = [logPosition, store.checkpointPosition]
    const recovered = recoverLog(
      disk,
      path.join(directory, 'log'),
      { dirId: id, seed: seedOf(id) },
      syncedPositions,
    )
    try {
      const { missing } = checkAgainstStore(recovered, store, await store.heads(), storeDirectory)
      quarantineMissing(recovered, missing)
      return recovered.table.all().map(describeReplica)
    } finally {
      closeLog(recovered)
    }
  } finally {
    await store.close()
  }
}
