// This node's copy of the plan. The leader of the meta group sends it. A small file keeps one that lets clients in with tokens, or lets more
// into logs than every plan does: a node that starts while the meta group has no majority does the same.
import { decodePlanRecord, encodePlanRecord, noPlan, type PlanRecord } from '@quorate/cluster'
import { BadFrameError, type DirId, LEVEL_MIN, levels } from '@quorate/protocol'
import { DamageError } from '@quorate/storage'
import { StateFile, type StateFileDeps } from './state-file.ts'

/** Name of the file in the data directory. */
const PLAN_FILE = 'plan'

/**
 * Invariant: the epoch never goes back, but from a plan that the disk told to the first one that a leader tells: a meta group that was
 * recovered from an old copy counts from less.
 */
export class PlanHolder {
  #record: PlanRecord = noPlan
  readonly #listeners: ((record: PlanRecord) => void)[] = []
  readonly #file: StateFile
  /** There is a file, which must not say anything else than this node has heard. */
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

  /** The level without which a peer cannot take part: it would skip in its logs what others apply. */
  get neededLevel(): number {
    return Math.max(LEVEL_MIN, this.#record.plan.level)
  }

  /** Nobody has told this plan since the node has started: there may be newer ones. */
  get isFromDisk(): boolean {
    return this.#isFromDisk
  }

  /** Returns true if the node is to be emptied. */
  isDrained(node: DirId): boolean {
    return this.#record.plan.drained.includes(node)
  }

  /** `isNewest`: the leader of the meta group tells it. Replicated state that was just recovered may be older than the file. */
  offer(record: PlanRecord, isNewest: boolean = false): void {
    if (record.epoch <= this.#record.epoch && !(isNewest && this.#isFromDisk)) return
    this.#isFromDisk = false
    this.#record = record
    this.#isPersisted ||= record.plan.tokens.length > 0 || record.plan.level > levels.plan
    if (this.#isPersisted) this.#file.write(() => encodePlanRecord(record))
    for (const listener of this.#listeners) listener(record)
  }
}
