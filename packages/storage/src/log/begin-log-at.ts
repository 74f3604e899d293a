// Gives a log the segment numbers of a directory that has been in use for years. Only tests and simulations call this.
import path from 'node:path'
import type { Disk } from '@quorate/runtime'
import { listSegments, segmentName } from './segment-files.ts'

/**
 * Makes the next start in `dataDirectory` write to `segment`, unless the log is already that far. It leaves an empty file, which recovery
 * takes for an unused segment. The file is not synced.
 *
 * Call it while the node is down, or from its `openStateStore`. A new directory needs the latter, because a log without `node.json` is
 * refused.
 */
export function beginLogAt(disk: Disk, dataDirectory: string, segment: number): void {
  const directory = path.join(dataDirectory, 'log')
  disk.makeDirectory(directory)
  const newest = listSegments(disk, directory).at(-1) ?? 0
  if (newest < segment - 1) disk.create(path.join(directory, segmentName(segment - 1))).close()
}
