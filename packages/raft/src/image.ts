// An image is a replica's complete consensus state as plain data. The flight recorder starts each recording with an image, and a replay of
// the recording is checked against later images.
import type { ReplicaId } from './configuration.ts'
import { Durability, type DurabilityImage } from './durability.ts'
import { LogIndex, type LogImage } from './log-index.ts'
import { newOutbox } from './outbox.ts'
import type { Progress, ProgressState } from './progress.ts'
import type { RaftLimits } from './limits.ts'
import type { RaftState } from './raft-state.ts'
import type { LeaderState, RoleState } from './role.ts'

export interface RaftImage {
  readonly self: ReplicaId
  readonly limits: RaftLimits
  readonly log: LogImage
  readonly durability: DurabilityImage
  readonly silentUntil: number
  readonly retriesUntil: number
  readonly currentTerm: number
  readonly votedFor: ReplicaId | null
  readonly role: RoleImage
  readonly commitIndex: number
  readonly appliedIndex: number
  readonly electionDeadline: number
  readonly leaderHeardAt: number
  readonly now: number
  readonly draw: number
}

/** A `RoleState` with each map converted to an ordered array of entries. */
export type RoleImage =
  | { readonly name: 'follower'; readonly leader: ReplicaId | null }
  | {
      readonly name: 'preCandidate' | 'candidate'
      readonly votes: readonly (readonly [ReplicaId, boolean])[]
    }
  | (Omit<LeaderState, 'progress'> & { readonly progress: readonly (readonly [ReplicaId, Progress])[] })

/**
 * Copies the state, so that later steps do not change the image. Hosts take many images, so the fields are listed explicitly for speed:
 * spreading an object with floating-point fields makes V8 create a new hidden class for each copy.
 */
export function imageOf(replica: RaftState): RaftImage {
  return {
    self: replica.self,
    limits: replica.limits,
    log: replica.log.image(),
    durability: replica.durability.image(),
    silentUntil: replica.silentUntil,
    retriesUntil: replica.retriesUntil,
    currentTerm: replica.currentTerm,
    votedFor: replica.votedFor,
    role: imageOfRole(replica.role),
    commitIndex: replica.commitIndex,
    appliedIndex: replica.appliedIndex,
    electionDeadline: replica.electionDeadline,
    leaderHeardAt: replica.leaderHeardAt,
    now: replica.now,
    draw: replica.draw,
  }
}

/** Restores a replica from the result of `imageOf`. Throws `InvariantViolation` if the image is inconsistent. */
export function replicaOf(image: RaftImage): RaftState {
  const { log, durability, role, ...plain } = image
  return {
    ...plain,
    log: LogIndex.of(log),
    durability: Durability.of(durability),
    role: roleOf(role),
    out: newOutbox(),
  }
}

function imageOfRole(role: RoleState): RoleImage {
  switch (role.name) {
    case 'follower':
      return { ...role }
    case 'leader':
      return {
        name: 'leader',
        termStartIndex: role.termStartIndex,
        progress: Array.from(role.progress, ([peer, progress]) => [peer, copyOfProgress(progress)] as const),
        uncommittedBytes: role.uncommittedBytes,
        transfer: role.transfer === null ? null : { ...role.transfer },
        transferBegan: role.transferBegan,
        reads: role.reads.map(({ tag, round, index }) => ({ tag, round, index })),
      }
    case 'preCandidate':
    case 'candidate':
      return { name: role.name, votes: [...role.votes] }
  }
}

function copyOfProgress(progress: Progress): Progress {
  return {
    matchIndex: progress.matchIndex,
    sentIndex: progress.sentIndex,
    nextIndex: progress.nextIndex,
    state: copyOfState(progress.state),
    heardAt: progress.heardAt,
    heard: progress.heard,
    confirmedRound: progress.confirmedRound,
    confirmedSentAt: progress.confirmedSentAt,
    appendSentAt: progress.appendSentAt,
    appendAnsweredAt: progress.appendAnsweredAt,
    snapshotAllowedAt: progress.snapshotAllowedAt,
  }
}

function copyOfState(state: ProgressState): ProgressState {
  if (state.kind !== 'replicate') return { ...state }
  const { bytes, appends } = state.inflight
  // A shallow copy is enough, because the records of in-flight appends are immutable.
  return { kind: 'replicate', inflight: { bytes, appends: [...appends] } }
}

function roleOf(image: RoleImage): RoleState {
  switch (image.name) {
    case 'follower':
      return { ...image }
    case 'leader':
      return structuredClone({ ...image, progress: new Map(image.progress) })
    case 'preCandidate':
    case 'candidate':
      return { name: image.name, votes: new Map(image.votes) }
  }
}
