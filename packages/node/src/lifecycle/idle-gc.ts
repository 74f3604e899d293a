// Triggers a garbage collection after a period of load. V8 collects only when it allocates, so an idle node would keep its last checkpoint
// batches and freed entry memory for hours.
import type { ProcessMemory } from '@quorate/runtime'
import type { NodeContext } from '../base/context.ts'
import type { MemoryBudget } from '../replication/group/memory-budget.ts'
import type { Journal } from '../base/journal.ts'

/** Collect only after 32 MiB were written to the log, because less leaves little garbage. */
const LOAD_BYTES = 33_554_432
/** Wait this long for idleness, because V8 collects by itself under load. */
const IDLE_MS = 5_000

export interface IdleGcDeps extends Pick<NodeContext, 'now'> {
  /** Null if the process's memory cannot be measured. */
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
