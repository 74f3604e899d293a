// This node's copy of the plan, which the meta leader broadcasts. A plan with tokens or a raised level is also stored in a file, so that it
// applies after a restart while the meta group has no majority.
import { decodePlanRecord, encodePlanRecord, noPlan, type PlanRecord } from '@quorate/cluster'
import { BadFrameError, type DirId, LEVEL_MIN, levels } from '@quorate/protocol'
import { DamageError } from '@quorate/storage'
import { StateFile, type StateFileDeps } from './state-file.ts'

/** Name of the file in the data directory. */
const PLAN_FILE = 'plan'

/**
 * Invariant: the epoch never decreases, except from the stored plan to the first plan from a leader. A meta group that was recovered from
 * an old replica has lower epochs.
 */
export class PlanHolder {
  #record: PlanRecord = noPlan
  readonly #listeners: ((record: PlanRecord) => void)[] = []
  readonly #file: StateFile
  /** True once the file exists. From then on it must be kept up to date. */
  #isPersisted = false
  #isFromDisk = false

  constructor(deps: StateFileDeps) {
    this.#file = new StateFile(deps, PLAN_FILE)
  }

  onChange(listener: (record: PlanRecord) => void): void {
    this.#listeners.push(listener)
  }

  /** Reads the copy on disk. A damaged one counts as none. */
  load(): void {
    try {
      const bytes = this.#file.read()
      if (bytes === null) return
      this.#isPersisted = true
      this.#record = decodePlanRecord(bytes)
      this.#isFromDisk = true
    } catch (error) {
      if (!(error instanceof DamageError) && !(error instanceof BadFrameError)) throw error
    }
  }

  get record(): PlanRecord {
    return this.#record
  }

  /** The minimum level of a peer. An older peer would skip log entries that others apply. */
  get neededLevel(): number {
    return Math.max(LEVEL_MIN, this.#record.plan.level)
  }

  /** True if the plan was only loaded from disk, so a newer one may exist. */
  get isFromDisk(): boolean {
    return this.#isFromDisk
  }

  /** Returns true if the node is to be emptied. */
  isDrained(node: DirId): boolean {
    return this.#record.plan.drained.includes(node)
  }

  /** `isNewest` is true if the plan comes from the meta leader. Freshly recovered replicated state may be older than the file. */
  offer(record: PlanRecord, isNewest: boolean = false): void {
    if (record.epoch <= this.#record.epoch && !(isNewest && this.#isFromDisk)) return
    this.#isFromDisk = false
    this.#record = record
    this.#isPersisted ||= record.plan.tokens.length > 0 || record.plan.level > levels.plan
    if (this.#isPersisted) this.#file.write(() => encodePlanRecord(record))
    for (const listener of this.#listeners) listener(record)
  }
}
