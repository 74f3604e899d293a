// This node's copy of the plan, which the meta group's leader broadcasts. A plan that has tokens or a raised feature level is also
// persisted in a small file, so that it still applies if the node starts while the meta group has no quorum.
import { decodePlanRecord, encodePlanRecord, noPlan, type PlanRecord } from '@quorate/cluster'
import { BadFrameError, type DirId, FIRST_LEVEL } from '@quorate/protocol'
import { DamageError } from '@quorate/storage'
import { StateFile, type StateFileDeps } from './state-file.ts'

/** Name of the file in the data directory. */
const PLAN_FILE = 'plan'

/**
 * Invariant: the epoch never decreases, except when the first plan from a leader replaces the plan loaded from disk. A meta group that was
 * recovered from an old replica may have a lower epoch.
 */
export class PlanHolder {
  #record: PlanRecord = noPlan
  readonly #listeners: ((record: PlanRecord) => void)[] = []
  readonly #file: StateFile
  /** True once the plan file exists. From then on, every update must be written to it, so that it never goes stale. */
  #isPersisted = false
  #isFromDisk = false

  constructor(deps: StateFileDeps) {
    this.#file = new StateFile(deps, PLAN_FILE)
  }

  onChange(listener: (record: PlanRecord) => void): void {
    this.#listeners.push(listener)
  }

  /** Loads the plan from disk. A damaged file is ignored. */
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

  /** True if the plan was loaded from disk and has not been confirmed since startup, so a newer plan may exist. */
  get isFromDisk(): boolean {
    return this.#isFromDisk
  }

  /** Returns true if the plan marks the node as drained. */
  isDrained(node: DirId): boolean {
    return this.#record.plan.drained.includes(node)
  }

  /**
   * Adopts `record` if it is newer than the current plan. Set `isNewest` if the record comes from the meta group's leader; it then replaces
   * a plan loaded from disk regardless of epoch. Other records must not, because a restarted replica's state may be older than the file.
   */
  offer(record: PlanRecord, isNewest: boolean = false): void {
    if (record.epoch <= this.#record.epoch && !(isNewest && this.#isFromDisk)) return
    this.#isFromDisk = false
    this.#record = record
    this.#isPersisted ||= record.plan.tokens.length > 0 || record.plan.level > FIRST_LEVEL
    if (this.#isPersisted) this.#file.write(() => encodePlanRecord(record))
    for (const listener of this.#listeners) listener(record)
  }
}
