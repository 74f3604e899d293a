// Applies the effects of the programs that a leader has run, and stores their results (docs/internals/programs.md).
import {
  type Answer,
  databaseOfKey,
  type LoggedEffect,
  type EffectsSection,
  encodeValue,
  type LoggedProgram,
  TAG_BYTES,
} from '@quorate/protocol'
import { assert } from '../assert.ts'
import { type MaybeEntry, makeEntry } from '../entries/entry.ts'
import type { ExecutedAnswer } from '../sessions/stored-answer.ts'
import { type ApplyContext, getEntry, putEntry, viewEntry } from './apply-context.ts'
import { checkAttempt, positionOf, refused } from './check-attempt.ts'
import { reportChange } from './entry-change.ts'
import { spliceInPlace } from './splice-in-place.ts'

const noValue = new Uint8Array(0)
const effectKinds = { put: 'set', splice: 'set', expire: 'redated', delete: 'deleted' } as const

/**
 * Returns one answer for each program. The section applies whole or not at all, because each program may have read the effects of the
 * earlier ones. `followsBase` is true if nothing has changed the state since the programs read it.
 */
export function applyEffects(
  { programs }: EffectsSection,
  followsBase: boolean,
  context: ApplyContext,
): readonly Answer[] {
  return programs.map((program) =>
    followsBase ? applyProgram(program, context) : refused(context, 'LATE', 0),
  )
}

function applyProgram({ attempt, slot, result, effects }: LoggedProgram, context: ApplyContext): Answer {
  const owner = context.slots.ownerOf(slot)
  if (attempt === null) {
    assert(context.slots.isServed(slot), 'the leader ran its own program in a slot that is not served')
    applyAll(effects, slot, context)
    return { type: 'applied', position: positionOf(context, owner.epoch), result: { type: 'done' } }
  }
  const session = context.sessions.use(attempt.session, attempt.ackedUpTo, context.clock)
  // This frees a large ring of answers that earlier commands have left empty.
  session?.answers.expect(1)
  const instead =
    session === undefined
      ? refused(context, 'SESSION_EXPIRED', 0)
      : checkAttempt(attempt, owner, session, context)
  // If the leader skipped an attempt that could have run, SESSION_WINDOW makes the client send it again.
  if (result === null) return instead ?? refused(context, 'SESSION_WINDOW', owner.epoch)
  assert(session !== undefined && instead === null, 'the leader ran a program that apply refuses')
  applyAll(effects, slot, context)
  const answer: ExecutedAnswer = { type: 'applied', position: positionOf(context, owner.epoch), result }
  context.sessions.store(session, attempt.sequence, answer)
  return answer
}

function applyAll(effects: readonly LoggedEffect[], slot: number, context: ApplyContext): void {
  const first = context.firstVersion ?? context.lastVersion + 1
  for (const effect of effects) {
    if (effect.op === 'flush') {
      flush(effect.key, slot, context)
      continue
    }
    const hashedKey = { key: effect.key, hash: context.known.hash(effect.key), slot }
    if (effect.op === 'splice' && spliceInPlace(effect, hashedKey, context, first)) continue
    // Only `expire` passes the old value on to the new entry, and so needs a copy.
    const before = effect.op === 'expire' ? getEntry(hashedKey, context) : viewEntry(hashedKey, context)
    const after = entryAfter(effect, before, context.lastVersion + 1)
    if (before === null && after === null) continue
    context.lastVersion += 1
    // Report the change first, because `putEntry` may overwrite the old value.
    reportChange(
      effect.op === 'put' && effect.isCounted === true ? 'counted' : effectKinds[effect.op],
      hashedKey,
      before,
      after,
      context,
      first,
    )
    putEntry(hashedKey, before, after, context)
  }
}

/** Takes constant time, because it only records that the database's entries so far are absent (docs/internals/flush.md). */
function flush(prefix: Uint8Array, slot: number, context: ApplyContext): void {
  const { count, pinnedBytes } = context.slots.contentOf(slot)
  context.lastVersion += 1
  if (count > 0) context.slots.flushes.begin(slot, context.lastVersion, pinnedBytes)
  context.databases.flushed(databaseOfKey(prefix))
  context.flushedPrefixes.push(Uint8Array.from(prefix))
}

function entryAfter(
  effect: Exclude<LoggedEffect, { op: 'flush' }>,
  before: MaybeEntry,
  version: number,
): MaybeEntry {
  const { key } = effect
  if (effect.op === 'put')
    return makeEntry(
      key,
      encodeValue(effect.value),
      version,
      effect.expiresAt,
      effect.pinned,
      effect.entryClass,
    )
  if (effect.op === 'splice') {
    const parts: Uint8Array[] = []
    const old = before?.value ?? noValue
    let end = 0
    for (const { offset, removed, inserted } of effect.ranges) {
      // The offset does not count the value's tag.
      parts.push(old.subarray(end, 1 + offset), inserted)
      end = 1 + offset + removed
    }
    assert(old[0] === TAG_BYTES && end <= old.length, 'a splice does not fit its entry')
    parts.push(old.subarray(end))
    return makeEntry(key, Buffer.concat(parts), version, effect.expiresAt, effect.pinned, effect.entryClass)
  }
  if (effect.op === 'delete' || before === null) return null
  return makeEntry(key, before.value, version, effect.expiresAt, before.pinned, before.entryClass)
}
