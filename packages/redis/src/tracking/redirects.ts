// Delivers invalidations to the connection that REDIRECT names, which must have the same token, and may be at another node.
//
// The sending node has one request in flight for such a connection, repeats it until it is acknowledged, and sends an empty one every
// second. If the two nodes lose contact, the receiving node invalidates all keys, and the sending node closes the tracking connections.
import { limits } from '@quorate/protocol'
import { ownerOf } from '../peers/client-directory.ts'
import type { Peers } from '../peers/peers.ts'

/** Key names with one character per byte. Null stands for all keys. */
export type InvalidatedNames = readonly string[] | null

/** Calls `run` after a delay, without keeping the process alive. */
type After = (ms: number, run: () => void) => void

/** A connection of this node. */
export interface Recipient {
  readonly id: number
  readonly token: string | null
  readonly after: After
  /** Returns false if the connection has closed. */
  invalidate(names: InvalidatedNames): boolean
}

export interface Sender {
  /** The target has closed. */
  targetGone(): void
  /** The target may be open, but its node does not answer, or it has changed its token. */
  targetUnreachable(): void
}

export interface RedirectTarget {
  send(names: InvalidatedNames): void
  /** The sender has stopped using the target. */
  release(): void
}

const HEARTBEAT_MS = 1_000
const RETRY_MS = 250
/** Either node gives up after this many heartbeat intervals without hearing from the other. */
const SILENT_HEARTBEATS = 4
/** JSON takes up to six bytes for a character. A longer backlog is replaced by the invalidation of all keys. */
const BACKLOG_LENGTH_MAX = limits.publishedBytes / 8
const NAME_OVERHEAD = 8
const [DELIVERED, GONE] = [1, 2]

/** `owner` is the hash of the token, and `node` the sender's number. `runId` is that of the target's node, or null in the first request. */
type PeerRequest = readonly [
  id: number,
  owner: string,
  node: number,
  runId: string | null,
  invalidations: readonly InvalidatedNames[],
]

interface Lease {
  readonly recipient: Recipient
  readonly token: string | null
  silentHeartbeats: number
}

export class Redirects {
  /** All connections of this node. */
  readonly recipients: Set<Recipient> = new Set()
  readonly #peers: Peers
  /** A restarted node gives out the same client ids again, so a sender names the run in which it found its target. */
  readonly #runId: string
  readonly #remote = new Map<string, RemoteTarget>()
  /** The connections of this node to which another node redirects. */
  readonly #leases = new Map<string, Lease>()

