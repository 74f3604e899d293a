// Follows which slots a client on the port for cluster mode believes this node to have (docs/guide/from-redis.md, "Cluster mode").
//
// Libraries reload the slots only after MOVED or a failed command. Any node can serve any key, so without a MOVED they would never learn
// that a node is back, and would leave its keys out of KEYS and SCAN for ever.
import { limits } from '@quorate/protocol'
import { hasSlot, type Topology, type SlotRange, slotsIn } from './topology.ts'
import { ErrorReply } from '../protocol/reply.ts'

/**
 * A client routes by slot if it sends keys of so many different slots in a row, all of this node. Other clients rarely do that by chance at
 * the start of a connection, but would sooner or later. A client that has sent a foreign key therefore needs the longer proof.
 */
const PROOF_SLOTS = 12
const LATE_PROOF_SLOTS = 40
/** Commands for a redirected slot that were on their way already are redirected too. They would otherwise overtake the first one. */
const REDIRECT_MS = 1_000
/** The pause between two redirections while the layout stays the same. A node may restart so quickly that the layout never changes. */
const PAUSE_MS = 60_000
/**
 * A client also sends foreign keys when their node has just died, which this node notices only after a second. MOVED would send it back to
 * the dead node until its library gives up. Foreign keys are therefore served for this long, unless their node is known to have been away.
 */
const GRACE_MS = 2_000

export class ClusterClient {
  /** `plain`: the client sends any key here, and would not understand MOVED. */
  #kind: 'unknown' | 'routing' | 'plain' = 'unknown'
  /** Slots of this node that the client has used in a row. Once it is routing, only those since a node was last away. */
  readonly #proof = new Set<number>()
  /** The slots that this node had while another was away, as long as the client may not know that the other is back. */
  #borrowed: readonly SlotRange[] | null = null
  /** When the first and the last of the recent foreign keys came. */
  #foreign: { readonly since: number; readonly at: number; readonly topology: Topology } | null = null
  #redirected: { readonly slot: number; readonly at: number; readonly topology: Topology } | null = null

  /** Returns the slots whose keys the client expects from this node. In doubt it lists a key twice rather than never. */
  listedRanges(topology: Topology): readonly SlotRange[] {
    return (hasUnreachableNode(topology) ? null : this.#borrowed) ?? topology.own?.ranges ?? []
  }

  /** Notes that the client was told this layout. */
  learned(topology: Topology): void {
    this.#borrowed = hasUnreachableNode(topology) ? (topology.own?.ranges ?? null) : null
    if (this.#borrowed !== null && this.#kind === 'routing') this.#proof.clear()
  }

  /** Notes a command for this slot. Returns the MOVED that replaces the command, or null if the command is to run. */
  redirect(slot: number, topology: Topology, now: number): ErrorReply | null {
    if (topology.own === undefined) return null
    if (hasSlot(topology.own.ranges, slot)) {
      this.#usedOwnSlot(slot, topology)
      return null
    }
    this.#proof.clear()
    if (this.#kind === 'unknown') this.#kind = this.#borrowed === null ? 'plain' : 'routing'
    if (this.#kind === 'plain') return null
    const owner = topology.endpoints.find(({ ranges }) => hasSlot(ranges, slot))
    if (owner === undefined || !this.#mayRedirect(slot, topology, now)) return null
    this.#borrowed = null
    return new ErrorReply(`MOVED ${slot} ${owner.host}:${owner.port}`)
  }

  #usedOwnSlot(slot: number, topology: Topology): void {
    const needed = this.#kind === 'plain' ? LATE_PROOF_SLOTS : PROOF_SLOTS
    // While this node has all slots, a key proves nothing.
    if (this.#proof.size < needed && slotsIn(topology.own?.ranges ?? []) < limits.slots) this.#proof.add(slot)
    if (this.#proof.size >= needed) {
      this.#kind = 'routing'
      this.#borrowed = null
    }
    if (this.#kind === 'routing' && hasUnreachableNode(topology)) this.learned(topology)
  }

  /** One redirection makes a library reload all slots. More would only fail the pipelines that it has sent meanwhile. */
  #mayRedirect(slot: number, topology: Topology, now: number): boolean {
    const earlier = this.#foreign
    const since = earlier?.topology === topology && now - earlier.at < PAUSE_MS ? earlier.since : now
    this.#foreign = { since, at: now, topology }
    const last = this.#redirected
    if (last?.topology === topology && now - last.at < PAUSE_MS)
      return slot === last.slot && now - last.at < REDIRECT_MS
    if (this.#borrowed === null && now - since < GRACE_MS) return false
    this.#redirected = { slot, at: now, topology }
    return true
  }
}

const hasUnreachableNode = ({ endpoints }: Topology): boolean => endpoints.some(({ isAway }) => isAway)
