// What attempts that are not yet applied will do to their sessions.
import type { SessionId } from '@quorate/protocol'
import { sessionName } from '../sessions/session.ts'

export interface PendingSession {
  ackedUpTo: number
  readonly sequences: Set<number>
  replyBytes: number
}

export class PendingAttempts {
  /** The size of the programs' replies. */
  replyBytes = 0
  /** By session name. It includes sessions that seem to have expired, because an earlier unapplied attempt may keep them alive. */
  readonly sessions: Map<string, PendingSession> = new Map()

  add(id: SessionId, ackedUpTo: number, sequences: readonly number[], replyBytes: number = 0): void {
    const name = sessionName(id)
    let session = this.sessions.get(name)
    if (session === undefined)
      this.sessions.set(name, (session = { ackedUpTo, sequences: new Set(), replyBytes: 0 }))
    session.ackedUpTo = Math.max(session.ackedUpTo, ackedUpTo)
    for (const sequence of sequences) session.sequences.add(sequence)
    session.replyBytes += replyBytes
    this.replyBytes += replyBytes
  }
}
