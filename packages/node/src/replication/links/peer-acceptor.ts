// The accepting side of peer links. Verifies a caller's identity before accepting its frames (docs/internals/shards.md, "Identity").
import {
  negotiateProtocol,
  type DirId,
  decodePeerFrame,
  encodePeerFrame,
  LEVEL_MIN,
  levelFromFeatures,
  limits,
  type MapNode,
  isIncompatibleHello,
  type PeerFrame,
  peerFrameTypes,
  type PeerHello,
  type PeerRefusal,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
} from '@quorate/protocol'
import type { Connection, ConnectionHandlers, Timer } from '@quorate/runtime'
import { AuditLog } from '../../access/audit.ts'
import type { NodeContext } from '../../base/context.ts'
import type { Journal } from '../../base/journal.ts'
import { fixed } from '../../base/settings.ts'
import { UPGRADE_CLUSTER, UPGRADE_NODE } from '../../base/upgrade-hints.ts'
import { type InboundPeer, InboundLink } from './inbound-link.ts'
import { type KnownPeer, KnownPeers, type KnownPeersDeps, NON_MEMBERS_MAX } from './known-peers.ts'
import { PeerFault } from '../heartbeat/message-validation.ts'
import { uncertifiedName } from './certificate-names.ts'

/** Maximum number of peer connections that have not sent a hello yet. Beyond this, the oldest is closed. */
export const PENDING_HANDSHAKES_MAX = 1_024

export type { InboundPeer } from './inbound-link.ts'

/** This node's identity at the time of a hello. */
export interface LocalIdentity {
  readonly dirId: DirId
  readonly boot: number
  readonly clusterId: string | null
  readonly mapEpoch: number
}

export interface AcceptorDeps extends KnownPeersDeps, Pick<NodeContext, 'now' | 'timers' | 'event'> {
  readonly map: {
    /** Returns null if the directory is not in the map. */
    node(dirId: DirId): MapNode | null
    isRemoved(dirId: DirId): boolean
  }
  /** `needed` is the minimum feature level that a peer must support, and `known` the level that the cluster has had. */
  readonly level: { readonly needed: number; readonly known: number }
  readonly journal: Pick<Journal, 'whenSynced'>
  identity(): LocalIdentity
}

export interface AcceptorListener {
  /** Called for each frame from a caller that has completed the handshake. */
  received(from: InboundPeer, frame: PeerFrame): void
  /** Returns true if this node follows every group in the caller's led set with this number. */
  confirms(caller: InboundPeer, setNumber: number): boolean
  arrived(caller: InboundPeer): void
  /** Called when the caller's link has closed and no newer link replaced it. */
  left(caller: InboundPeer): void
}

/** The number of connections is bounded: `PENDING_HANDSHAKES_MAX` waiting for a hello, plus three per known peer. */
export class PeerAcceptor {
  readonly #deps: AcceptorDeps
  readonly #listener: AcceptorListener
  readonly #known: KnownPeers
  readonly #audit: AuditLog
  /** Connections that have not sent a hello yet, oldest first, each with its age in ticks. */
  readonly #awaitingHello = new Map<Connection, number>()
  /** The levels of the callers that were refused as too old, and have not been accepted since. */
  readonly #tooOld = new Map<DirId, number>()
  #timer: Timer | null = null
  #closed = false

  constructor(deps: AcceptorDeps, listener: AcceptorListener) {
    this.#deps = deps
    this.#listener = listener
    this.#known = new KnownPeers(deps)
    this.#audit = new AuditLog(deps.now, deps.event)
    this.#arm()
  }

