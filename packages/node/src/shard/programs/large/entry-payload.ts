// Encodes the effects of a large program as one log entry (docs/internals/programs.md, "The log entry").
import {
  encodeSection,
  joinParts,
  limits,
  type LoggedEffect,
  type LoggedProgram,
  type ProgramResult,
} from '@quorate/protocol'
import { entryBytes, type KeyChange } from '../program-growth.ts'
import { spliced } from '../splice.ts'
import type { LargeJob } from './messages.ts'

const noReply: ProgramResult = { type: 'program', status: 'replied', reply: new Uint8Array(0) }

/**
 * The last part stores the result, and has no effects. Every other part ends at `entryPartEffects`, or at 1 MiB of old and new values,
 * because apply reads and hashes both.
 */
export function entryPayloadOf(
  { group, base, slot, attempt, entryPartEffects }: LargeJob,
  changes: readonly KeyChange[],
  result: ProgramResult,
): Uint8Array {
  const sectionOf = (program: LoggedProgram): Uint8Array =>
    encodeSection({ kind: 'effects', group, base, programs: [program] })
  const sections: Uint8Array[] = []
  let effects: LoggedEffect[] = []
  let bytes = 0
  for (const [at, { effect, before, after }] of changes.entries()) {
    effects.push(spliced(effect, before))
    bytes += entryBytes(effect.key, before) + entryBytes(effect.key, after)
    if (effects.length < entryPartEffects && bytes < limits.entryBytes && at < changes.length - 1) continue
    sections.push(sectionOf({ attempt: null, slot, result: noReply, effects }))
    effects = []
    bytes = 0
  }
  return joinParts([...sections, sectionOf({ attempt, slot, result, effects: [] })])
}
