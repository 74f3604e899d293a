// Lets a new shard take ownership of the initial slots that the map has assigned to it.
import { encodeSection, limits, type ShardMap } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'
import { slotBitmap, allSlots } from './moving-shard.ts'

export class ShardBootstrap {
  readonly #host: ReplicaHost
  readonly #replica: Replica<ShardState>
  #isBootstrapping = false
  /** True if the shard has ever had slots. */
  #isBootstrapped = false

  constructor(host: ReplicaHost, replica: Replica<ShardState>) {
    this.#host = host
    this.#replica = replica
  }

  roleChanged(): void {
    this.#isBootstrapping = false
  }

  /**
   * Proposes taking ownership of the initial slots that the map assigned to this shard, if this replica leads and the shard has no slots
   * yet. Apply accepts such a proposal only once.
   */
  claimFirstSlots(map: ShardMap): void {
    const replica = this.#replica
    if (this.#isBootstrapping || !replica.isLeader || !replica.raft.servesReads) return
    if (replica.condition !== 'live' || replica.state.appliedIndex < replica.raft.commitIndex) return
    const foundedAt = this.pendingEpoch(map)
    if (foundedAt === null) return
    const slots = slotBitmap(allSlots.filter((slot) => map.slots[slot] === replica.group))
    this.#isBootstrapping = true
    const again = (): void => {
      this.#isBootstrapping = false
      this.#host.quiet.stepped(replica)
    }
    const bytes = encodeSection({ kind: 'found', group: replica.group, epoch: foundedAt, slots })
    replica.proposals.enqueue({ bytes, requester: { answers: again, refused: again, open: again } })
    this.#host.turn.at('propose', replica.proposeQueued)
  }

  /** Returns the epoch of the initial slots that this shard has yet to claim, or null if there are none. */
  pendingEpoch(map: ShardMap | null): number | null {
    if (this.#replica.state.stats.slots > 0) return null
    const foundedAt = map?.groups.find(({ group }) => group === this.#replica.group)?.foundedAt ?? 0
    return foundedAt === 0 || this.#hasHadSlots() ? null : foundedAt
  }

  /**
   * Returns true if a bootstrap or a move has ever touched one of this shard's slots. A shard that has given away all its slots must not
   * bootstrap again.
   */
  #hasHadSlots(): boolean {
    for (let slot = 0; slot < limits.slots && !this.#isBootstrapped; slot += 1)
      this.#isBootstrapped = this.#replica.state.slotOwner(slot).lastMove > 0
    return this.#isBootstrapped
  }
}