  readonly accept = (connection: Connection): ConnectionHandlers => {
    let link: { readonly of: InboundLink; readonly hello: PeerHello } | null = null
    this.#awaitingHello.set(connection, 0)
    const [oldest] = this.#awaitingHello.keys()
    if (this.#awaitingHello.size > PENDING_HANDSHAKES_MAX && oldest !== undefined) this.#drop(oldest)
    if (this.#closed) this.#drop(connection)
    return {
      frame: (bytes) => {
        if (link === null && !this.#awaitingHello.has(connection)) return
        if (link !== null && bytes[0] === peerFrameTypes.fragment)
          return this.#frame(link.of, link.hello, bytes, bytes.length)
        const { length } = bytes
        const frame = tryDecode(bytes)
        if (frame === null) this.#badFrame(connection, link?.of ?? null, bytes)
        else if (link !== null) this.#frame(link.of, link.hello, frame, length)
        else if (frame.type !== 'hello')
          this.#refuse(connection, 'BAD_FRAME', 'the first frame is not a hello')
        else {
          const of = this.#handleHello(connection, frame)
          this.#awaitingHello.delete(connection)
          if (of !== null) link = { of, hello: frame }
        }
      },
      closed: () => {
        this.#awaitingHello.delete(connection)
        link?.of.closed()
      },
    }
  }

  /** Returns all callers that are connected now. */
  callers(): InboundPeer[] {
    return [...this.#known.all()].flatMap(({ caller, link }) =>
      caller === null || !link?.isEstablished ? [] : [caller],
    )
  }

  /** Returns the peer's newest hello, or undefined if the peer is not connected. */
  helloOf(dirId: DirId): PeerHello | undefined {
    return this.#known.get(dirId)?.caller?.hello
  }

  /** Returns the newest boot number seen from the peer, or 0 if the peer is unknown. */
  bootOf(dirId: DirId): number {
    return this.#known.get(dirId)?.boot ?? 0
  }

  /** Returns the feature level of a peer that is connected or was refused as too old, otherwise null. */
  levelOf(dirId: DirId): number | null {
    const hello = this.helloOf(dirId)
    return this.#tooOld.get(dirId) ?? (hello === undefined ? null : levelFromFeatures(hello.features))
  }

  /** Returns true if a hello from this boot of the peer has shown that it supports the cluster's level. */
  supportsLevel(dirId: DirId, boot: number): boolean {
    const known = this.#known.get(dirId)
    return known?.boot === boot && known.level >= this.#deps.level.needed
  }

  /** Called when the cluster's required feature level changes. Disconnects callers that do not support it. */
  levelChanged(): void {
    for (const { link } of this.#known.all())
      if (link !== null && this.#isTooOld(link.caller.hello))
        link.refuse(...this.#refusalAsTooOld(link.caller.hello))
  }

  /** Called when the map changes. Persists the members' run ids, and disconnects callers that were removed. */
  mapChanged(): void {
    this.#known.persist()
    for (const { link } of this.#known.all())
      if (link !== null && this.#deps.map.isRemoved(link.caller.hello.dirId)) link.refuse('REMOVED', REMOVED)
  }

  close(): void {
    this.#closed = true
    this.#timer?.cancel()
    for (const connection of this.#awaitingHello.keys()) connection.close()
    for (const { link } of this.#known.all()) link?.end()
  }

  /** A fragment is passed as bytes, because only its link can decode it. */
  #frame(link: InboundLink, hello: PeerHello, frame: PeerFrame | Uint8Array, length: number): void {
    const known = this.#known.get(hello.dirId)
    if (known?.link !== link) return
    if (link.isEstablished && 'type' in frame && frame.type === 'heartbeat')
      known.syncedLog = Math.max(known.syncedLog, frame.syncedLog)
    this.#deliver(link, hello, frame, length)
  }

  /** Delivers a frame. A protocol violation closes the link instead of crashing this node, and the peer has to reconnect. */
  #deliver(link: InboundLink, hello: PeerHello, frame: PeerFrame | Uint8Array, length: number): void {
    try {
      if ('type' in frame) link.frame(hello.channel, frame, length)
      else link.fragment(hello.channel, frame)
    } catch (error) {
      if (!(error instanceof PeerFault)) throw error
      this.#deps.event({ code: 'peer_fault', peer: hello.dirId, reason: error.message })
      link.refuse('BAD_FRAME', error.message)
    }
  }

  #handleHello(connection: Connection, hello: PeerHello): InboundLink | null {
    const refusal = this.#refusal(connection, hello)
    if (refusal !== null) return this.#refuse(connection, ...refusal)
    const before = this.#known.get(hello.dirId)
    // Detect a connection attempt that the sender has abandoned: its link was superseded or has already closed.
    const isLate =
      before?.boot === hello.boot &&
      (hello.link < before.linkNumber || (hello.link === before.linkNumber && before.link === null))
    if (isLate) {
      connection.close()
      return null
    }
    this.#tooOld.delete(hello.dirId)
    const { known, forgotten } = this.#known.recordHello(hello)
    if (forgotten !== null) this.#forget(forgotten)
    const link =
      known.link !== null && known.boot === hello.boot && known.linkNumber === hello.link
        ? known.link
        : this.#begin(known, hello)
    if (!link.add(hello.channel, connection)) {
      link.refuse('BAD_FRAME', `duplicate ${hello.channel} connection for this link`)
      return this.#refuse(connection, 'BAD_FRAME', `duplicate ${hello.channel} connection for this link`)
    }
    const own = this.#deps.identity()
    const protocol = negotiateProtocol(hello.protocolMin, hello.protocolMax) ?? PROTOCOL_VERSION_MAX
    connection.send(encodePeerFrame({ type: 'welcome', ...own, protocol }))
    if (link.isEstablished) {
      known.caller = link.caller
      this.#known.persist()
      this.#listener.arrived(link.caller)
    }
    return link
  }

  /** Returns the reason for refusing a caller, or null to accept it. */
  #refusal({ remote, nodeNames }: Connection, hello: PeerHello): [PeerRefusal, string] | null {
    const own = this.#deps.identity()
    const known = this.#known.get(hello.dirId)
    if (negotiateProtocol(hello.protocolMin, hello.protocolMax) === null)
      return ['PROTOCOL_VERSION', VERSIONS]
    const unproved = uncertifiedName(nodeNames, {
      ...hello,
      mapped: this.#deps.map.node(hello.dirId)?.name ?? null,
    })
    if (unproved !== null) {
      const { name } = hello
      this.#audit.logRefusal({
        code: 'peer_unproved',
        by: null,
        from: remote,
        name,
        certificateOf: nodeNames,
      })
      return ['WRONG_NODE', `your certificate is not valid for ${unproved}`]
    }
    if (hello.clusterId !== null && own.clusterId !== null && hello.clusterId !== own.clusterId)
      return ['WRONG_CLUSTER', `this node belongs to cluster ${own.clusterId}`]
    if (this.#deps.map.isRemoved(hello.dirId)) return ['REMOVED', REMOVED]
    if (this.#isTooOld(hello)) return this.#refusalAsTooOld(hello)
    if (hello.dirId === own.dirId) return ['WRONG_NODE', 'a node cannot connect to itself']
    if (hello.to !== null && hello.to !== own.dirId)
      return ['WRONG_NODE', `connected to the wrong node: its directory id is ${own.dirId}`]
    if (known !== undefined && isOldCopy(hello, known)) return ['RESTORED', oldCopyMessage(hello, known)]
    return null
  }

  #isTooOld({ features }: PeerHello): boolean {
    return levelFromFeatures(features) < this.#deps.level.needed
  }

  /** Remembers the caller's level, and logs the caller only once, because it dials twice a second. */
  #refusalAsTooOld({ dirId, name, features }: PeerHello): [PeerRefusal, string] {
    const { map, level, event } = this.#deps
    // Once the cluster has the level, the older node has missed the raise, and only its own upgrade helps.
    const hint = level.known >= LEVEL_MIN ? UPGRADE_NODE : UPGRADE_CLUSTER
    if (map.node(dirId) !== null || this.#tooOld.size < NON_MEMBERS_MAX) {
      if (!this.#tooOld.has(dirId)) event({ code: 'peer_too_old', peer: dirId, name, hint })
      this.#tooOld.set(dirId, levelFromFeatures(features))
    }
    return ['PROTOCOL_VERSION', `${name} is too old: ${hint}`]
  }

  /** Starts a new link from the peer, and closes the previous link. */
  #begin(known: KnownPeer, hello: PeerHello): InboundLink {
    known.link?.end()
    if (hello.boot > known.boot) this.#leave(known)
    const link = new InboundLink(hello, {
      received: (frame) => this.#listener.received(link.caller, frame),
      confirms: (setNumber) => this.#listener.confirms(link.caller, setNumber),
      now: this.#deps.now,
      logSynced: () => this.#deps.journal.whenSynced(),
      ended: () => {
        if (known.link === link) known.link = null
        this.#leave(known)
      },
      event: this.#deps.event,
    })
    known.boot = hello.boot
    known.runId = hello.runId
    known.level = levelFromFeatures(hello.features)
    known.link = link
    known.linkNumber = hello.link
    return link
  }

  #leave(known: KnownPeer): void {
    const { caller } = known
    known.caller = null
    if (caller !== null) this.#listener.left(caller)
  }

  #forget(known: KnownPeer): void {
    known.link?.end()
    known.link = null
    this.#leave(known)
  }

  #badFrame(connection: Connection, link: InboundLink | null, bytes: Uint8Array): void {
    this.#deps.event({ code: 'peer_bad_frame', remote: connection.remote })
    if (link === null && isIncompatibleHello(bytes)) this.#refuse(connection, 'PROTOCOL_VERSION', VERSIONS)
    else if (link === null) this.#refuse(connection, 'BAD_FRAME', 'a frame could not be decoded')
    else link.refuse('BAD_FRAME', 'a frame could not be decoded')
  }

  #refuse(connection: Connection, code: PeerRefusal, message: string): null {
    connection.send(encodePeerFrame({ type: 'unwelcome', code, message }))
    return this.#drop(connection)
  }

