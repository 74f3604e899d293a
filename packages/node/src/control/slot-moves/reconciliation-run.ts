// Runs a reconciliation on the meta group's leader: queries the shards for the slots that they hold, then assigns each shard the slots that
// it owns (docs/internals/shards.md, "Slots after a recovery").
import {
  type Reconciliation,
  type ReconcilingShard,
  type MetaState,
  resolveSlotOwners,
  type SlotReport,
} from '@quorate/cluster'
import type { GroupId, ReportedSlots } from '@quorate/protocol'
import type { CancellableTimeouts } from '../../base/timeouts.ts'
import type { SlotRpcClient } from './slot-rpc-client.ts'

/** Pause between two rounds. */
const RETRY_MS = 50
/** The response timeout. It limits how long a shard without a quorum delays the others. */
const TIMEOUT_MS = 500

type ReconciliationView = Pick<MetaState, 'map' | 'plan' | 'slots'>

/** The subset of the meta group's interface that slot moves need. */
export interface MetaAccess {
  /** The newest state while this node leads the meta group; null otherwise. */
  readonly leaderState: ReconciliationView | null
  /** Sends a report to the meta group. The report may be lost. */
  report(report: SlotReport): void
}

export class ReconciliationRun {
  readonly #meta: MetaAccess
  readonly #rpc: SlotRpcClient
  readonly #waits: CancellableTimeouts
  /** The slots that each shard has reported. A report stays valid until the shard is assigned its slots. */
  readonly #reported = new Map<
    GroupId,
    { readonly doubt: number; readonly slots: readonly ReportedSlots[] }
  >()

  constructor(meta: MetaAccess, rpc: SlotRpcClient, waits: CancellableTimeouts) {
    this.#meta = meta
    this.#rpc = rpc
    this.#waits = waits
  }

  /** Resolves when the reconciliation has ended or this node no longer leads the meta group. */
  async run(): Promise<void> {
    const number = this.#view()?.slots.reconciliation?.number
    for (let now = this.#view(); now !== null; now = this.#view()) {
      const { reconciliation } = now.slots
      if (reconciliation === null || reconciliation.number !== number) return
      await this.#round(now, reconciliation)
      await this.#waits.pause(RETRY_MS)
    }
  }

  #view(): ReconciliationView | null {
    return this.#waits.isClosed ? null : this.#meta.leaderState
  }

  async #round({ map }: ReconciliationView, reconciliation: Reconciliation): Promise<void> {
    const { number: move, shards, slots } = reconciliation
    await Promise.all(shards.map((shard) => this.#fence(shard, move)))
    const reported = new Map(
      shards.flatMap(({ group, recoveryId }) => {
        const reply = this.#reported.get(group)
        return reply?.doubt === recoveryId ? [[group, reply.slots] as const] : []
      }),
    )
    const found = resolveSlotOwners(reconciliation, map, reported)
    for (const [group, some] of found) this.#meta.report({ type: 'slotsFound', move, group, slots: some })
    // Assign the slots only after the meta log has recorded these decisions, because another leader might decide differently.
    if (found.size > 0) return
    const open = new Set(slots)
    const owned = new Map<GroupId, number[]>(shards.map(({ group }) => [group, []]))
    for (const [slot, group] of map.slots.entries()) if (!open.has(slot)) owned.get(group)?.push(slot)
    const isAll = slots.length === 0
    const assignSlots = async (shard: ReconcilingShard): Promise<void> => {
      const request = { type: 'own', move, slots: owned.get(shard.group) ?? [], isAll } as const
      const answer = await this.#rpc.request(shard.group, request, TIMEOUT_MS, 0)
      if (answer?.type === 'holds' && isAll) this.#meta.report({ type: 'shardCounted', move, ...shard })
    }
    await Promise.all(shards.filter(({ group }) => reported.has(group)).map(assignSlots))
  }

  async #fence({ group, recoveryId }: ReconcilingShard, move: number): Promise<void> {
    if (this.#reported.get(group)?.doubt === recoveryId) return
    const answer = await this.#rpc.request(group, { type: 'fence', move, recoveryId }, TIMEOUT_MS, 0)
    if (answer?.type === 'told') this.#reported.set(group, { doubt: recoveryId, slots: answer.reported })
  }
}
