// Tracks which slots a cluster-mode client believes this node owns (docs/guide/from-redis.md, "Cluster mode").
//
// Client libraries reload the slot map only after MOVED or a failed command. Any node can serve any key, so without a MOVED they would
// never learn that a node is back, and would omit its keys from KEYS and SCAN forever.
//
// WATCH and the commands inside MULTI are never redirected, and EXEC only behind a redirected command on its slot. A client that sent
// hardly any keys during an outage can miss the returned node's keys, and must reload the slots or reconnect before it lists keys.
import { ErrorReply } from '@quorate/commands'
import { limits } from '@quorate/protocol'
import { hasSlot, type SlotRange, slotsIn, type Topology } from './topology.ts'

/**
 * Thresholds for detecting that a client routes by slot: how many distinct slots of this node it must use in a row. A non-routing client
 * would eventually reach `PROOF_SLOTS` by chance, so the higher `LATE_PROOF_SLOTS` applies to a client that has already sent a key of
 * another node.
 */
const PROOF_SLOTS = 12
const LATE_PROOF_SLOTS = 40
/**
 * After a MOVED, commands for the same slot are redirected too for this long. Otherwise pipelined commands would overtake the redirected
 * command.
 */
const REDIRECT_MS = 1_000
/**
 * The minimum time between redirects while the topology is unchanged. Redirects are still needed then, because a client may have given up
 * on a node that restarted too quickly to show up as a topology change.
 */
const PAUSE_MS = 60_000
/**
 * How long this node serves another node's keys before it responds with MOVED. The client may be sending them because their owner has just
 * died, which takes this node a second to notice. An immediate MOVED would keep sending the client to the dead node until its library gives
 * up.
 *
 * There is no grace period if the owner is known to have just come back.
 */
const GRACE_MS = 2_000

export class ClusterClient {
  /** A `plain` client sends every key to this node, and would not understand MOVED. */
  #kind: 'unknown' | 'routing' | 'plain' = 'unknown'
  /** The slots of this node that the client has used in a row. For a routing client, the set is cleared whenever a node is unreachable. */
  readonly #proof = new Set<number>()
  /**
   * The slots that this node advertised while another node was unreachable. They are kept until the client has learned that the node is
   * back.
   */
  #borrowed: readonly SlotRange[] | null = null
  /** When the client's recent run of commands for other nodes' slots began (`since`), and when the latest such command arrived (`at`). */
  #foreign: { readonly since: number; readonly at: number; readonly topology: Topology } | null = null
  #redirected: {
    readonly slot: number
    readonly at: number
    readonly topology: Topology
    readonly reply: ErrorReply
  } | null = null

  /** Returns the slots whose keys the client expects this node to list. When in doubt, it is better to list a key twice than to miss it. */
  listedRanges(topology: Topology): readonly SlotRange[] {
    return (hasUnreachableNode(topology) ? null : this.#borrowed) ?? topology.own?.ranges ?? []
  }

  /** Records that this topology was sent to the client. */
  learned(topology: Topology): void {
    this.#borrowed = hasUnreachableNode(topology) ? (topology.own?.ranges ?? null) : null
    if (this.#borrowed !== null && this.#kind === 'routing') this.#proof.clear()
  }

  /** Records a command for this slot. Returns the MOVED error to reply with, or null if the command should run. */
  redirect(slot: number, topology: Topology, now: number): ErrorReply | null {
    const again = this.#redirected === null ? null : this.redirectAgain(slot, now)
    if (again !== null || topology.own === undefined) return again
    if (hasSlot(topology.own.ranges, slot)) {
      this.#usedOwnSlot(slot, topology)
      return null
    }
    this.#proof.clear()
    if (this.#kind === 'unknown') this.#kind = this.#borrowed === null ? 'plain' : 'routing'
    if (this.#kind === 'plain') return null
    const owner = topology.endpoints.find(({ ranges }) => hasSlot(ranges, slot))
    if (owner === undefined || !this.#mayRedirect(topology, now)) return null
    this.#borrowed = null
    const reply = new ErrorReply(`MOVED ${slot} ${owner.host}:${owner.port}`)
    this.#redirected = { slot, at: now, topology, reply }
    return reply
  }

  /** Returns MOVED if a command or transaction on this slot would overtake a redirected command, which the client sends again. */
  redirectAgain(slot: number, now: number): ErrorReply | null {
    const last = this.#redirected
    return last?.slot === slot && now - last.at < REDIRECT_MS ? last.reply : null
  }

  #usedOwnSlot(slot: number, topology: Topology): void {
    const needed = this.#kind === 'plain' ? LATE_PROOF_SLOTS : PROOF_SLOTS
    // While this node owns all slots, receiving a key is no evidence that the client routes by slot.
    if (this.#proof.size < needed && slotsIn(topology.own?.ranges ?? []) < limits.slots) this.#proof.add(slot)
    if (this.#proof.size >= needed) {
      this.#kind = 'routing'
      this.#borrowed = null
    }
    if (this.#kind === 'routing' && hasUnreachableNode(topology)) this.learned(topology)
  }

  /**
   * Rate-limits redirects. One MOVED makes a library reload the whole slot map, and more would only fail the pipelines that it has sent
   * meanwhile.
   */
  #mayRedirect(topology: Topology, now: number): boolean {
    const earlier = this.#foreign
    const since = earlier?.topology === topology && now - earlier.at < PAUSE_MS ? earlier.since : now
    this.#foreign = { since, at: now, topology }
    const last = this.#redirected
    if (last?.topology === topology && now - last.at < PAUSE_MS) return false
    return this.#borrowed !== null || now - since >= GRACE_MS
  }
}

const hasUnreachableNode = ({ endpoints }: Topology): boolean => endpoints.some(({ isAway }) => isAway)
