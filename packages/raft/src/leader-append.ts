// Implements the leader's appends to its own log (dissertation 3.5; append-only, Figure 3.2).
import type { Configuration } from './configuration.ts'
import type { EntryMeta } from './entry.ts'
import { CONFIGURATION_ENTRY_BYTES } from './limits.ts'
import { membersOf } from './membership.ts'
import { newProgress } from './progress.ts'
import { writeEntries } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import { sendAppendsToAll } from './replication.ts'
import type { LeaderState } from './role.ts'
import { added } from './outbox.ts'

/** Appends an entry and replicates it at once: the peers need not wait for the leader's disk (10.2.1). */
export function appendAsLeader(replica: RaftState, leader: LeaderState, bytes: number): void {
  append(replica, leader, { index: replica.log.lastIndex + 1, term: replica.currentTerm, bytes })
  sendAppendsToAll(replica, leader)
}

/** Appends a configuration entry. It takes effect immediately, so the entry itself is replicated to the new set of members. */
export function appendConfiguration(
  replica: RaftState,
  leader: LeaderState,
  configuration: Configuration,
): void {
  append(replica, leader, {
    index: replica.log.lastIndex + 1,
    term: replica.currentTerm,
    bytes: CONFIGURATION_ENTRY_BYTES,
    configuration,
  })
  trackMembers(replica, leader.progress)
  sendAppendsToAll(replica, leader)
}

/** Keeps one `Progress` for each member except the leader, in order of replica id. */
export function trackMembers(replica: RaftState, progress: LeaderState['progress']): void {
  const members = membersOf(replica.log.configuration)
  for (const peer of progress.keys()) {
    if (!members.includes(peer)) progress.delete(peer)
  }
  for (const peer of members) {
    if (peer !== replica.self && !progress.has(peer)) {
      progress.set(peer, newProgress(replica.log.lastIndex + 1, replica.now))
    }
  }
}

function append(replica: RaftState, leader: LeaderState, entry: EntryMeta): void {
  writeEntries(replica, [entry])
  leader.uncommittedBytes += entry.bytes
  replica.out.appended = added(replica.out.appended, entry)
}
