// Adapts a local shard to the interface that slot moves use.
import {
  type Answer,
  encodeSection,
  type GroupId,
  type MoveStep,
  type Section,
  type StagedEntry,
  LEVEL_MIN,
} from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import type { CopiedPage, ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'
import type { ShardBarriers } from './near/shard-barriers.ts'
import type { Requester } from '../base/requests.ts'
import { DirtyKeys } from './dirty-keys.ts'
import { lookUpEntries } from './look-up-entries.ts'
import {
  MOVED_PAGE_BYTES,
  type MovingShard,
  type RowPage,
  type SlotRows,
  type RowVersion,
} from './moving-shard.ts'

/** Clients wait for these steps, because their slots are frozen. */
const urgentSteps: ReadonlySet<MoveStep> = new Set(['accept', 'thaw', 'own'])

export class HostedShard implements MovingShard {
  /** Set by the shard. Called when a step must not wait for a large program. */
  urgentStepQueued: () => void = () => {}
  readonly dirtyKeys: DirtyKeys = new DirtyKeys(this)
  readonly #host: ReplicaHost
  readonly #replica: Replica<ShardState>
  readonly #barriers: Pick<ShardBarriers, 'current'>
  readonly #awaitsSlots: () => boolean

  /** `awaitsSlots` returns true until the shard has received its initial slots. */
  constructor(
    host: ReplicaHost,
    replica: Replica<ShardState>,
    barriers: Pick<ShardBarriers, 'current'>,
    awaitsSlots: () => boolean,
  ) {
    this.#host = host
    this.#replica = replica
    this.#barriers = barriers
    this.#awaitsSlots = awaitsSlots
  }

  get group(): GroupId {
    return this.#replica.group
  }

  get state(): ShardState {
    return this.#replica.state
  }

  /** False below `LEVEL_MIN`, so that neither a collector nor a slot move logs what the cluster's level does not allow (rule 46). */
  get leads(): boolean {
    const { isLeader, raft, state } = this.#replica
    return (
      isLeader && raft.servesReads && state.appliedTerm === raft.currentTerm && this.#host.hasLevel(LEVEL_MIN)
    )
  }

  get term(): number {
    return this.#replica.raft.currentTerm
  }

  get mayStage(): boolean {
    const { memory, eligibility } = this.#host
    return memory.mayStage && !eligibility.quorumIsFull(this.#replica)
  }

  get mayDelete(): boolean {
    return this.#host.memory.admission !== 'overloaded'
  }

  throttle(bytes: number): number {
    return this.#host.snapshotThrottle.throttle(bytes, this.#host.now())
  }

  leaderTime(): number {
    return this.#replica.leaderTime()
  }

  propose(section: Section): Promise<Answer | null> {
    return new Promise((resolve) => {
      const barrier = this.#barriers.current
      // A peer may request a move step before this node has seen the cluster's level rise.
      if (barrier === null || !this.#host.hasLevel(LEVEL_MIN)) return resolve(null)
      // Wait for the initial slots first, because a shard that has taken part in a move can no longer be bootstrapped.
      if (this.#awaitsSlots()) return resolve(null)
      const unknown = (): void => resolve(null)
      const requester = {
        answers: ([answer]: readonly Answer[]): void => resolve(answer ?? null),
        refused: unknown,
        open: unknown,
      }
      const propose = (wrapped: Requester): void => {
        this.#replica.proposals.enqueue({
          bytes: encodeSection(section),
          requester: wrapped,
          needsOwnEntry: true,
        })
        this.#host.turn.at('propose', this.#replica.proposeQueued)
        if (section.kind === 'move' && urgentSteps.has(section.step)) this.urgentStepQueued()
      }
      // After either of these steps another shard may start serving the slots, so near caches must drop their keys first.
      if (section.kind === 'move' && (section.step === 'freeze' || section.step === 'fence'))
        barrier.drainSlots(section.slots, requester, propose)
      else propose(requester)
    })
  }

  versions(range: SlotRows): Promise<RowPage<RowVersion> | null> {
    return this.#copy(range, false)
  }

  entries(range: SlotRows): Promise<RowPage<StagedEntry> | null> {
    return this.#copy(range, true) as Promise<RowPage<StagedEntry> | null>
  }

  async lookUp(keys: readonly Uint8Array[]): Promise<readonly (StagedEntry | null)[] | null> {
    const replica = this.#replica
    const { group, generation, state } = replica
    try {
      return await lookUpEntries(
        state,
        keys,
        async (rows) => {
          const found = await this.#host.store.getMany(group, generation, rows)
          return replica.condition === 'live' && replica.state === state ? found : null
        },
        () => this.#entryApplied(state),
      )
    } catch (error) {
      replica.failed(asError(error))
      return null
    }
  }

  /** Waits for the last part of a log entry. Resolves with false if the replica has stopped, or a snapshot has replaced `state`. */
  async #entryApplied(state: ShardState): Promise<boolean> {
    const replica = this.#replica
    if (replica.state !== state || !replica.apply.isWithinEntry) return false
    await replica.apply.entryApplied()
    return replica.condition === 'live' && replica.state === state
  }

  async #copy(range: SlotRows, values: boolean): Promise<CopiedPage | null> {
    const replica = this.#replica
    const { group, generation, state } = replica
    try {
      while (state.isPartlyApplied) if (!(await this.#entryApplied(state))) return null
      let step = state.beginCopy({ ...range, bytesMax: MOVED_PAGE_BYTES, values })
      while (step.type === 'fetch') {
        const walked = await this.#host.store.walk(group, generation, step.walk)
        while (state.isPartlyApplied) if (!(await this.#entryApplied(state))) return null
        // If the replica stopped or a snapshot replaced the state during the read, the rows are outdated.
        if (replica.condition !== 'live' || replica.state !== state) return null
        step = state.completeCopy(step.ticket, walked)
      }
      return step.page
    } catch (error) {
      replica.failed(asError(error))
      return null
    }
  }
}
