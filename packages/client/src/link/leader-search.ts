// Asks other nodes who leads the shards for which calls, locks or watches wait at a silent node (docs/internals/sessions.md, "A silent
// leader"). The search moves and closes nothing until another node has itself answered as the leader.
//
// A probe reads the header of a waiting operation's value, or opens a session with a deadline in the past. Replies carry no term, so a
// deposed leader that has not noticed yet can attract one needless attempt.
import { type ClientReply, type ClientRequest, encodeSection, type GroupId } from '@quorate/protocol'
import type { Clock, Random } from '@quorate/runtime'
import type { Call, Request } from '../calls/call.ts'
import { isStaleRead } from '../calls/operation-body.ts'
import { probeKeyFrom, probeKeyOf } from './probe-key.ts'
import { KEEPALIVE_OVERDUE_MS, LEADER_PROBE_MS } from '../limits.ts'
import type { AttemptEvents } from './attempt-events.ts'
import type { DirectRequest } from './direct-requests.ts'
import type { NodeLink } from './node-link.ts'
import type { Events } from '../observe/events.ts'
import type { Topology } from '../route/topology.ts'

export interface LeaderSearchDeps {
  readonly runtime: { readonly clock: Clock; readonly random: Random }
  readonly topology: Topology
  readonly events: Events
  readonly calls: Pick<AttemptEvents, 'superseded'> & { readonly isClosed: boolean }
}

export interface SearchedLinks {
  readonly connected: readonly string[]
  /** Sends the requests, and dials the node if necessary. If that fails, no event is emitted and no route changes. */
  probe(address: string, requests: readonly DirectRequest[]): void
  /** Whether a dial that `probe` began is under way, and not overdue yet. */
  isDialingForProbe(address: string): boolean
}

/** One question about the leader of a shard. */
interface Probe {
  readonly group: GroupId
  /** The key to read, or null to probe with a write. A probe must need no other right than the waiting operation. */
  readonly key: Uint8Array | null
  readonly silent: NodeLink
  /** `silent.lastContactAt` at the time of the question; null if the node is only slow, and sends keepalives. */
  readonly lastContactAt: number | null
}

interface ShardSearch {
  /** Counts the rounds, from a random start so that the clients of a leader ask different nodes. */
  round: number
  /** The nodes that have yet to answer a probe. They get no second one, so a slow node is asked less often. */
  readonly asked: Set<string>
  /** When a slow node last caused a round, in monotonic ms. */
  slowAt: number
}

export class LeaderSearch {
  readonly #deps: LeaderSearchDeps
  readonly #links: SearchedLinks
  readonly #shards = new Map<GroupId, ShardSearch>()

  constructor(deps: LeaderSearchDeps, links: SearchedLinks) {
    this.#deps = deps
    this.#links = links
  }

