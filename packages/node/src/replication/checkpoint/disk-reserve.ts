// Keeps the programs that a full disk admits as deletions from using up its reserve (docs/internals/storage.md, "Deletions on a full
// disk"). A pop stores its reply and a move writes its element anew, long before the space of the old rows is free again.
//
// If less than the reserve is free when space becomes low, or after a merge of tables, the free amount counts as the reserve, so a queue
// also drains on a disk that other files have filled. The leader measures only its own disk.
//
// A program that writes more than 4 KiB of entries and reply counts three times (the log, LevelDB's log and a table), and the changes
// that await a checkpoint count twice. If it does not fit, the leader refuses it as `OVERLOADED` (`disk_reserve`), makes a checkpoint,
// and merges tables. If it needs over half of the reserve, the leader refuses it as `DISK_FULL`.
//
// A program that begins with a removal and grows by up to 4 KiB is admitted until such programs have together grown by a quarter of the
// reserve, and is then refused as `DISK_FULL`. Programs that shrink count against that growth.
import { asError } from '@quorate/runtime'
import type { Storage } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import type { MemoryBudget } from '../group/memory-budget.ts'
import type { Checkpointer } from './checkpointer.ts'
import type { SpaceReclaimer } from './space-reclaimer.ts'

export interface DiskReserveDeps extends Pick<NodeContext, 'halt'> {
  readonly storage: Pick<Storage, 'freeBytes' | 'sizes'>
  readonly memory: Pick<MemoryBudget, 'bytes'>
  readonly checkpointer: Pick<Checkpointer, 'onRelease'>
  readonly reclaimer: Pick<SpaceReclaimer, 'reclaim'>
}

/** A program that writes at most this much never waits, like a native deletion. */
const SMALL_BYTES = 4_096
/** A checkpoint writes each change to LevelDB's log and to a table. */
const CHECKPOINT_COPIES = 2
/**
 * The fraction of the reserve that programs must leave free, because a compaction needs as much space again as they have written, and more.
 * The first program after a reclaiming may take more, so that a small disk can pop a large job at all.
 */
const KEPT_FRACTION = { first: 1 / 3, later: 2 / 3 }
/** A program that needs more than this fraction of the reserve would wait in vain. */
const PROGRAM_FRACTION = 1 / 2
/** The programs of one period of low space may together grow the entries by this fraction of the reserve. */
const GROWTH_FRACTION = 1 / 4

export class DiskReserve {
  readonly #deps: DiskReserveDeps
  /**
   * The most that has been free since space became low, or since the last reclaiming, up to the size of the reserve. A fixed amount would
   * stop all pops on a disk that other files have filled.
   */
  #reserveBytes = 0
  /** True from a complete reclaiming until the next program that is not small. */
  #isReclaimed = false
  #grownBytes = 0
  #isReclaiming = false

  constructor(deps: DiskReserveDeps) {
    this.#deps = deps
  }

  /** Called while there is space. */
  reset(): void {
    this.#grownBytes = 0
    this.#reserveBytes = 0
    this.#isReclaimed = false
  }

  /** Returns null if the program may be logged. The client repeats it after `disk_reserve`. */
  admit(writtenBytes: number, growthBytes: number): 'DISK_FULL' | 'disk_reserve' | null {
    const grownBytes = Math.max(0, this.#grownBytes + growthBytes)
    if (grownBytes > this.#deps.storage.sizes.lowBytes * GROWTH_FRACTION) return 'DISK_FULL'
    const refusal = writtenBytes > SMALL_BYTES ? this.#checkSpace(writtenBytes) : null
    if (refusal === null) this.#grownBytes = grownBytes
    return refusal
  }

  #checkSpace(writtenBytes: number): 'DISK_FULL' | 'disk_reserve' | null {
    const { storage, memory } = this.#deps
    const freeBytes = storage.freeBytes()
    this.#reserveBytes = Math.max(this.#reserveBytes, Math.min(freeBytes, storage.sizes.lowBytes))
    const neededBytes = (1 + CHECKPOINT_COPIES) * writtenBytes
    const keptBytes = this.#reserveBytes * (this.#isReclaimed ? KEPT_FRACTION.first : KEPT_FRACTION.later)
    if (freeBytes - CHECKPOINT_COPIES * memory.bytes - neededBytes >= keptBytes) {
      this.#isReclaimed = false
      return null
    }
    this.#reclaim().catch((error: unknown) => this.#deps.halt(asError(error)))
    // Only a reclaiming shows how much of the reserve can become free.
    const attainableBytes = this.#isReclaimed ? this.#reserveBytes : storage.sizes.lowBytes
    return neededBytes > attainableBytes * PROGRAM_FRACTION ? 'DISK_FULL' : 'disk_reserve'
  }

  async #reclaim(): Promise<void> {
    const { storage, checkpointer, reclaimer } = this.#deps
    if (this.#isReclaiming) return
    this.#isReclaiming = true
    // The store can free only the rows whose deletion a checkpoint has written.
    await new Promise<void>((resolve) => checkpointer.onRelease(resolve))
    if (await reclaimer.reclaim()) {
      this.#reserveBytes = Math.min(storage.freeBytes(), storage.sizes.lowBytes)
      this.#isReclaimed = true
    }
    this.#isReclaiming = false
  }
}
