// Checks that every program has read the entries that its shard held directly before it in the log (docs/correctness.md, rule 36).
//
// A leader runs programs before the log, so it predicts those entries. When the first replica applies an `effects` section, this checker
// compares the prediction with a replica of its own, and with the effects of the section's earlier programs. Large programs report no reads.
import type { ObservedBatch, ObservedRun, ProgramObserver } from '@quorate/node'
import {
  type Answer,
  decodeSection,
  decodeValue,
  type Effect,
  encodeValue,
  limits,
  META_GROUP,
  type ProgramAttempt,
  type ProgramEntry,
  type Value,
} from '@quorate/protocol'
import { type AppliedEntry, keyFromName, keyName } from '@quorate/state-machine'
import { ReferenceShard } from './reference-shard.ts'
import type { Violation } from './violation.ts'

/** A copy of what one program has read, and of its effects if they were logged. */
interface RecordedProgram {
  readonly now: number
  readonly reads: readonly (readonly [name: string, entry: ProgramEntry | null])[]
  readonly effects: readonly Effect[]
}

/** An attempt that the leader has logged without a result. */
interface SkippedAttempt {
  /** The place of its answer in the section. */
  readonly at: number
  readonly attempt: ProgramAttempt
  /** True if the program ran, and was undone because its session had no room for the reply. */
  readonly hasRun: boolean
}

interface RecordedBatch extends Pick<ObservedBatch, 'term' | 'appliedAtStart'> {
  readonly base: number
  readonly section: Buffer
  readonly programs: readonly RecordedProgram[]
  readonly skipped: readonly SkippedAttempt[]
}

interface Group {
  readonly reference: ReferenceShard
  /** The batches whose place in the log has not been applied yet. */
  proposed: RecordedBatch[]
  /** The index at which each attempt was last skipped, by its session and sequence. */
  readonly skippedAt: Map<string, number>
  /** True once the reference has failed, after which it proves nothing. */
  hasFailed: boolean
}

/** Stands for the version of a change that an earlier program of the section has made. */
const NO_VERSION = -1
const SHOWN_BYTES = 48

export class ProgramReadChecker implements ProgramObserver {
  readonly violations: Violation[] = []
  readonly #groups = new Map<number, Group>()
  readonly #counts = {
    'sections checked': 0,
    'sections run ahead': 0,
    'program reads compared': 0,
    'reads of unapplied changes': 0,
    'reads of expired entries': 0,
    'skipped attempts checked': 0,
  }

  /** Empty in a run without programs. */
  get tally(): Readonly<Record<string, number>> {
    return this.#counts['sections checked'] === 0 ? {} : { ...this.#counts }
  }

  proposed({ group, term, appliedAtStart, section: bytes, runs }: ObservedBatch): void {
    const { section } = decodeSection(bytes, 0)
    if (section.kind !== 'effects') return this.#violate(`group ${group} proposed a batch as ${section.kind}`)
    this.#groupOf(group).proposed.push({
      term,
      appliedAtStart,
      base: section.base,
      section: Buffer.from(bytes),
      programs: runs.flatMap(recordPrograms),
      skipped: skippedIn(runs),
    })
  }

  applying(number: number, entry: AppliedEntry, state: { stateHash(): string }): void {
    if (number === META_GROUP) return
    const group = this.#groupOf(number)
    const { reference } = group
    if (entry.index <= reference.lastIndex || group.hasFailed) return
    const batch = takeBatch(group, entry)
    if (batch === undefined) return reference.append(entry)
    const violate = (message: string): void =>
      this.#violate(`group ${number}, entry ${entry.index}, begun at ${batch.appliedAtStart}: ${message}`)
    try {
      reference.catchUp()
      if (reference.state.stateHash() !== state.stateHash()) throw new Error("its state is not the node's")
      this.#checkReads(batch, reference, entry, violate)
      const mayStore = reference.state.storedAnswerBytes <= limits.storedAnswersBytesPerShard
      reference.append(entry)
      const [answers = []] = reference.catchUp()
      if (mayStore) this.#checkSkipped(batch, group, answers, violate)
    } catch (error) {
      // The node must go on as it would without the checker.
      group.hasFailed = true
      violate(`the reference replica stopped: ${String(error)}`)
    }
  }

  #checkReads(
    batch: RecordedBatch,
    reference: ReferenceShard,
    { stamp }: AppliedEntry,
    violate: (message: string) => void,
  ): void {
    const counts = this.#counts
    counts['sections checked'] += 1
    if (batch.base > batch.appliedAtStart) counts['sections run ahead'] += 1
    const clock = Math.max(stamp, reference.state.clock)
    const appliedVersion = reference.versionAt(batch.appliedAtStart)
    const changed = new Map<string, ProgramEntry | null>()
    const entryOf = (name: string): ProgramEntry | null =>
      changed.has(name) ? (changed.get(name) ?? null) : reference.entryOf(keyFromName(name))
    for (const [at, { now, reads, effects }] of batch.programs.entries()) {
      if (now !== clock) violate(`program ${at} ran at ${now}, but is applied at ${clock}`)
      for (const [name, seen] of reads) {
        const actual = entryOf(name)
        counts['program reads compared'] += 1
        if (actual !== null && actual.version > appliedVersion) counts['reads of unapplied changes'] += 1
        const isExpired = actual !== null && actual.expiresAt !== 0 && actual.expiresAt <= clock
        if (isExpired) counts['reads of expired entries'] += 1
        // A program that takes an expired entry for absent logs a whole value, which fits either way.
        if (!(isExpired && seen === null) && !isPredicted(seen, actual, appliedVersion))
          violate(
            `program ${at} read ${JSON.stringify(name)} as ${describe(seen)}, but it is ${describe(actual)}`,
          )
      }
      for (const effect of effects) {
        // A later program of the section would be compared with the entries from before the flush.
        if (effect.op === 'flush') {
          if (at < batch.programs.length - 1)
            violate(`program ${at} flushes, but is not the last of its batch`)
          continue
        }
        const name = keyName(effect.key)
        changed.set(name, entryAfter(effect, entryOf(name)))
      }
    }
  }

  /** Apply itself asserts the other direction: that it accepts every program that the leader has run. */
  #checkSkipped(
    batch: RecordedBatch,
    { skippedAt }: Group,
    answers: readonly Answer[],
    violate: (message: string) => void,
  ): void {
    for (const { at, attempt, hasRun } of batch.skipped) {
      this.#counts['skipped attempts checked'] += 1
      const name = `${attempt.session.version}/${attempt.sequence}`
      // The leader cannot know whether apply stores an answer for an unapplied attempt, so it may skip a second one.
      const isInDoubt = (skippedAt.get(name) ?? 0) > batch.appliedAtStart
      skippedAt.set(name, batch.base + 1)
      if (hasRun || isInDoubt || attempt.sequence > attempt.ackedUpTo + limits.sessionWindow) continue
      const answer = answers[at]
      if (answer?.type === 'refused' && answer.code === 'SESSION_WINDOW')
        violate(`the leader skipped the attempt ${name}, which apply would have run`)
    }
  }

  #groupOf(number: number): Group {
    let group = this.#groups.get(number)
    if (group === undefined) {
      group = { reference: new ReferenceShard(number), proposed: [], skippedAt: new Map(), hasFailed: false }
      this.#groups.set(number, group)
    }
    return group
  }

  #violate(message: string): void {
    this.violations.push({ checker: 'program-reads', message, operations: [] })
  }
}

