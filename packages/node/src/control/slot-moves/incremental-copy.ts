// Copies one slot of any size, and then only the rows that changed meanwhile, so that little is left for the freeze
// (docs/internals/shards.md, "Large slots"). A missed change costs time but no data, because `accept` checks the seal.
//
// After the first copy, the target requests the rows that changed after a version, 1 MiB at a time, until one answer holds all of them or
// the backlog stops shrinking. It then has the slot frozen, and requests the rest.
//
// If a leader changes or the dirty keys exceed 64 MiB before the freeze, the target reads the slot again, and stages only the
// differences. If the dirty keys are lost after the freeze, or the seal does not match, it compares all versions. `maxPauseMs` bounds
// each freeze.
import type { SlotAnswer } from '@quorate/protocol'
import { type CopyDeps, copyPages, copySlots } from './copy-slots.ts'

/** The slot is frozen after this many rounds in which writes kept the backlog from shrinking by a tenth. */
const STALLED_ROUNDS_MAX = 3
/** The slot is frozen and compared once the source has lost track of its changes this many times. */
const LOSSES_MAX = 3
/** Attempts for one page of the first copy. Without them, a single timeout would restart a copy of thousands of pages. */
const PAGE_ATTEMPTS = 3

type Changes = Extract<SlotAnswer, { type: 'changes' }>

export interface IncrementalCopyDeps extends CopyDeps {
  /** Sends a `changes` request to the source. Resolves with null on timeout. */
  readonly changes: (slot: number, since: number | null) => Promise<SlotAnswer | null>
  /** Returns false if a step failed with an error that a retry would hit again. */
  readonly mayRetry: () => boolean
}

export class IncrementalCopy {
  readonly slot: number
  /** The source version up to which the target has all changes, or null if it is unknown. */
  #since: number | null = null
  #losses = 0
  #stalledRounds = 0
  /** A round ends when it has copied all changes up to `lastVersion`. `bytesLeft` is the backlog at its start. */
  #round: Pick<Changes, 'lastVersion' | 'bytesLeft'> = { lastVersion: 0, bytesLeft: Infinity }

  constructor(slot: number) {
    this.slot = slot
  }

  /** Resolves with true when the slot should be frozen, or with false if the call must be repeated. */
  async beforeFreeze(deps: IncrementalCopyDeps): Promise<boolean> {
    if (this.#losses >= LOSSES_MAX) return true
    if (this.#since === null) {
      // Tracking begins first, or a row could change unnoticed after its page was read.
      const start = await deps.changes(this.slot, null)
      if (start?.type !== 'changes' && !isUntracked(start)) return false
      if (!(await copyPages(withRetries(deps), [this.slot]))) return false
      if (start?.type !== 'changes') return true
      this.#since = start.version
    }
    for (;;) {
      const changes = await this.#stageChanges(deps)
      if (changes === null) return false
      if (changes.bytesLeft === 0 || this.#hasStalled(changes)) return true
    }
  }

  /** Resolves with true when the rows should match the seal, or with false if the call must be repeated. */
  async afterFreeze(deps: IncrementalCopyDeps): Promise<boolean> {
    if (this.#since === null) return copySlots(deps, [this.slot])
    for (;;) {
      const changes = await this.#stageChanges(deps)
      if (changes === null) return false
      if (changes.bytesLeft === 0) break
    }
    // If the seal does not match now, only a comparison can find the difference.
    this.#since = null
    return true
  }

  async #stageChanges({ changes, stage }: IncrementalCopyDeps): Promise<Changes | null> {
    const answer = await changes(this.slot, this.#since)
    if (isUntracked(answer)) {
      this.#since = null
      this.#losses += 1
    }
    if (answer?.type !== 'changes') return null
    const { entries, absent } = answer
    if (entries.length + absent.length > 0 && !(await stage(entries, absent))) return null
    this.#since = answer.version
    return answer
  }

  #hasStalled({ version, lastVersion, bytesLeft }: Changes): boolean {
    if (version >= this.#round.lastVersion) {
      if (bytesLeft > 0.9 * this.#round.bytesLeft) this.#stalledRounds += 1
      this.#round = { lastVersion, bytesLeft }
    }
    return this.#stalledRounds >= STALLED_ROUNDS_MAX
  }
}

const isUntracked = (answer: SlotAnswer | null): boolean =>
  answer?.type === 'refused' && answer.code === 'NOT_HERE'

function withRetries(deps: IncrementalCopyDeps): CopyDeps {
  const retry = async <Result>(attempt: () => Promise<Result>): Promise<Result> => {
    let result = await attempt()
    for (let made = 1; !result && made < PAGE_ATTEMPTS && deps.mayRetry(); made += 1) result = await attempt()
    return result
  }
  return {
    ...deps,
    entries: (range) => retry(() => deps.entries(range)),
    stage: (entries, absent) => retry(() => deps.stage(entries, absent)),
  }
}
