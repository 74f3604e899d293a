// Executes the pending membership changes of the groups that this node leads. It takes one step at a time, each derived only from committed
// state (docs/internals/shards.md, "Members of a group").
import assert from 'node:assert/strict'
import { CatchUpTracker, nextMembershipStep, type MembershipStep } from '@quorate/cluster'
import { type MapChange, type ReplicaState, replicaState } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { Replicas } from '../hosting/replicas.ts'
import type { MapHolder } from './map-holder.ts'
import type { MetaGroup } from './meta-group.ts'
import type { NodeViews } from './node-views.ts'
import type { Successors } from './successors.ts'
import { TRANSFER_MS_MAX } from '../../replication/group/transfer-tracker.ts'

/** A report to the meta group is resent at this interval until the map or the move's record reflects it. */
export const REPORT_MS = 250

export interface DriverDeps extends Pick<NodeContext, 'now'> {
  readonly map: Pick<MapHolder, 'changes' | 'nodeOf'>
  readonly nodes: Pick<NodeViews, 'isActive'>
  readonly successors: Pick<Successors, 'ranked' | 'transfer'>
  readonly replicas: Pick<Replicas, 'get'>
  readonly meta: Pick<MetaGroup, 'report'>
}

interface ChangeProgress {
  readonly change: number
  readonly term: number
  readonly catchUp: Map<number, CatchUpTracker>
  /** The current step. `actedAt` is the time of its last attempt. */
  step: string
  actedAt: number
  /** Invariant: at most `TRANSFER_ATTEMPTS_MAX`, because each attempt blocks writes. */
  transferAttempts: number
  readonly asked: Set<number>
}

/**
 * Before acting on a membership change, a leader claims it for its term in the meta group's log. This ensures that the leader's map is no
 * older than its term, and that no earlier leader can still complete the change. A cancelled change therefore stays cancelled.
 */
export class MembershipDriver {
  readonly #deps: DriverDeps
  readonly #progress = new Map<number, ChangeProgress>()

  constructor(deps: DriverDeps) {
    this.#deps = deps
  }

  tick(): void {
    const { changes } = this.#deps.map
    for (const group of this.#progress.keys()) if (!changes.has(group)) this.#progress.delete(group)
    for (const [group, change] of changes) this.#drive(group, change)
  }

  /** Returns the current step of the group's membership change, or null if this node does not lead the group. */
  stepOf(group: number): string | null {
    return this.#progress.get(group)?.step ?? null
  }

  #drive(group: number, change: MapChange): void {
    const replica = this.#deps.replicas.get(group)?.replica
    if (replica?.isLeader !== true || !replica.raft.servesReads) {
      this.#progress.delete(group)
      return
    }
    const term = replica.raft.currentTerm
    let progress = this.#progress.get(group)
    if (progress === undefined || progress.change !== change.id || progress.term !== term) {
      progress = {
        change: change.id,
        term,
        catchUp: new Map(),
        step: '',
        actedAt: 0,
        transferAttempts: 0,
        asked: new Set(),
      }
      this.#progress.set(group, progress)
    }
    if (change.term !== term) {
      if (this.#isDue(progress, 'claiming', REPORT_MS))
        this.#deps.meta.report({ type: 'claim', group, change: change.id, term })
      return
    }
    this.#execute(replica, progress, nextMembershipStep(this.#view(replica, change, progress)))
  }

  #view(
    replica: Replica,
    change: MapChange,
    progress: ChangeProgress,
  ): Parameters<typeof nextMembershipStep>[0] {
    const { raft, incarnation } = replica
    const states = new Map(change.target.map((member) => [member, this.#observe(replica, member, progress)]))
    return {
      self: incarnation,
      change,
      configuration: raft.configuration,
      mayChange: raft.configurationIndex <= raft.commitIndex,
      stateOf: (member) => states.get(member) ?? 'silent',
      hasSuccessor: () =>
        progress.transferAttempts < TRANSFER_ATTEMPTS_MAX &&
        this.#deps.successors.ranked(replica, 'removal').length > 0,
    }
  }

  /** Advances the member's catch-up round, and returns its state. To a leader, a member that declines entries is merely behind. */
  #observe({ raft, group, incarnation }: Replica, member: number, progress: ChangeProgress): ReplicaState {
    if (member === incarnation) return 'current'
    const { map, nodes, now } = this.#deps
    const tracker = progress.catchUp.get(member) ?? new CatchUpTracker()
    progress.catchUp.set(member, tracker)
    const node = map.nodeOf(group, member)
    const matchIndex = raft.matchIndexOf(member)
    return replicaState({
      isInContact: node !== null && nodes.isActive(node),
      isCaughtUp: matchIndex !== null && tracker.observe(matchIndex, raft.commitIndex, now()),
    })
  }

  #execute(replica: Replica, progress: ChangeProgress, step: MembershipStep): void {
    const { group } = replica
    switch (step.type) {
      case 'wait':
        progress.step = step.why === 'configuration' ? 'committing' : 'catching up'
        return
      case 'configure':
        progress.step = 'configuring'
        // The Raft core ignores this proposal while it would be unsafe. The next tick retries it.
        return replica.step({ type: 'proposeConfiguration', voters: step.voters, learners: step.learners })
      case 'transfer':
        if (!this.#isDue(progress, 'handing over', TRANSFER_MS_MAX)) return
        progress.transferAttempts += 1
        assert(progress.transferAttempts <= TRANSFER_ATTEMPTS_MAX, `transfer ${progress.transferAttempts}`)
        this.#deps.successors.transfer(replica, 'removal', progress.asked)
        return
      case 'settle': {
        const { change, term } = progress
        if (this.#isDue(progress, 'settling', REPORT_MS))
          this.#deps.meta.report({ type: 'settle', group, change, term, voters: step.voters })
      }
    }
  }

  /** Returns true if the step is due: at once if it is new, then every `retryMs`. */
  #isDue(progress: ChangeProgress, step: string, retryMs: number): boolean {
    const now = this.#deps.now()
    if (progress.step === step && now - progress.actedAt < retryMs) return false
    progress.step = step
    progress.actedAt = now
    return true
  }
}

/**
 * After this many failed leadership transfers, a leader that is being removed steps down without a transfer, and the group holds an
 * election.
 */
const TRANSFER_ATTEMPTS_MAX = 2