  /** Runs one round, which sends at most one frame to each node. Returns false if no further round is needed. */
  run(silent: NodeLink, silentMs: number): boolean {
    if (this.#deps.calls.isClosed) return false
    const keys = this.#probeKeys(silent)
    const frames = new Map<string, DirectRequest[]>()
    for (const [group, key] of keys) {
      const probe = { group, key, silent, lastContactAt: silent.lastContactAt }
      for (const address of this.#nextNodes(probe, silentMs))
        frames.set(address, [...(frames.get(address) ?? []), this.#ask(address, probe, true)])
    }
    for (const [address, requests] of frames) this.#links.probe(address, requests)
    return keys.size > 0
  }

  /** Runs one round for a call that has waited long at a running node, whose replica may be stuck without knowing its successor. */
  checkSlow(slow: NodeLink, call: Call, group: GroupId): void {
    const search = this.#searchOf(group)
    const now = this.#deps.runtime.clock.monotonicMs()
    if (isStaleRead(call.how) || now - search.slowAt < LEADER_PROBE_MS) return
    search.slowAt = now
    const probe = { group, key: keyFor(call), silent: slow, lastContactAt: null }
    for (const address of this.#nextNodes(probe, 0))
      this.#links.probe(address, [this.#ask(address, probe, true)])
  }

  /** Returns `Probe.key` for each shard that something waits for at the node. */
  #probeKeys(silent: NodeLink): Map<GroupId, Uint8Array | null> {
    const keys = new Map<GroupId, Uint8Array | null>()
    for (const { group, filter } of silent.watches.specs) keys.set(group, probeKeyFrom(filter.key))
    for (const group of silent.locks.groups) keys.set(group, null)
    for (const request of silent.calls.requests) {
      const [call] = keys.has(request.group) ? [] : this.#waitingForLeader(request)
      if (call !== undefined) keys.set(request.group, keyFor(call))
    }
    return keys
  }

  /**
   * Returns the calls whose latest attempt is in the request. A stale read counts only at the known leader: at a follower, the answer of
   * another leader would be no sign of a failure.
   */
  #waitingForLeader(request: Request): Call[] {
    const { group, how, destination, calls } = request
    if (isStaleRead(how) && this.#deps.topology.leaderOf(group) !== destination.address) return []
    return calls.filter((call) => call.request === request)
  }

  /**
   * Returns the next connected replica. A connection costs a node far more than a probe, so the client dials another replica only if it
   * has none to ask, or if the silent node has also missed its keepalive.
   */
  #nextNodes({ group, silent }: Probe, silentMs: number): string[] {
    const search = this.#searchOf(group)
    search.round += 1
    const { connected } = this.#links
    const replicas = this.#deps.topology.replicasOf(group)
    const others = replicas.filter((address) => address !== silent.address && !search.asked.has(address))
    const next = (isConnected: boolean): string[] => {
      const addresses = others.filter((address) => connected.includes(address) === isConnected)
      const address = addresses[search.round % addresses.length]
      return address === undefined ? [] : [address]
    }
    const ready = next(true)
    // If these nodes and the silent one are all down, no majority is left to elect anybody. If they are slow, more dials would add load.
    const dials = replicas.filter((address) => this.#links.isDialingForProbe(address)).length
    if (dials > 0 && dials + 1 >= replicas.length / 2) return ready
    return ready.length > 0 && silentMs < KEEPALIVE_OVERDUE_MS ? ready : [...ready, ...next(false)]
  }

  /** Only one hint is followed in a round, because two nodes may name each other. */
  #ask(address: string, probe: Probe, followsHint: boolean): DirectRequest {
    const { group, silent } = probe
    const { asked } = this.#searchOf(group)
    asked.add(address)
    const answered = (reply: ClientReply | null): void => {
      asked.delete(address)
      // A node that has spoken again answers or refuses its requests itself, and may even lead again by now.
      const hasSpoken = probe.lastContactAt !== null && silent.lastContactAt !== probe.lastContactAt
      if (reply === null || hasSpoken || this.#deps.calls.isClosed) return
      const leader = leaderIn(reply, address)
      if (leader === address) return this.#found(probe, leader)
      // A hint may stem from an older term, so the named node has to confirm it.
      if (followsHint && leader !== null && leader !== silent.address && !asked.has(leader))
        this.#links.probe(leader, [this.#ask(leader, probe, false)])
    }
    return { build: (requestId) => requestOf(probe, requestId), answered }
  }

  #found({ group, silent, lastContactAt }: Probe, leader: string): void {
    const { runtime, topology, calls, events } = this.#deps
    // The node owes a frame even after its requests have ended elsewhere, or its link would count as connected until TCP gives up.
    if (lastContactAt !== null) silent.silence.sent(runtime.clock.monotonicMs(), false)
    const waiting = silent.calls.requests
      .filter((request) => request.group === group)
      .map((request) => [request, this.#waitingForLeader(request)] as const)
    const isNew = topology.recordLeader(group, leader)
    for (const [request, ofRequest] of waiting)
      for (const call of ofRequest) calls.superseded(call, request, 'NOT_LEADER')
    silent.locks.redirect(group, leader)
    silent.watches.redirect(group, leader)
    // Emit last, because listeners run arbitrary user code.
    if (isNew) events.emit('leader', { shard: group, address: leader })
  }

  #searchOf(group: GroupId): ShardSearch {
    const search = this.#shards.get(group) ?? {
      round: Math.floor(this.#deps.runtime.random.next() * this.#deps.topology.replicasOf(group).length),
      asked: new Set(),
      slowAt: Number.NEGATIVE_INFINITY,
    }
    this.#shards.set(group, search)
    return search
  }
}

const keyFor = (call: Call): Uint8Array | null => (call.kind === 'read' ? probeKeyOf(call) : null)

/** Neither request changes anything: a leader refuses a session whose deadline has passed, before it appends it. */
function requestOf({ group, key }: Probe, requestId: number): ClientRequest {
  // The key's value may be what has made the link slow.
  if (key !== null) return { type: 'read', requestId, section: { group, keys: [key] }, isHeaderRead: true }
  const section = encodeSection({ kind: 'openSession', group, notAfter: 0 })
  return { type: 'write', requestId, group, section }
}

/** Returns the leader according to the node at `address`. Only a leader answers a read, or refuses with its log time. */
function leaderIn(reply: ClientReply, address: string): string | null {
  if (reply.type === 'answers' || (reply.type === 'refused' && reply.leaderTime !== undefined)) return address
  // A stopped replica, or one that is just stepping down, may still name itself.
  const isDenial = reply.code === 'NOT_LEADER' || reply.code === 'REPLICA_STOPPED'
  return isDenial && reply.leader === address ? null : reply.leader
}
