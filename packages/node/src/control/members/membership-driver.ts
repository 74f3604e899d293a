// Carries out the open changes of members in the groups that this node leads: one step at a time, each decided from committed state alone
// (docs/internals/shards.md, "Members of a group").
import { CatchUpTracker, nextMembershipStep, type MembershipStep } from '@quorate/cluster'
import { limits, type MapChange } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { Replicas } from '../hosting/replicas.ts'
import type { MapHolder } from './map-holder.ts'
import type { MetaGroup } from './meta-group.ts'
import type { NodeViews } from './node-views.ts'

/** A report to the meta group is repeated after this long, until the map shows that it arrived. */
const REPORT_MS = 250

export interface DriverDeps extends Pick<NodeContext, 'now'> {
  readonly map: Pick<MapHolder, 'changes' | 'nodeOf'>
  readonly nodes: Pick<NodeViews, 'isEligible'>
  readonly replicas: Pick<Replicas, 'get'>
  readonly meta: Pick<MetaGroup, 'report'>
}

interface ChangeProgress {
  readonly change: number
  readonly term: number
  readonly learners: Map<number, CatchUpTracker>
  /** The step in flight, and when it was last tried. */
  step: string
  actedAt: number
  transferAttempts: number
}

/**
 * A leader first claims the change for its term, through the log of the meta group. The map that it acts on is therefore not older than its
 * term, and no action of an earlier leader can settle the change: if it was cancelled, it stays cancelled.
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

  /** Returns the step of the group's change that this node is taking; null if it does not lead the group. */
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
      progress = { change: change.id, term, learners: new Map(), step: '', actedAt: 0, transferAttempts: 0 }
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
    const { raft, group, incarnation } = replica
    return {
      self: incarnation,
      change,
      configuration: raft.configuration,
      mayChange: raft.configurationIndex <= raft.commitIndex,
      isCaughtUp: (learner) => {
        const known = progress.learners.get(learner) ?? new CatchUpTracker()
        progress.learners.set(learner, known)
        return known.observe(raft.matchIndexOf(learner) ?? 0, raft.commitIndex, this.#deps.now())
      },
      mayLead: (voter) => {
        const node = this.#deps.map.nodeOf(group, voter)
        const holds = (raft.matchIndexOf(voter) ?? 0) >= raft.commitIndex
        return (
          holds &&
          node !== null &&
          progress.transferAttempts < TRANSFER_ATTEMPTS_MAX &&
          this.#deps.nodes.isEligible(node)
        )
      },
    }
  }

  #execute(replica: Replica, progress: ChangeProgress, step: MembershipStep): void {
    const { group } = replica
    switch (step.type) {
      case 'wait':
        progress.step = step.why === 'learners' ? 'catching up' : 'committing'
        return
      case 'configure':
        progress.step = 'configuring'
        // The core drops this while it is not safe. The next tick tries it again.
        return replica.step({ type: 'proposeConfiguration', voters: step.voters, learners: step.learners })
      case 'transfer':
        if (!this.#isDue(progress, 'handing over', TRANSFER_RETRY_MS)) return
        progress.transferAttempts += 1
        return replica.transferTo(step.to)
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

/** The most attempts to transfer leadership. After that a removed leader just steps down, and the group holds an election. */
const TRANSFER_ATTEMPTS_MAX = 2
/** Longer than the core refuses proposals because of a transfer. */
const TRANSFER_RETRY_MS = 2 * limits.electionTimeoutMsMax
