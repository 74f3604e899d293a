// Manages one connection per node, and handles everything they report other than answers: shard maps, session grants and reachability.
import {
  encodeSection,
  type GroupId,
  QuorateError,
  type ReadCorrection,
  type SessionGrant,
  type ShardMap,
} from '@quorate/protocol'
import type { Call } from '../calls/call.ts'
import type { Deadlines } from '../calls/deadlines.ts'
import { clientClosed, errorOf, PROTOCOL_HINT } from '../calls/failures.ts'
import type { Failure } from '../calls/outcome.ts'
import type { SessionPools } from '../calls/session-pools.ts'
import { CLOSE_STEP_MS, TOKEN_PROPAGATION_MS } from '../limits.ts'
import type { NearCache } from '../near/near-cache.ts'
import type { Events } from '../observe/events.ts'
import { ReadCorrections } from '../observe/read-corrections.ts'
import { LeaderSearch } from './leader-search.ts'
import { MapRefresh } from '../route/map-refresh.ts'
import { NodeDialler } from '../route/node-dialler.ts'
import { ReplacementDetector } from './replacement-detector.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { AttemptEvents } from './attempt-events.ts'
import type { DirectRequest } from './direct-requests.ts'
import type { LinkEvents } from './link-events.ts'
import { LinkPair } from './link-pair.ts'
import { NodeLink } from './node-link.ts'

/** The part of `CallDispatcher` that links report to. */
export interface LinksOwner extends AttemptEvents {
  readonly isClosed: boolean
  /** Called after the topology has adopted a newer shard map. */
  remapped(map: ShardMap): void
}

export interface LinksDeps {
  readonly runtime: ClientRuntime
  readonly topology: Topology
  readonly events: Events
  readonly deadlines: Deadlines
  readonly sessions: SessionPools
  readonly calls: LinksOwner
  readonly near: NearCache | null
}

export class Links implements LinkEvents<NodeLink> {
  readonly refresh: MapRefresh
  readonly corrections: ReadCorrections
  /** The most recent connection failure. */
  lastFailure: Failure | null = null
  readonly #deps: LinksDeps & { readonly dialler: NodeDialler }
  readonly #replacement: ReplacementDetector
  readonly #search: LeaderSearch
  readonly #pairs = new Map<string, LinkPair>()
  /** The nodes that have denied access since the last successful handshake, each with the monotonic time in ms of its first denial. */
  readonly #refusedBy = new Map<string, number>()
  /** The number of connection failures since the last successful handshake. */
  #failures = 0

