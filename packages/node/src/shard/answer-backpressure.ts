// Applies backpressure when a shard's sessions store too many answers, by admitting only the writes that free stored answers
// (docs/internals/sessions.md).
import { decodeSection, encodeSection } from '@quorate/protocol'

/**
 * Returns the part of a section to admit while the shard stores too many answers, or null. Acknowledgements and session closes must still
 * reach the log, because nothing else frees stored answers.
 * - A section that closes a session is admitted unchanged (`whole`).
 * - A command section is reduced to its acknowledgement, plus a dummy command that the state machine must refuse as STALE.
 */
export function admitUnderBackpressure(
  bytes: Uint8Array,
): { readonly type: 'whole' } | { readonly type: 'acknowledgement'; readonly bytes: Uint8Array } | null {
  const { section } = decodeSection(bytes)
  // Lock sections are admitted too, because they store no answer.
  if (section.kind === 'closeSession' || section.kind === 'lock') return { type: 'whole' }
  if (section.kind !== 'commands' || section.ackedUpTo < 1) return null
  const { group, session, ackedUpTo, commands } = section
  const [first] = commands
  if (first === undefined) return null
  const stale = {
    op: 'del' as const,
    sequence: ackedUpTo,
    notAfter: 0,
    key: first.key,
    condition: { type: 'always' as const },
  }
  const acknowledgement = encodeSection({ kind: 'commands', group, session, ackedUpTo, commands: [stale] })
  return { type: 'acknowledgement', bytes: acknowledgement }
}
