// A start refuses a directory with missing or short files, because they may still arrive and a quarantine is final. The operator gives the
// replicas up by creating a file (docs/operations/tasks.md, "When a file is missing"). Unlike a flag, the file lasts for one start, so it
// cannot stay behind in a service's settings.
import path from 'node:path'
import type { Disk } from '@quorate/runtime'
import { StorageRefusedError } from './failure.ts'
import type { MissingData } from './log/recover.ts'

export const ACCEPT_LOSS_FILE = 'accept-loss'
/** A whole folder may be missing, with thousands of files. */
const NAMED_FILES_MAX = 3

/** The operator's consent for one start. A start that finds the disk full tries twice, and only its first try sees the file. */
export class LossConsent {
  #isGiven = false

  get isGiven(): boolean {
    return this.#isGiven
  }

  /**
   * Removes the operator's file durably, if it is there. A start calls this first. If a failed start left the file, it would cover a later
   * loss, such as the files that a new copy of the directory has not delivered yet.
   */
  async take(disk: Disk, directory: string): Promise<void> {
    const file = path.join(directory, ACCEPT_LOSS_FILE)
    if (!disk.exists(file)) return
    disk.unlink(file)
    // The sync may be the call that finds the disk full.
    this.#isGiven = true
    await disk.syncDirectory(directory)
  }
}

/** Throws a `StorageRefusedError` if data is missing. */
export function refuseIfMissing(directory: string, missing: readonly MissingData[]): void {
  if (missing.length === 0) return
  const file = path.join(directory, ACCEPT_LOSS_FILE)
  const reasons = missing.slice(0, NAMED_FILES_MAX).map(({ reason }) => reason)
  if (missing.length > reasons.length) reasons.push(`and ${missing.length - reasons.length} more`)
  const groups = new Set(missing.flatMap(({ replicas }) => replicas.map(({ group }) => group)))
  const shards = [...groups].toSorted((a, b) => a - b).map((group) => (group === 0 ? 'meta' : group))
  throw new StorageRefusedError(
    'DAMAGED',
    `${reasons.join('; ')}. Complete the directory and start again: no replica has been given up. ` +
      `If the data is really lost, create the empty file ${file} and start again. That quarantines this node's replicas ` +
      `of these shards for good: ${shards.join(', ')}. A shard without another copy then stays down`,
  )
}