  constructor(deps: LinksDeps) {
    this.#deps = { ...deps, dialler: new NodeDialler(deps.runtime, deps.topology) }
    this.#replacement = new ReplacementDetector(deps.topology)
    this.#search = new LeaderSearch(deps, this)
    this.refresh = new MapRefresh(deps.runtime, deps.topology, this)
    this.corrections = new ReadCorrections(deps.runtime.timers, (correction) => this.#correct(correction))
  }

  /** Client addresses of the nodes that are ready for requests. */
  get connected(): string[] {
    return this.#ready.map(({ address }) => address)
  }

  get #ready(): NodeLink[] {
    return [...this.#pairs.values()].flatMap(({ current }) => (current?.isReady === true ? current : []))
  }

  flushEarly(): void {
    for (const { current } of this.#pairs.values()) current?.calls.flushEarly()
  }

  /** The average number of failed connections per known node since the last successful handshake; 0 while any node is ready. */
  get failedRounds(): number {
    // Ignore the first failure, which may be the end of a working connection.
    if (this.#failures < 2 || this.#ready.length > 0) return 0
    return Math.floor((this.#failures - 1) / this.#deps.topology.allAddresses().length)
  }

  /** The monotonic time in ms since which all nodes have been unreachable; Infinity if a node may be reachable. */
  get unreachableSince(): number {
    return this.connected.length > 0 ? Infinity : (this.refresh.failingSince ?? Infinity)
  }

  /** Whether every known node has been denying access for `TOKEN_PROPAGATION_MS`. The delay gives a new token time to reach the nodes. */
  get isAccessDenied(): boolean {
    const { topology, runtime } = this.#deps
    const since = topology.allAddresses().map((address) => this.#refusedBy.get(address) ?? Infinity)
    return runtime.clock.monotonicMs() - Math.max(...since) >= TOKEN_PROPAGATION_MS
  }

  /** The failure of all calls, watches and locks while another cluster answers in place of this client's own; otherwise null. */
  get replaced(): Failure | null {
    return this.#replacement.failure
  }

  /** Returns the link to a node, and connects if there is none. */
  to(address: string): NodeLink {
    const link = this.#pairOf(address).open()
    link.markNeeded()
    return link
  }

  probe(address: string, requests: readonly DirectRequest[]): void {
    this.#pairOf(address).open().direct.submit(requests)
  }

  isDialingForProbe(address: string): boolean {
    const link = this.#pairs.get(address)?.current
    return link?.state === 'opening' && !link.isNeeded
  }

  #pairOf(address: string): LinkPair {
    const known = this.#pairs.get(address)
    if (known !== undefined) return known
    // The addresses of a cluster may change for years.
    for (const [other, { isEmpty }] of this.#pairs) if (isEmpty) this.#pairs.delete(other)
    const dial = (owner: LinkPair, roundTripMs: number = this.#fastestRoundTripMs()): NodeLink =>
      new NodeLink(address, this.#deps, this, owner, roundTripMs)
    const pair = new LinkPair(dial)
    this.#pairs.set(address, pair)
    return pair
  }

  /** Redirects the shard's lock requests at other nodes to its new leader. */
  followLeader(shard: number, address: string): void {
    for (const [other, { current }] of this.#pairs)
      if (other !== address) current?.locks.redirect(shard, address)
  }

  /** Sends proofs of session ownership (grants) to all ready nodes. */
  claim(grants: readonly SessionGrant[]): void {
    for (const link of this.#ready) link.claim(grants)
  }

  /**
   * Closes the sessions, then the connections. Never rejects, and takes at most half a second. Sessions that are not confirmed as closed by
   * then simply expire.
   */
  close(): Promise<void> {
    this.refresh.stop()
    this.corrections.close()
    return new Promise((resolve) => {
      let finished = false
      const finish = (): void => {
        if (finished) return
        finished = true
        timer.cancel()
        for (const pair of this.#pairs.values()) pair.close(clientClosed.code, clientClosed.message)
        resolve()
      }
      const timer = this.#deps.runtime.timers.after(CLOSE_STEP_MS, finish)
      this.#closeSessions(finish)
    })
  }

  /** Returns what a new link should expect, or 0 if no link is ready. Too low an estimate costs a probe, but too high a one holds calls. */
  #fastestRoundTripMs(): number {
    const ready = this.#ready
    return ready.length === 0 ? 0 : Math.min(...ready.map(({ silence }) => silence.roundTripMs))
  }

  /** Sends the correction to the node that answered last. That node has probably counted the reads, and a restart then resets both. */
  #correct(correction: ReadCorrection): void {
    const [link] = this.#ready.toSorted((one, other) => other.lastContactAt - one.lastContactAt)
    link?.correct(correction)
  }

  /** Closes every session whose leader is connected. Calls `done` once those leaders have responded. */
  #closeSessions(done: () => void): void {
    let waiting = 1
    const finish = (): void => {
      waiting -= 1
      if (waiting === 0) done()
    }
    for (const { group, sessions } of this.#deps.sessions.pools) {
      const address = this.#deps.topology.addressFor(group)
      const link = address === null ? null : this.#pairs.get(address)?.current
      if (link?.isReady !== true) continue
      for (const { id } of sessions) {
        waiting += 1
        const section = encodeSection({ kind: 'closeSession', group, session: id })
        link.direct.submit([
          { build: (requestId) => ({ type: 'write', requestId, group, section }), answered: finish },
        ])
      }
    }
    finish()
  }

  refreshFailed(foreign: ReadonlySet<string>): boolean {
    const { runtime, events } = this.#deps
    const wasReplaced = this.replaced !== null
    if (this.connected.length > 0) this.#replacement.reset()
    else this.#replacement.roundFailed(foreign, runtime.clock.monotonicMs())
    if (!wasReplaced && this.replaced !== null)
      events.emit('replaced', { error: errorOf(this.replaced, 'not-done') })
    return this.#replacement.isSuspected
  }

  identified(address: string, node: string): void {
    this.#deps.dialler.answered(address, node)
  }

  // Callbacks from individual links (`LinkEvents`).

  map(map: ShardMap): void {
    const isNewer = this.#deps.topology.adopt(map)
    this.#replacement.reset()
    if (isNewer) this.#deps.calls.remapped(map)
  }

  mapEpoch(epoch: number): void {
    if (epoch > this.#deps.topology.epoch && !this.#deps.calls.isClosed) this.refresh.request()
  }

  granted(grant: SessionGrant): boolean {
    const session = this.#deps.sessions.find(grant.session)
    if (session === null) return false
    session.grant = grant
    this.claim([grant])
    return true
  }

  welcomed(link: NodeLink, node: string): void {
    this.identified(link.address, node)
    link.claim(this.#deps.sessions.grants)
    this.#failures = 0
    this.#refusedBy.clear()
    this.#pairs.get(link.address)?.succeed(link)
    this.#deps.events.emit('ready', { address: link.address })
    this.refresh.answered()
  }

  /** Routes calls to other nodes first. The link stays open and may still become ready. */
  handshakeDelayed({ address }: NodeLink, failure: Failure): void {
    this.lastFailure = failure
    this.#failures += 1
    this.#deps.topology.avoidEverywhere(address)
    this.#deps.events.emit('reconnecting', { address, ...failure })
  }

  silent(link: NodeLink, silentMs: number): boolean {
    return this.#search.run(link, silentMs)
  }

  slow(link: NodeLink, call: Call, group: GroupId): void {
    this.#search.checkSlow(link, call, group)
  }

  /** Removes the link. No events are emitted once the client itself is closed. */
  retired(link: NodeLink, failure: Failure | null, isUnresponsive: boolean): void {
    if (this.#pairs.get(link.address)?.retire(link) !== true || failure === null) return
    this.lastFailure = failure
    this.#failures += 1
    if (failure.code === 'NOT_ALLOWED' && !this.#refusedBy.has(link.address))
      this.#refusedBy.set(link.address, this.#deps.runtime.clock.monotonicMs())
    if (this.#deps.calls.isClosed) return
    const { topology, events } = this.#deps
    const { code, message } = failure
    if (isUnresponsive) topology.avoidEverywhere(link.address)
    events.emit('reconnecting', { address: link.address, code, message })
    if (code === 'WRONG_CLUSTER') this.refresh.request()
    const hint = code === 'PROTOCOL_VERSION' ? { hint: PROTOCOL_HINT } : {}
    // Emit an error for failures that reconnecting cannot fix: an operator has to check the node, or the user has to check the address.
    if (
      code === 'BAD_FRAME' ||
      code === 'WRONG_CLUSTER' ||
      code === 'PROTOCOL_VERSION' ||
      code === 'NOT_ALLOWED'
    )
      events.emit('error', { error: new QuorateError(code, 'not-done', message, hint) })
  }
}