/** Returns the batch whose section begins the entry, directly after its base. Apply refuses a section in any other place. */
function takeBatch(group: Group, { index, term, payload }: AppliedEntry): RecordedBatch | undefined {
  const batch = group.proposed.findLast(
    ({ base, section, term: proposedIn }) =>
      base === index - 1 && proposedIn === term && section.equals(payload.subarray(0, section.length)),
  )
  group.proposed = group.proposed.filter(({ base }) => base >= index)
  return batch
}

function recordPrograms({ logged, views }: ObservedRun): RecordedProgram[] {
  return views.map((view) => {
    const changes = typeof logged === 'string' ? [] : (logged.find((one) => one.view === view)?.changes ?? [])
    return {
      now: view.now,
      reads: Array.from(view.entries, ([name, entry]) => [
        name,
        entry && { ...entry, value: copyOf(entry.value) },
      ]),
      effects: changes.map(({ effect }) => {
        const key = Buffer.from(effect.key)
        return effect.op === 'put' ? { ...effect, key, value: copyOf(effect.value) } : { ...effect, key }
      }),
    }
  })
}

function skippedIn(runs: readonly ObservedRun[]): SkippedAttempt[] {
  return runs
    .flatMap(({ logged, views }) =>
      typeof logged === 'string' ? [] : logged.map((one) => ({ ...one.logged, hasRun: views.length > 0 })),
    )
    .flatMap(({ attempt, result, hasRun }, at) =>
      attempt !== null && result === null ? [{ at, attempt, hasRun }] : [],
    )
}

function entryAfter(
  effect: Exclude<Effect, { op: 'flush' }>,
  before: ProgramEntry | null,
): ProgramEntry | null {
  if (effect.op === 'delete') return null
  const { expiresAt } = effect
  if (effect.op === 'put')
    return {
      value: effect.value,
      version: NO_VERSION,
      expiresAt,
      pinned: effect.pinned,
      entryClass: effect.entryClass,
    }
  return before && { ...before, version: NO_VERSION, expiresAt }
}

/** A program may see an entry without its version only if the leader had not applied the change, whose version then exceeds `appliedVersion`. */
function isPredicted(
  seen: ProgramEntry | null,
  actual: ProgramEntry | null,
  appliedVersion: number,
): boolean {
  if (seen === null || actual === null) return seen === actual
  const isUnapplied = actual.version === NO_VERSION || actual.version > appliedVersion
  return (
    (seen.version > 0 ? seen.version === actual.version : isUnapplied) &&
    seen.expiresAt === actual.expiresAt &&
    seen.pinned === actual.pinned &&
    seen.entryClass === actual.entryClass &&
    Buffer.compare(encodeValue(seen.value), encodeValue(actual.value)) === 0
  )
}

const copyOf = (value: Value): Value => decodeValue(Buffer.from(encodeValue(value)))

function describe(entry: ProgramEntry | null): string {
  if (entry === null) return 'absent'
  const { version, expiresAt, pinned, entryClass = 'plain' } = entry
  const bytes = Buffer.from(encodeValue(entry.value))
  const value = `${bytes.length} bytes ending in ${bytes.subarray(-SHOWN_BYTES).toString('hex')}`
  return `${value} (version ${version}, deadline ${expiresAt}, ${entryClass}${pinned ? ', pinned' : ''})`
}
