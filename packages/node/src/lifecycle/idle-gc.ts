// Gives memory back once a load has ended. V8 collects garbage only while something new is allocated, and a node that rests allocates nearly
// nothing: the batches of its last checkpoints, and pieces of memory that entries have left, would stay for hours.
import type { ProcessMemory } from '@quorate/runtime'
import type { NodeContext } from '../base/context.ts'
import type { MemoryBudget } from '../replication/group/memory-budget.ts'
import type { Journal } from '../base/journal.ts'

/** 32 MiB written to the log: less leaves little behind. */
const LOAD_BYTES = 33_554_432
/** Under a load the garbage goes by itself, and a collection now would be one too many. */
const IDLE_MS = 5_000

export interface IdleGcDeps extends Pick<NodeContext, 'now'> {
  /** Null if this process knows nothing of its memory. */
  readonly processMemory: Pick<ProcessMemory, 'collect'> | null
  readonly journal: Pick<Journal, 'bytesWritten'>
  /** `bytes` are changed entries that wait for a checkpoint, which leaves garbage itself. */
  readonly memory: Pick<MemoryBudget, 'bytes'>
}

export class IdleGc {
  readonly #deps: IdleGcDeps
  /** Bytes written up to the last collection. */
  #collectedAt = 0
  #lastBytes = 0
  #idleSince: number

  constructor(deps: IdleGcDeps) {
    this.#deps = deps
    this.#idleSince = deps.now()
  }

  /** Called at every heartbeat. */
  tick(): void {
    const { processMemory, memory, journal, now } = this.#deps
    if (processMemory === null) return
    const bytes = journal.bytesWritten
    // A resting cluster writes a little, too.
    if (memory.bytes > 0 || bytes - this.#lastBytes > LOAD_BYTES / 32) {
      this.#idleSince = now()
      this.#lastBytes = bytes
    }
    if (bytes - this.#collectedAt < LOAD_BYTES || now() - this.#idleSince < IDLE_MS) return
    this.#collectedAt = bytes
    processMemory.collect()
  }
}
