// Collects what this node knows about a group's voters, and applies the rule for a leader's successor to it (docs/correctness.md, rule 51).
import assert from 'node:assert/strict'
import {
  objectionToSuccessor,
  rankSuccessors,
  type SuccessorCandidate,
  type TransferCause,
} from '@quorate/cluster'
import { type DirId, replicaState } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { NodeReplica } from '../../replication/group/host.ts'
import type { PeerHealth } from '../../replication/heartbeat/peer-health.ts'
import { type LeaderPreferenceDeps, preferredNodes } from './leader-preference.ts'
import type { LoadReports } from './load-reports.ts'
import type { MapHolder } from './map-holder.ts'
import type { PlanHolder } from './plan-holder.ts'

export interface SuccessorsDeps extends LeaderPreferenceDeps, Pick<NodeContext, 'now'> {
  readonly map: Pick<MapHolder, 'map' | 'nodeOf' | 'changeOf'>
  readonly plan: Pick<PlanHolder, 'record' | 'isDrained'>
  readonly peerHealth: Pick<PeerHealth, 'freshEligibilityOf' | 'hasExpiredCertificate'>
  readonly eligibility: { readonly hasExpiredCertificate: boolean }
  readonly loads: Pick<LoadReports, 'isSteady' | 'isCold'>
}

export interface Successor extends SuccessorCandidate {
  readonly voter: number
  readonly node: DirId
}

export interface SuccessorOptions {
  /** The voters that this leader has already asked. */
  readonly asked?: ReadonlySet<number> | undefined
  /** True if the transfer is worth a pause of writes while a distant voter fetches the latest commits. */
  readonly waitsForCommits?: boolean
}

/**
 * A voter has caught up if it holds the entries that were committed one to two of these intervals ago. Under load, a voter that is farther
 * away than the majority never holds the newest commit. The transfer pauses writes while it fetches the rest, which takes about as long.
 */
const SAMPLE_MS = 200

/** A leader's commit index at the monotonic time `at`, and at its previous sample. Invariant: `previous` is at most `index`. */
interface CommitSample {
  readonly at: number
  readonly index: number
  readonly previous: number
}

export class Successors {
  readonly #deps: SuccessorsDeps
  readonly #samples = new WeakMap<NodeReplica, CommitSample>()

  constructor(deps: SuccessorsDeps) {
    this.#deps = deps
  }

  /** Called on each tick for each leader with pending work. */
  sampleCommitIndex(leader: NodeReplica): void {
    const at = this.#deps.now()
    const last = this.#samples.get(leader)
    if (last !== undefined && at - last.at < SAMPLE_MS) return
    const index = leader.raft.commitIndex
    const previous = this.#recentSample(leader)?.index ?? index
    assert(previous <= index, `the commit index of group ${leader.group} fell from ${previous} to ${index}`)
    this.#samples.set(leader, { at, index, previous })
  }

  /** Returns the voters that may take over from the leader, best first. */
  ranked(leader: NodeReplica, cause: TransferCause, options: SuccessorOptions = {}): Successor[] {
    return rankSuccessors(this.#candidates(leader, options), cause)
  }

  /** Returns the reason why the voter must not take over, or null if it may. */
  objectionTo(leader: NodeReplica, voter: number, cause: TransferCause): string | null {
    const candidate = this.#candidates(leader, {}).find((one) => one.voter === voter)
    assert(candidate !== undefined, `replica ${voter} is not among the other voters of group ${leader.group}`)
    return objectionToSuccessor(candidate, cause)
  }

  /**
   * Starts a transfer to the best successor, and returns false if there is none. A caller that retries passes the same `asked` each time,
   * so that the voters take turns.
   */
  transfer(leader: NodeReplica, cause: TransferCause, asked?: Set<number>): boolean {
    const [best] = this.ranked(leader, cause, { asked })
    if (best === undefined) return false
    if (best.wasAsked) asked?.clear()
    asked?.add(best.voter)
    leader.transferTo(best.voter)
    return true
  }

  /** Returns null if the group has been idle, in which case every working voter has had the time to catch up. */
  #recentSample(leader: NodeReplica): CommitSample | null {
    const sample = this.#samples.get(leader)
    return sample !== undefined && this.#deps.now() - sample.at < 2 * SAMPLE_MS ? sample : null
  }

  /** Leaves out a voter that this node's map lacks, because no message could be sent to it. */
  #candidates(leader: NodeReplica, { asked, waitsForCommits = false }: SuccessorOptions): Successor[] {
    const { group, incarnation, raft } = leader
    // A voter may lack as many committed entries as are in flight, because under steady writes only the fastest voters ever hold them all.
    const latestIndex = raft.commitIndex - (raft.lastIndex - raft.commitIndex)
    const caughtUpIndex = this.#recentSample(leader)?.previous ?? latestIndex
    const { map, plan, peerHealth, loads } = this.#deps
    const change = map.changeOf(group)
    const isPreferred = preferredNodes(this.#deps)
    return raft.configuration.voters.flatMap((voter) => {
      const node = map.nodeOf(group, voter)
      if (voter === incarnation || node === null) return []
      const matchIndex = raft.matchIndexOf(voter)
      assert(
        matchIndex !== null,
        `replica ${incarnation} seeks a successor, but does not lead group ${group}`,
      )
      const eligibility = peerHealth.freshEligibilityOf(node)
      return {
        voter,
        node,
        matchIndex,
        state: replicaState({ isInContact: eligibility !== null, isCaughtUp: matchIndex >= caughtUpIndex }),
        eligibility,
        wasAsked: asked?.has(voter) ?? false,
        hasExpiredCertificate: peerHealth.hasExpiredCertificate(node),
        hasExpiredLeader: this.#deps.eligibility.hasExpiredCertificate,
        isLeaving: change !== null && !change.cancelled && !change.target.includes(voter),
        isDrained: plan.isDrained(node),
        reportsSteadily: loads.isSteady(node),
        isCold: loads.isCold(node),
        isPreferred: isPreferred?.(node) ?? true,
        lacksCommits: !waitsForCommits && matchIndex < latestIndex,
      }
    })
  }
}
