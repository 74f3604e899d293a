// Applies the sections of one log entry, in order: docs/internals/sessions.md, "Order of apply".
//
// A log entry that combines `move`, `stage` or `purge` with another section gets a single `UNKNOWN_COMMAND`, like one that cannot be
// decoded. Apply throws only for a broken invariant or a bad row. That stops the replica, so half an entry never reaches a checkpoint.
import type { Answer, CommandCursor, RefusalCode, Result } from '@quorate/protocol'
import {
  dependsOnEntry,
  isTaggedValue,
  limits,
  valueHeaderOf,
  withoutDeletedHeader,
  withoutPlaceholderFlag,
} from '@quorate/protocol'
import { type ApplyContext, getEntry, putEntry, seenEntry } from './apply-context.ts'
import { applyEffects } from './apply-effects.ts'
import { applySet } from './apply-set.ts'
import { checkAttempt, positionOf, refused } from './check-attempt.ts'
import { contentOf } from '../entries/entry-content.ts'
import { entryValue } from '../entries/entry.ts'
import { reportChange } from './entry-change.ts'
import { evict } from './evict.ts'
import { changeKinds, execute, isUnknownCommand, type SingleCommand } from './execute.ts'
import { applyLock } from './lock.ts'
import { moveSlots, purgeRows, stageRows } from './move-slots.ts'
import type { PreparedCommands, PreparedEntry, PreparedSection } from './prepared-entry.ts'
import type { StoredSession } from '../sessions/session.ts'
import { type ExecutedAnswer, isUndecided, type StoredResult } from '../sessions/stored-answer.ts'
import { entryFor, isInWindow } from './stale-windows.ts'
import { sweep } from './sweep.ts'
import { transact } from './transact.ts'
import { entryAsRead, mayBeHidden } from './entry-as-read.ts'
import { removeIfOutdated } from './remove-outdated.ts'

/** Applies all sections. A payload that cannot be decoded yields a single refusal, which is the same on every replica. */
export function applySections(entry: PreparedEntry, context: ApplyContext): readonly (readonly Answer[])[] {
  const { sections } = entry
  if (sections === null) return [[refused(context, 'UNKNOWN_COMMAND', 0)]]
  return sections.map((section) => applySection(section, entry, context))
}

function applySection(
  section: PreparedSection,
  entry: PreparedEntry,
  context: ApplyContext,
): readonly Answer[] {
  if (section.kind === 'commands') return applyCommands(section, entry, context)
  if (section.group !== context.group) return [refused(context, 'MOVED', 0)]
  switch (section.kind) {
    case 'openSession':
      return [openSession(section.notAfter, context)]
    case 'closeSession':
      if (!context.sessions.close(section.session)) return [refused(context, 'SESSION_EXPIRED', 0)]
      return [done(context)]
    case 'found':
      context.slots.bootstrap(section.slots, section.epoch)
      context.slotChange = { step: 'found', move: 0, opened: [], closed: [], sourceVersion: 0 }
      return [done(context)]
    case 'tick':
      return [done(context)]
    case 'sweep':
      sweep(section.limit, entry.expiring, context)
      return [done(context)]
    case 'evict':
      evict(section, context)
      return [done(context)]
    case 'move':
      return [done(context, moveSlots(section, context))]
    case 'stage':
      stageRows(section, context)
      return [done(context)]
    case 'purge':
      return [done(context, purgeRows(section, context))]
    case 'effects':
      return applyEffects(
        section,
        entry.index === section.base + 1 && entry.sections?.[0] === section,
        context,
      )
    case 'lock':
      return [applyLock(section, context)]
    case 'mark':
      context.isTracked = section.isTracked
      return [done(context)]
    case 'watched':
      context.isWatched = section.isWatched
      return [done(context)]
    case 'noeviction':
      context.noevictionEpoch = Math.max(context.noevictionEpoch, section.planEpoch)
      return [done(context)]
    case 'raise':
      context.lastVersion += section.versions
      return [done(context)]
    default:
      return [refused(context, 'UNKNOWN_COMMAND', 0)]
  }
}

function applyCommands(
  { group, at, firstKey }: PreparedCommands,
  { cursor, keys }: PreparedEntry,
  context: ApplyContext,
): readonly Answer[] {
  cursor.begin(at)
  if (group !== context.group) return refuseAll(cursor.count, context, 'MOVED')
  const session = context.sessions.use(cursor.session, cursor.ackedUpTo, context.clock)
  if (session === undefined) return refuseAll(cursor.count, context, 'SESSION_EXPIRED')
  session.answers.expect(cursor.count)
  const answers: Answer[] = []
  const { active } = context.known.overlay
  for (let keyIndex = firstKey; cursor.next(); keyIndex++)
    answers.push(
      applyCommand(
        cursor,
        keys.hash(keyIndex),
        keys.ref(keyIndex, active),
        keys.slot(keyIndex),
        session,
        context,
      ),
    )
  return answers
}

function applyCommand(
  cursor: CommandCursor,
  hash: number,
  ref: number,
  slot: number,
  session: StoredSession,
  context: ApplyContext,
): Answer {
  const { sequence } = cursor
  const owner = context.slots.ownerOf(slot)
  const instead = checkAttempt(cursor, owner, session, context)
  if (instead !== null) return instead
  const { epoch } = owner
  // An acknowledged predecessor does not count, because the client may have given up its number to repeat the write under another.
  if (cursor.predecessor !== 0 && !isDecided(session.answers.get(cursor.predecessor)))
    return answerOutOfOrder(cursor, session, epoch, context)
  // The fast path knows nothing of flushed entries.
  if (
    cursor.op === 'set' &&
    context.slots.flushes.of(slot) === undefined &&
    applySet(cursor, hash, ref, slot, context)
  ) {
    const version = context.lastVersion
    context.sessions.storeWritten(session, sequence, epoch, version, context.clock)
    if (!context.needsAnswers) return discardedAnswer
    return {
      type: 'applied',
      position: { epoch, version, t: context.clock },
      result: { type: 'written', version },
    }
  }
  return applySlowPath(cursor, hash, slot, session, context)
}

