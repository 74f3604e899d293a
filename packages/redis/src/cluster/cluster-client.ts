// Decides which keys a connection of the cluster port lists, and when it gets MOVED (docs/internals/redis-port.md, "Cluster clients").
//
// Client libraries reload the slot map only after MOVED or a failed command. Any node can serve any key, so without a MOVED they would
// never learn that a node has joined, is back or is leaving. A plain client fails a command that gets MOVED, so a connection first has to
// show that it routes by slot.
//
// WATCH and the commands inside MULTI are never redirected, and EXEC only behind a redirected command on its slot.
//
// A plain client can pass the test of `MAP_READER_CHANCE` by luck. Its commands on up to five slots then fail with MOVED, for a second
// each. If it sends one of these slots here again, it has ignored a redirect, and so counts as plain.
import { ErrorReply, limits } from '@quorate/protocol'
import { ExpectedSlots, REDIRECTS_TO_RELOAD } from './expected-slots.ts'
import { ListedKeys } from './listed-keys.ts'
import type { SlotHistory } from './slot-history.ts'
import {
  hasSlot,
  hasUnreachableNode,
  type SlotRange,
  slotsIn,
  type PortTopology,
  unionOf,
} from './topology.ts'

/** A client routes if a plain client would have sent only expected slots with less than this probability: 12 slots, with three nodes. */
const PROOF_CHANCE = 2e-6
/** The same after a key that no map explains: 40 slots. A plain client would eventually reach `PROOF_CHANCE` by luck. */
const LATE_PROOF_CHANCE = 1e-19
/** The same if the client's host has loaded the slot map with the client's library: 4 slots. */
const MAP_READER_CHANCE = 0.02
/** While the client may expect more than this share of all slots here, a key is no evidence that it routes. */
const EVIDENCE_SHARE_MAX = 0.9
/**
 * After a MOVED, commands for the same slot are redirected too for this long. Otherwise pipelined commands would overtake the redirected
 * command.
 */
const REDIRECT_MS = 1_000
/**
 * The time between series of redirects while the slot map is unchanged. Redirects are still needed then, because a client may have given up
 * on a node that restarted too quickly to show up in the map.
 */
const PAUSE_MS = 60_000
/**
 * How long this node serves another node's keys before it responds with MOVED. The client may be sending them because their owner has just
 * died, which takes this node a second to notice. An immediate MOVED would keep sending the client to the dead node until its library gives
 * up.
 *
 * There is no grace period if the owner is known to have just come back.
 */
export const GRACE_MS = 2_000
/** When a SCAN begins, the earlier scans of its connection count as abandoned if none has asked for a page for this long. */
const SCAN_IDLE_MS = 60_000

export interface ClusterClientDeps {
  readonly history: SlotHistory
  /** Resolves with true if the client's host has loaded the slot map from any node, with the client's library. It never rejects. */
  readonly isMapReader: () => Promise<boolean>
}

export class ClusterClient {
  readonly #deps: ClusterClientDeps
  readonly #expected: ExpectedSlots
  readonly #listed = new ListedKeys()
  /** A `plain` client sends every key to this node, and would not understand MOVED. */
  #kind: 'unknown' | 'routing' | 'plain' = 'unknown'
  /** The expected slots that the client has used in a row. Empty for a routing client. */
  readonly #proof = new Set<number>()
  /** The probability that a plain client would have used only expected slots, with as many slots as `#proof` has. */
  #chance = 1
  /** Null until this node has asked, which it does at most once for each slot map. */
  #isMapReader: boolean | null = null
  /** True if the client has loaded its map over this connection while a node was unreachable, as a library does after a failure. */
  #reloadedInOutage = false
  /** When the client's recent run of commands for other nodes' slots began (`since`), and when the latest such command arrived (`at`). */
  #foreign: { readonly since: number; readonly at: number } | null = null
  #redirected: { readonly slot: number; readonly at: number; readonly reply: ErrorReply } | null = null
  /** The slots of the current series of redirects. Invariant: at most `REDIRECTS_TO_RELOAD`. */
  #series: number[] = []
  /** The unfinished scans. Their slots never shrink, because the client chose its nodes before it began to scan. */
  #scans: { count: number; at: number; ranges: readonly SlotRange[] } | null = null

  constructor(deps: ClusterClientDeps, now: number) {
    this.#deps = deps
    this.#expected = new ExpectedSlots(deps.history, now)
  }

  /** Returns the slots whose keys the client expects this node to list. When in doubt, it is better to list a key twice than to miss it. */
  listedRanges(topology: PortTopology, now: number): readonly SlotRange[] {
    this.#follow(topology, now)
    return this.#expected.ranges
  }

