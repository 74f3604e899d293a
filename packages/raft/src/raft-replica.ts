// Implements the `Raft` interface that hosts use.
import type { Configuration, ReplicaId } from './configuration.ts'
import type { Effects, Role } from './effects.ts'
import { imageOf, type RaftImage } from './image.ts'
import type { Input } from './input.ts'
import { confirmedSentAt, leaseUntil } from './lease.ts'
import { nextTickAt, silentAt } from './next-tick.ts'
import { isEmpty, newOutbox, noEffects } from './outbox.ts'
import type { Raft } from './raft.ts'
import { leaderOf, type RaftState, servesReads } from './raft-state.ts'
import { handleInput, hasCapacityFor } from './step.ts'

const never = (): number => -Infinity

/**
 * This is a class for performance. V8 puts object literals with getters in slow dictionary mode, and a host calls these getters many times
 * for every entry.
 */
export class RaftReplica implements Raft {
  readonly self: ReplicaId
  readonly #replica: RaftState

  constructor(replica: RaftState) {
    this.self = replica.self
    this.#replica = replica
  }

  get role(): Role {
    return this.#replica.role.name
  }

  get currentTerm(): number {
    return this.#replica.currentTerm
  }

  get leader(): ReplicaId | null {
    return leaderOf(this.#replica)
  }

  get commitIndex(): number {
    return this.#replica.commitIndex
  }

  get lastIndex(): number {
    return this.#replica.log.lastIndex
  }

  get configuration(): Configuration {
    return this.#replica.log.configuration
  }

  get configurationIndex(): number {
    return this.#replica.log.configurationIndex
  }

  get durableIndex(): number {
    return this.#replica.durability.durableIndex
  }

  get durableTerm(): number {
    return this.#replica.durability.durableTerm
  }

  get servesReads(): boolean {
    const { role } = this.#replica
    return role.name === 'leader' && servesReads(this.#replica, role)
  }

  get readsWaiting(): number {
    const { role } = this.#replica
    return role.name === 'leader' ? role.reads.length : 0
  }

  nextTickAt(confirmedAt: (peer: ReplicaId) => number = never): number {
    return nextTickAt(this.#replica, confirmedAt)
  }

  get silentAt(): number {
    return silentAt(this.#replica)
  }

  configurationAt(index: number): { readonly index: number; readonly configuration: Configuration } {
    return this.#replica.log.configurationAt(index)
  }

  termAt(index: number): number | null {
    return this.#replica.log.termAt(index)
  }

  matchIndexOf(peer: ReplicaId): number | null {
    const { role } = this.#replica
    return role.name === 'leader' ? (role.progress.get(peer)?.matchIndex ?? null) : null
  }

  confirmedSentAt(now: number): number | null {
    const { role } = this.#replica
    return role.name === 'leader' ? confirmedSentAt(this.#replica, role, now) : null
  }

  leaseUntil(now: number): number {
    const { role } = this.#replica
    return role.name === 'leader' ? leaseUntil(this.#replica, role, now) : 0
  }

  hasCapacityFor(bytes: number): boolean {
    const { role, limits } = this.#replica
    return role.name === 'leader' && hasCapacityFor(role, limits, bytes)
  }

  image(): RaftImage {
    return imageOf(this.#replica)
  }

  step(input: Input): Effects {
    const replica = this.#replica
    const { currentTerm: termBefore, role: roleBefore } = replica
    const nameBefore = roleBefore.name
    const leaderBefore = leaderOf(replica)
    const committedBefore = replica.commitIndex
    const { out } = replica
    // Clock readings from the host may arrive out of order. Keep the time monotonic, so that timers never move backwards.
    replica.now = Math.max(replica.now, input.now)
    replica.draw = input.draw
    handleInput(replica, input)
    const isSameStatus =
      nameBefore === replica.role.name &&
      termBefore === replica.currentTerm &&
      leaderBefore === leaderOf(replica)
    if (isEmpty(out)) {
      if (isSameStatus && replica.commitIndex === committedBefore) return noEffects
    } else replica.out = newOutbox()
    const hardState = out.hardStateChanged
      ? { currentTerm: replica.currentTerm, votedFor: replica.votedFor }
      : null
    const mustPersist = hardState !== null || out.entries.length > 0
    return {
      send: out.send,
      persist: mustPersist ? replica.durability.begin(hardState, out.entries) : null,
      sendAfterPersist: out.sendAfterPersist,
      appended: out.appended,
      dropped: out.dropped,
      commitIndex: replica.commitIndex === committedBefore ? null : replica.commitIndex,
      reads: out.reads,
      readsDropped: out.readsDropped,
      snapshotWanted: out.snapshotWanted,
      status: isSameStatus
        ? null
        : { role: replica.role.name, currentTerm: replica.currentTerm, leader: leaderOf(replica) },
    }
  }
}
