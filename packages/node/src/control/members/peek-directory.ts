// Reads the identity and the shard map in a node's data directory, without starting the node.
import { BadFrameError, decodeShardMap, type DirId, type ShardMap } from '@quorate/protocol'
import type { Disk } from '@quorate/runtime'
import { DamageError, peekFile, StorageRefusedError } from '@quorate/storage'
import { MAP_FILE } from './map-holder.ts'

/** Returns null if no node has used the directory, or if its files are unreadable. The node reports or repairs those when it starts. */
export function peekDirectory(
  disk: Disk,
  directory: string,
): { readonly dirId: DirId; readonly map: ShardMap | null } | null {
  try {
    const found = peekFile(disk, directory, MAP_FILE)
    if (found === null) return null
    return { dirId: found.dirId, map: found.bytes === null ? null : decodeShardMap(found.bytes) }
  } catch (error) {
    if (
      error instanceof DamageError ||
      error instanceof BadFrameError ||
      error instanceof StorageRefusedError
    )
      return null
    throw error
  }
}
