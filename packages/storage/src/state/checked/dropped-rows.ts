// Deletes the rows of generations that no replica uses, and frees their space (docs/internals/storage.md, "Disk space and errors"). No
// write ever reaches such a range again, so LevelDB might never compact it.
import assert from 'node:assert/strict'
import type { RawRow, RowBatch, RowEngine } from '../rows/engine.ts'
import { generationRange, SYSTEM_GROUP } from '../rows/key.ts'
import type { RowRange } from '../rows/split-range.ts'
import type { ReplicaHead } from '../state-store.ts'

const BATCH_ROWS = 1_000
/** LevelDB measures in blocks, so even an empty range may have a small size. */
const LEFTOVER_BYTES_MIN = 1024 * 1024

/** The store's part of a deletion. */
export interface DropSteps {
  read(rows: () => Promise<readonly RawRow[]>): Promise<readonly RawRow[]>
  write(fill: (batch: RowBatch) => Promise<void>): Promise<unknown>
}

export class DroppedRows {
  readonly #engine: RowEngine
  /** The generations whose rows are being deleted. They must not be referenced by a checkpoint or receive new rows. */
  readonly #dropping = new Set<string>()
  /** The ranges whose rows are deleted, but may still be in LevelDB's files. */
  readonly #unmerged: Set<RowRange>

  private constructor(engine: RowEngine, unmerged: readonly RowRange[]) {
    this.#engine = engine
    this.#unmerged = new Set(unmerged)
  }

  /** Finds what earlier runs have left between the generations in use. The store must not have staged any rows yet. */
  static async open(engine: RowEngine, heads: readonly ReplicaHead[]): Promise<DroppedRows> {
    const leftovers: RowRange[] = []
    let from = generationRange(0, 0).from
    const inOrder = heads.toSorted((left, right) => left.group - right.group)
    for (const { group, generation } of [...inOrder, { group: SYSTEM_GROUP, generation: 0 }]) {
      const used = generationRange(group, generation)
      if ((await engine.fileBytes(from, used.from)) >= LEFTOVER_BYTES_MIN)
        leftovers.push({ from, to: used.from })
      from = used.to
    }
    return new DroppedRows(engine, leftovers)
  }

  assertNotDropping(group: number, generation: number): void {
    const name = nameOf(group, generation)
    assert(!this.#dropping.has(name), `${name} is being dropped`)
  }

  async drop(group: number, generation: number, steps: DropSteps): Promise<void> {
    this.assertNotDropping(group, generation)
    const range = generationRange(group, generation)
    this.#dropping.add(nameOf(group, generation))
    try {
      let from: Uint8Array = range.from
      for (;;) {
        const rows = await steps.read(() => this.#firstRows(from, range.to))
        const [lastKey] = rows.at(-1) ?? []
        if (lastKey === undefined) break
        await steps.write(async (batch) => {
          for (const [key] of rows) batch.del(key)
        })
        // A view from the start of the range would step over all rows that are deleted by now.
        from = lastKey
      }
      if (from !== range.from) this.#unmerged.add(range)
    } finally {
      this.#dropping.delete(nameOf(group, generation))
    }
  }

  /** See `StateStore.mergeDropped`. */
  async merge(write: DropSteps['write']): Promise<boolean> {
    for (const range of this.#unmerged) {
      const { from, to } = range
      if (!(await this.#engine.mergeFiles(from, to))) return false
      // Rows that were still in the write buffer are now in one table with their deletions. If that table is in the range's last level,
      // LevelDB rewrites it only for a newer key. No row has the key `from`, because its kind is 0.
      if ((await this.#engine.fileBytes(from, to)) >= LEFTOVER_BYTES_MIN) {
        await write(async (batch) => batch.del(from))
        if (!(await this.#engine.mergeFiles(from, to))) return false
      }
      this.#unmerged.delete(range)
    }
    return true
  }

  async #firstRows(from: Uint8Array, to: Uint8Array): Promise<readonly RawRow[]> {
    const view = this.#engine.openView(from, to)
    try {
      return await view.next(BATCH_ROWS)
    } finally {
      await view.close()
    }
  }
}

function nameOf(group: number, generation: number): string {
  return `generation ${generation} of group ${group}`
}