  constructor(peers: Peers, runId: string) {
    this.#runId = runId
    this.#peers = peers
    peers.serve('invalidate', (body) => this.#receive(JSON.parse(body.toString()) as PeerRequest))
  }

  /** Resolves with a function that opens the target for a sender, or with null if no node in reach has the connection. */
  async find(
    id: number,
    token: string | null,
    after: After,
  ): Promise<((sender: Sender) => RedirectTarget) | null> {
    const local = this.#localOf(id)
    if (local !== undefined)
      return local.token === token ? (sender) => localTarget(local, token, sender) : null
    const owner = ownerOf(token)
    const send = (
      runId: string | null,
      invalidations: readonly InvalidatedNames[],
    ): Promise<Buffer | null> => {
      const request: PeerRequest = [id, owner, this.#peers.nodeNumber, runId, invalidations]
      return this.#peers.askAny('invalidate', Buffer.from(JSON.stringify(request)))
    }
    const found = await send(null, [])
    if (found?.[0] !== DELIVERED) return null
    const runId = found.subarray(1).toString()
    const ask = async (invalidations: readonly InvalidatedNames[]): Promise<number | undefined> =>
      (await send(runId, invalidations))?.[0]
    return (sender) => {
      const name = `${id} ${owner} ${runId}`
      const target = this.#remote.get(name) ?? new RemoteTarget(ask, after, () => this.#remote.delete(name))
      this.#remote.set(name, target)
      return target.openFor(sender)
    }
  }

  #localOf(id: number): Recipient | undefined {
    for (const recipient of this.recipients) if (recipient.id === id) return recipient
    return undefined
  }

  /** A response is `GONE`, or `DELIVERED` and the run id. */
  #receive([id, owner, node, runId, invalidations]: PeerRequest): Uint8Array | null {
    if (!this.#peers.hasIssued(id)) return null
    if (runId !== null && runId !== this.#runId) return Uint8Array.of(GONE)
    const name = `${id} ${owner} ${node}`
    const lease = this.#leases.get(name) ?? this.#newLease(name, id, owner)
    if (lease === null || !this.recipients.has(lease.recipient)) return Uint8Array.of(GONE)
    // Both nodes then act as if they had lost contact.
    if (lease.recipient.token !== lease.token) return null
    lease.silentHeartbeats = 0
    if (!invalidations.every((names) => lease.recipient.invalidate(names))) return Uint8Array.of(GONE)
    return Buffer.concat([Uint8Array.of(DELIVERED), Buffer.from(this.#runId)])
  }

  #newLease(name: string, id: number, owner: string): Lease | null {
    const recipient = this.#localOf(id)
    if (recipient === undefined || ownerOf(recipient.token) !== owner) return null
    const lease = { recipient, token: recipient.token, silentHeartbeats: 0 }
    this.#leases.set(name, lease)
    const check = (): void => {
      lease.silentHeartbeats += 1
      if (lease.silentHeartbeats < SILENT_HEARTBEATS) return recipient.after(HEARTBEAT_MS, check)
      this.#leases.delete(name)
      recipient.invalidate(null)
    }
    recipient.after(HEARTBEAT_MS, check)
    return lease
  }
}

const localTarget = (recipient: Recipient, token: string | null, sender: Sender): RedirectTarget => ({
  send: (names) => {
    const hasToken = recipient.token === token
    if (!recipient.invalidate(hasToken ? names : null)) sender.targetGone()
    else if (!hasToken) sender.targetUnreachable()
  },
  release: () => undefined,
})

/** A connection at another node. All connections of this node that redirect to it share this object. */
class RemoteTarget {
  readonly #ask: (invalidations: readonly InvalidatedNames[]) => Promise<number | undefined>
  readonly #after: After
  readonly #ended: () => void
  readonly #senders = new Set<Sender>()
  #backlog: InvalidatedNames[] = []
  #backlogLength = 0
  #isSending = false
  #silentHeartbeats = 0
  #hasEnded = false

  constructor(
    ask: (invalidations: readonly InvalidatedNames[]) => Promise<number | undefined>,
    after: After,
    ended: () => void,
  ) {
    this.#ask = ask
    this.#after = after
    this.#ended = ended
    after(HEARTBEAT_MS, this.#heartbeat)
  }

  openFor(sender: Sender): RedirectTarget {
    // Each call gets its own member, because a sender opens its new target before it releases the old one, which may be the same.
    const member = {
      targetGone: () => sender.targetGone(),
      targetUnreachable: () => sender.targetUnreachable(),
    }
    this.#senders.add(member)
    return { send: (names) => this.#add(names), release: () => void this.#senders.delete(member) }
  }

  #add(names: InvalidatedNames): void {
    if (this.#hasEnded) return
    for (const name of names ?? ['']) this.#backlogLength += name.length + NAME_OVERHEAD
    if (this.#backlogLength > BACKLOG_LENGTH_MAX) [this.#backlog, this.#backlogLength] = [[null], 0]
    else this.#backlog.push(names)
    void this.#send()
  }

  async #send(): Promise<void> {
    if (this.#isSending) return
    this.#isSending = true
    do {
      const sent = this.#backlog
      ;[this.#backlog, this.#backlogLength] = [[], 0]
      let answer = await this.#ask(sent)
      while (answer === undefined && !this.#hasEnded) {
        await new Promise<void>((resolve) => this.#after(RETRY_MS, resolve))
        answer = await this.#ask(sent)
      }
      this.#silentHeartbeats = 0
      if (answer === GONE) this.#end((sender) => sender.targetGone())
    } while (this.#backlog.length > 0 && !this.#hasEnded)
    this.#isSending = false
  }

  readonly #heartbeat = (): void => {
    if (this.#hasEnded) return
    this.#silentHeartbeats += 1
    const isUnused = this.#senders.size === 0 && !this.#isSending
    if (isUnused || this.#silentHeartbeats >= SILENT_HEARTBEATS)
      return this.#end((sender) => sender.targetUnreachable())
    this.#after(HEARTBEAT_MS, this.#heartbeat)
    void this.#send()
  }

  #end(tell: (sender: Sender) => void): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#ended()
    for (const sender of this.#senders) tell(sender)
  }
}
