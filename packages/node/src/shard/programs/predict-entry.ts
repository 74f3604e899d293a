// Decides what a leader knows about one of its own log entries before it has applied it (docs/internals/programs.md, "Running ahead").
//
// Apply asserts what the leader has predicted, so a mistake in this file stops every replica of the shard.
import { BadFrameError, decodeSection, KeySet, type Section, type SessionId } from '@quorate/protocol'
import { keyName, PendingAttempts } from '@quorate/state-machine'
import type { PendingEntries } from './program-view.ts'

/** What a batch of programs has logged. */
export interface BatchEffects {
  readonly changes: PendingEntries
  readonly attempts: PendingAttempts
  /** The size of the values in `changes`. A small splice in the log can stand for a value of 1 MiB. */
  readonly valueBytes: number
  /** True if the batch ends with a flush, of which `changes` shows nothing. */
  readonly hasFlush: boolean
}

/** The sections of a log entry, apart from the leader's own `effects` section at its beginning. */
export interface PredictedSections {
  /** The names of the keys that the sections may change in a way that only apply knows. */
  readonly keys: ReadonlySet<string>
  readonly attempts: PendingAttempts
  /** True if the sections may also remove any expired entry. */
  readonly hasSweep: boolean
  /** True if the sections set the flag that lets apply report changes. */
  readonly setsWatched: boolean
}

interface SectionUse {
  readonly keys: readonly Uint8Array[]
  readonly session?: { readonly id: SessionId; readonly ackedUpTo: number; readonly sequences: number[] }
  readonly isSweep?: boolean
}

/** Returns null if a program must not run until the sections are applied. `from` is the offset of the first section. */
export function predictSections(payload: Uint8Array, from: number): PredictedSections | null {
  const keys = new KeySet<string>()
  const attempts = new PendingAttempts()
  let hasSweep = false
  let setsWatched = false
  for (let at = from; at < payload.length;) {
    const decoded = tryDecodeSection(payload, at)
    const use = decoded === null ? null : useOf(decoded.section)
    if (decoded === null || use === null) return null
    for (const key of use.keys) keys.add(keyName(key))
    if (use.session !== undefined) attempts.add(use.session.id, use.session.ackedUpTo, use.session.sequences)
    hasSweep ||= use.isSweep === true
    setsWatched ||= decoded.section.kind === 'watched' && decoded.section.isWatched
    at = decoded.end
  }
  return { keys, attempts, hasSweep, setsWatched }
}

/** Returns what the section may change of all that programs depend on, or null if the leader cannot list that. A new kind must be added to compile. */
function useOf(section: Section): SectionUse | null {
  switch (section.kind) {
    case 'commands': {
      const { session: id, ackedUpTo, commands } = section
      const keys: Uint8Array[] = []
      for (const command of commands)
        if (command.op === 'transact') for (const { key } of command.changes) keys.push(key)
        else keys.push(command.key)
      return { keys, session: { id, ackedUpTo, sequences: commands.map(({ sequence }) => sequence) } }
    }
    case 'evict':
      return { keys: section.victims.map(({ key }) => key) }
    case 'lock':
      return { keys: [section.key] }
    case 'sweep':
      return { keys: [], isSweep: true }
    // Nobody can use a session before its opening is applied.
    case 'openSession':
    case 'tick':
    case 'mark':
    case 'watched':
    case 'noeviction':
    case 'raise':
      return { keys: [] }
    case 'closeSession':
      return null
    // These change which slots the shard serves and what they hold, and can advance the log clock.
    case 'found':
    case 'move':
    case 'stage':
    case 'purge':
      return null
    // These are the effects of a large program, or those that a configuration has displaced from their base.
    case 'effects':
      return null
  }
}

/** The parts of a large program are no section. */
function tryDecodeSection(payload: Uint8Array, at: number): ReturnType<typeof decodeSection> | null {
  try {
    return decodeSection(payload, at)
  } catch (error) {
    if (error instanceof BadFrameError) return null
    throw error
  }
}