  #drop(connection: Connection): null {
    this.#awaitingHello.delete(connection)
    connection.close()
    return null
  }

  /**
   * Periodically checks for silent callers. Silence is measured in ticks rather than time, so that a local stall is not blamed on the
   * callers.
   */
  #arm(): void {
    this.#timer = this.#deps.timers.after(fixed.callerTickMs, () => {
      for (const [connection, ticks] of this.#awaitingHello)
        if (ticks >= fixed.callerSilentTicks) this.#drop(connection)
        else this.#awaitingHello.set(connection, ticks + 1)
      for (const { link } of this.#known.all()) link?.tick()
      this.#arm()
    })
  }
}

function tryDecode(bytes: Uint8Array): PeerFrame | null {
  try {
    return decodePeerFrame(bytes)
  } catch {
    return null
  }
}

/**
 * Returns true if the caller runs on an old copy of a known data directory. Any of these proves it:
 *
 * - Its boot number is lower than the last one seen.
 * - It does not know the run id that was last seen.
 * - At its first start after that run, its log ended before the position known to be synced. Later starts prove nothing, because each start
 *   extends the copy's log.
 */
function isOldCopy(hello: PeerHello, known: KnownPeer): boolean {
  if (hello.boot === known.boot) return hello.runId !== known.runId
  if (hello.boot < known.boot) return true
  const { earlierRuns } = hello
  const seenIndex = earlierRuns.findIndex(([boot, life]) => boot === known.boot && life === known.runId)
  // A hello lists only the most recent runs, so after many restarts the last run seen may legitimately be missing.
  const isForgotten = earlierRuns.length >= limits.earlierRuns && known.boot < (earlierRuns.at(-1)?.[0] ?? 0)
  if (seenIndex === -1) return !isForgotten
  const recoveredLog = hello.earlierRuns[seenIndex - 1]?.[2] ?? hello.recoveredLog
  return recoveredLog < known.syncedLog
}

const VERSIONS = `this node supports protocol versions ${PROTOCOL_VERSION_MIN} to ${PROTOCOL_VERSION_MAX}`
const REMOVED =
  'this directory was removed from the cluster: to rejoin, start the node with an empty data directory'

function oldCopyMessage(hello: PeerHello, { boot }: KnownPeer): string {
  const message = `this data directory is an old copy: it lacks state that a peer saw during boot ${boot} of this node`
  const lacksRuns = hello.boot > boot && hello.earlierRuns.every(([earlier]) => earlier > boot)
  return lacksRuns
    ? `${message}. If only its file "lives" was missing, put that file back and start again`
    : message
}