/** The client of an undecided command writes again, and the commands behind it must wait for that write. */
const isDecided = (answer: Answer | undefined): boolean => answer?.type === 'applied' && !isUndecided(answer)

/** A flagged command behind an undecided one is undecided too, so that its client can check the tags once for both. */
function answerOutOfOrder(
  { sequence, predecessor, visibleOnly }: CommandCursor,
  session: StoredSession,
  epoch: number,
  context: ApplyContext,
): Answer {
  if (!visibleOnly || session.answers.get(predecessor)?.type !== 'applied')
    return refused(context, 'OUT_OF_ORDER', epoch)
  const answer: ExecutedAnswer = {
    type: 'applied',
    position: positionOf(context, epoch),
    result: { type: 'undecided' },
  }
  context.sessions.store(session, sequence, answer)
  return answer
}

/** A dummy answer, returned when the host does not need answers. */
const discardedAnswer: Answer = {
  type: 'applied',
  position: { epoch: 0, version: 0, t: 0 },
  result: { type: 'done' },
}

/** Applies a command that the `applySet` fast path does not handle, by decoding the command and its entries into objects. */
function applySlowPath(
  cursor: CommandCursor,
  hash: number,
  slot: number,
  session: StoredSession,
  context: ApplyContext,
): Answer {
  const command = cursor.command()
  const epoch = context.slots.epoch(slot)
  if (isUnknownCommand(command)) return refused(context, 'UNKNOWN_COMMAND', epoch)
  const result =
    command.op === 'transact' ? transact(command, slot, context) : executeAt(command, hash, slot, context)
  const answer: ExecutedAnswer = { type: 'applied', position: positionOf(context, epoch), result }
  // A replica that restores the session from disk would have neither the flag nor the header, and all replicas must give a retry the same answer.
  context.sessions.store(session, command.sequence, withoutDeletedHeader(withoutPlaceholderFlag(answer)))
  return context.needsAnswers ? limitReturnedValue(answer, context) : discardedAnswer
}

function executeAt(command: SingleCommand, hash: number, slot: number, context: ApplyContext): StoredResult {
  const hashedKey = { key: command.key, hash, slot }
  const before = getEntry(hashedKey, context)
  const { clock } = context
  const live = seenEntry(command.key, before, context)
  const isChecked = command.visibleOnly === true && dependsOnEntry(command)
  const seen = isChecked ? entryAsRead(command.key, live, clock) : entryFor(command, command.key, live, clock)
  if (isChecked && mayBeHidden(seen)) return { type: 'undecided' }
  if (isChecked && seen === null) removeIfOutdated(command, hashedKey, before, context)
  const execution = execute(command, seen, { version: context.lastVersion + 1, clock })
  if (execution.changed) {
    context.lastVersion += 1
    putEntry(hashedKey, before, execution.entry, context)
    reportChange(changeKinds[command.op], hashedKey, before, execution.entry, context)
  }
  const { result } = execution
  if (result.type !== 'deleted' && result.type !== 'touched') return result
  const isSpared = result.type === 'deleted' && !result.existed
  const isUnconditional = 'condition' in command && command.condition.type === 'always'
  if (!isUnconditional || isSpared || seen === null) return result
  if (contentOf(seen.value) === 'placeholder' || isInWindow(seen, clock))
    return { ...result, isPlaceholder: true }
  const isTagged = result.type === 'deleted' && isTaggedValue(seen.value.subarray(1))
  return isTagged ? { ...result, header: valueHeaderOf(entryValue(seen)) } : result
}

/**
 * Limits the total size of the values that failed conditional commands return for one log entry. Otherwise a few thousand small commands
 * could return a megabyte each.
 */
const RETURNED_VALUE_BYTES_MAX = 4 * limits.frameBytes

/**
 * Once the byte limit is exceeded, strips the entry's current value from the answer to a failed conditional command. The command is still
 * answered. The answer to a retried command can omit the value in the same way (docs/internals/sessions.md).
 */
function limitReturnedValue(answer: ExecutedAnswer, context: ApplyContext): Answer {
  const { result } = answer
  if (result.type !== 'lost' || result.value?.type !== 'bytes') return answer
  context.returnedValueBytes += result.value.bytes.byteLength
  if (context.returnedValueBytes <= RETURNED_VALUE_BYTES_MAX) return answer
  return { ...answer, result: { ...result, value: null, valueOmitted: true } }
}

function openSession(notAfter: number, context: ApplyContext): Answer {
  if (context.stamp > notAfter) return refused(context, 'LATE', 0)
  if (context.sessions.full) return refused(context, 'SESSIONS_FULL', 0)
  context.lastVersion += 1
  const session = { group: context.group, version: context.lastVersion }
  context.sessions.open(session, context.clock)
  return { type: 'applied', position: positionOf(context, 0), result: { type: 'sessionOpened', session } }
}

function done(context: ApplyContext, result: Result = { type: 'done' }): Answer {
  return { type: 'applied', position: positionOf(context, 0), result }
}

function refuseAll(count: number, context: ApplyContext, code: RefusalCode): readonly Answer[] {
  return Array.from({ length: count }, () => refused(context, code, 0))
}