  /** Returns the slots for one page of a SCAN. Call `scanEnded` after the last page. */
  scannedRanges(isFirstPage: boolean, topology: PortTopology, now: number): readonly SlotRange[] {
    if (isFirstPage && now - (this.#scans?.at ?? now) >= SCAN_IDLE_MS) this.#scans = null
    const { count = 0, ranges = [] } = this.#scans ?? {}
    const all = unionOf([...ranges, ...this.listedRanges(topology, now)])
    this.#scans = { count: count + Number(isFirstPage), at: now, ranges: all }
    return all
  }

  /** Returns true if a listing of these slots can include another node's keys. The caller must then call `listed` for each key. */
  listsForeignSlots(ranges: readonly SlotRange[], topology: PortTopology): boolean {
    const own = topology.own?.ranges ?? []
    return slotsIn(unionOf([...own, ...ranges])) > slotsIn(own)
  }

  /** Records that a key of this slot was sent to the client, which may now use it on this connection. */
  listed(slot: number, topology: PortTopology, now: number): void {
    if (!hasSlot(topology.own?.ranges ?? [], slot)) this.#listed.add(slot, now)
  }

  scanEnded(): void {
    if (this.#scans !== null && this.#scans.count > 1) this.#scans.count -= 1
    else this.#scans = null
  }

  /** Records that this topology was sent to the client. */
  learned(topology: PortTopology, now: number): void {
    this.#follow(topology, now)
    this.#expected.learned()
    this.#reloadedInOutage = hasUnreachableNode(topology)
  }

  /** Records a command for this slot. Returns the MOVED error to reply with, or null if the command should run. */
  redirect(slot: number, topology: PortTopology, now: number): ErrorReply | null {
    const again = this.#redirected === null ? null : this.redirectAgain(slot, now)
    if (again !== null || topology.own === undefined) return again
    this.#follow(topology, now)
    if (hasSlot(topology.own.ranges, slot)) {
      this.#addProof(slot)
      this.#expected.usedOwnSlot(slot)
      return null
    }
    const isExpected = this.#expected.usedForeignSlot(slot)
    if (this.#kind !== 'routing') this.#weighForeignSlot(slot, isExpected)
    if (this.#kind === 'plain') return null
    const isGraceOver =
      this.#foreignMs(now) >= GRACE_MS || (isExpected && this.#expected.wasBorrowed(slot, now - PAUSE_MS))
    if (this.#listed.use(slot, topology.own.ranges.length > 0, now)) return null
    const owner = topology.endpoints.find(({ ranges }) => hasSlot(ranges, slot))
    if (!this.#routes() || !isGraceOver || owner === undefined || !this.#addToSeries(slot, now)) return null
    const reply = new ErrorReply(`MOVED ${slot} ${owner.host}:${owner.port}`)
    this.#redirected = { slot, at: now, reply }
    return reply
  }

  /** Returns MOVED if a command or transaction on this slot would overtake a redirected command, which the client sends again. */
  redirectAgain(slot: number, now: number): ErrorReply | null {
    const last = this.#redirected
    return last?.slot === slot && now - last.at < REDIRECT_MS ? last.reply : null
  }

  #follow(topology: PortTopology, now: number): void {
    if (!this.#expected.follow(topology, now)) return
    this.#foreign = null
    this.#series = []
    this.#isMapReader ||= null
  }

  #addProof(slot: number): void {
    if (this.#kind === 'routing' || this.#proof.has(slot)) return
    const share = slotsIn(this.#expected.ranges) / limits.slots
    if (share > EVIDENCE_SHARE_MAX) return
    this.#proof.add(slot)
    this.#chance *= share
    if (this.#chance >= (this.#kind === 'plain' ? LATE_PROOF_CHANCE : PROOF_CHANCE)) return
    this.#kind = 'routing'
    this.#proof.clear()
  }

  #weighForeignSlot(slot: number, isExpected: boolean): void {
    const hasIgnoredRedirect = this.#series.includes(slot)
    if (isExpected && !hasIgnoredRedirect) return this.#addProof(slot)
    this.#proof.clear()
    this.#chance = 1
    // If an older map explains the slot, the proof only starts again.
    if (hasIgnoredRedirect || !hasSlot(this.#expected.ranges, slot)) this.#kind = 'plain'
  }

  /** The other nodes answer in the background, normally within the grace period. */
  #routes(): boolean {
    if (this.#kind === 'routing' || this.#reloadedInOutage) return true
    if (this.#chance >= MAP_READER_CHANCE) return false
    if (this.#isMapReader === null) {
      this.#isMapReader = false
      void this.#deps.isMapReader().then((isMapReader) => (this.#isMapReader ||= isMapReader))
    }
    return this.#isMapReader
  }

  /** Records a command for another node's slot, and returns for how long the client has been sending such commands. */
  #foreignMs(now: number): number {
    const earlier = this.#foreign
    const since = earlier !== null && now - earlier.at < PAUSE_MS ? earlier.since : now
    this.#foreign = { since, at: now }
    return now - since
  }

  /**
   * Returns false if the redirect would exceed the limit. Most libraries reload the whole map after one MOVED, and more would only fail the
   * pipelines that they have sent meanwhile. The next MOVED therefore waits, which also keeps the order of the redirected slot.
   */
  #addToSeries(slot: number, now: number): boolean {
    const elapsedMs = now - (this.#redirected?.at ?? -Infinity)
    if (elapsedMs >= PAUSE_MS) this.#series = []
    if (elapsedMs < REDIRECT_MS || this.#series.length >= REDIRECTS_TO_RELOAD || this.#series.includes(slot))
      return false
    this.#series.push(slot)
    return true
  }
}
