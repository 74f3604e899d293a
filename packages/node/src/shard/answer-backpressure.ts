// Backpressure for a shard that stores too many answers: it admits only requests that free some (docs/internals/sessions.md).
import { decodeSection, encodeSection } from '@quorate/protocol'

/**
 * Returns the admitted part of a section, or null. Only acknowledgements and closed sessions free stored answers, and both come through the
 * log: if they were refused like everything else, the shard would stay full for ever. A section that closes a session is admitted as it is
 * (`whole`). Of a section of commands only the acknowledgement is admitted, with one command that apply must refuse as STALE.
 */
export function admitUnderBackpressure(
  bytes: Uint8Array,
): { readonly type: 'whole' } | { readonly type: 'acknowledgement'; readonly bytes: Uint8Array } | null {
  const { section } = decodeSection(bytes)
  // A lock stores no answer.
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
