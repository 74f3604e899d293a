// Forces a garbage collection after a period of load. V8 collects only while the program allocates, and an idle node allocates almost
// nothing, so its last checkpoint batches and the memory of removed entries would otherwise linger for hours.
import type { ProcessMemory } from '@quorate/runtime'
import type { NodeContext } from '../base/context.ts'
import type { MemoryBudget } from '../replication/group/memory-budget.ts'
import type { Journal } from '../base/journal.ts'

/**
 * A collection is only forced after at least this many bytes (32 MiB) were written to the log, because a smaller load creates little
 * garbage.
 */
const LOAD_BYTES = 33_554_432
/** The node must be idle for this long first. Under load V8 collects by itself, and a forced collection would be wasted. */
const IDLE_MS = 5_000

export interface IdleGcDeps extends Pick<NodeContext, 'now'> {
  /** Null if the runtime provides no memory information. */
  readonly processMemory: Pick<ProcessMemory, 'collect'> | null
  readonly journal: Pick<Journal, 'bytesWritten'>
  /** `bytes` is the size of the changed entries awaiting a checkpoint. That checkpoint will create more garbage. */
  readonly memory: Pick<MemoryBudget, 'bytes'>
}

export class IdleGc {
  readonly #deps: IdleGcDeps
  /** The value of `journal.bytesWritten` at the last collection. */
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
    // Ignore small amounts, because even an idle cluster writes a little.
    if (memory.bytes > 0 || bytes - this.#lastBytes > LOAD_BYTES / 32) {
      this.#idleSince = now()
      this.#lastBytes = bytes
    }
    if (bytes - this.#collectedAt < LOAD_BYTES || now() - this.#idleSince < IDLE_MS) return
    this.#collectedAt = bytes
    processMemory.collect()
  }
}
