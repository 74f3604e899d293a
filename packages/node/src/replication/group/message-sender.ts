// Sends the messages of a replica's Raft core to its peers, and attaches the entry payloads to append requests.
import { type EntryPayload, limits, META_GROUP } from '@quorate/protocol'
import type { EntryMeta, Envelope, Raft } from '@quorate/raft'
import { DamageError, type LogEntry } from '@quorate/storage'
import { fixed } from '../../base/settings.ts'
import type { NodeReplica, ReplicaHost } from './host.ts'

/** Maximum payload of one append: the frame size minus the frame's headers and the headers of 1,024 entries. */
const PAYLOAD_BYTES = limits.frameBytes - 65_536

type SenderHost = Pick<ReplicaHost, 'journal' | 'map' | 'peers' | 'now' | 'snapshotThrottle'>

/** The replica whose messages are sent. */
interface SendingReplica extends Pick<NodeReplica, 'group' | 'incarnation' | 'condition' | 'step'> {
  readonly raft: Pick<Raft, 'configuration'>
  quarantine(reason: string): void
}

export class RaftMessageSender {
  readonly #host: SenderHost
  readonly #replica: SendingReplica
  /** How long the last entry that exceeded a frame may take to arrive, and when that time is over, in monotonic ms. */
  #largeAppend: { readonly ms: number; readonly dueAt: number } | null = null

  constructor(host: SenderHost, replica: SendingReplica) {
    this.#host = host
    this.#replica = replica
  }

  get largeAppendMs(): number {
    const append = this.#largeAppend
    return append !== null && this.#host.now() < append.dueAt ? append.ms : 0
  }

  /**
   * `written` holds the entries that the current step just wrote. An append nearly always carries these entries, which saves a log read.
   */
  send(envelopes: readonly Envelope[], written: readonly LogEntry[] = []): void {
    const { group, incarnation } = this.#replica
    for (const envelope of envelopes) {
      const { to } = envelope
      let { message } = envelope
      if (message.type === 'appendRequest' && message.previousIndex === 0 && this.#startsFromSnapshot(to)) {
        this.#replica.step({ type: 'unavailable', peer: to })
        continue
      }
      let payloads: readonly EntryPayload[] = []
      if (message.type === 'appendRequest' && message.entries.length > 0) {
        const found = isSameSingleEntry(written, message.entries) ? written : this.#payloads(message.entries)
        // If the log read found damage, this replica is now quarantined and must send nothing more.
        if (this.#replica.condition === 'condemned') return
        if (found === null) {
          this.#replica.step({ type: 'unavailable', peer: to })
          continue
        }
        if (found.length < message.entries.length)
          message = { ...message, entries: message.entries.slice(0, found.length) }
        payloads = found
        const firstBytes = found[0]?.payload.length ?? 0
        if (firstBytes > PAYLOAD_BYTES) {
          const ms = Math.max(this.largeAppendMs, firstBytes / fixed.slowestPeerBytesPerMs)
          this.#largeAppend = { ms, dueAt: this.#host.now() + ms }
        }
      }
      const groupMessage = { group, from: incarnation, to, message, payloads }
      this.#host.peers.send(this.#host.map.nodeOf(group, to), {
        type: 'messages',
        messages: [groupMessage],
      })
    }
  }

  /**
   * Returns true if a peer with an empty log must get a snapshot, as if the log were compacted. Appends are never throttled, so a copy from
   * the log would ignore the operator's rate limit. Voters and the meta group do not wait for that limit.
   */
  #startsFromSnapshot(peer: number): boolean {
    const { group, raft } = this.#replica
    return (
      group !== META_GROUP &&
      raft.configuration.learners.includes(peer) &&
      this.#host.snapshotThrottle.hasOperatorLimit
    )
  }

  /**
   * Returns as many of the entries as fit in one frame but at least one, or null if the log does not hold them. The Raft core cannot enforce the frame
   * limit, because it does not know the sizes of entries that were loaded from disk.
   */
  #payloads(metas: readonly EntryMeta[]): LogEntry[] | null {
    const first = metas[0]
    const last = metas.at(-1)
    if (first === undefined || last === undefined) return []
    const entries = this.#readLog(first.index, last.index)
    if (entries === null || entries.length === 0) return null
    return entries.every((entry, at) => entry.term === metas[at]?.term) ? entries : null
  }

  /** Returns null if the log no longer holds the first entry. A checksum failure quarantines this replica. */
  #readLog(from: number, to: number): LogEntry[] | null {
    try {
      return this.#host.journal.entries(this.#replica.group, from, to, PAYLOAD_BYTES)
    } catch (error) {
      if (!(error instanceof DamageError)) throw error
      this.#replica.quarantine(error.message)
      return null
    }
  }
}

/** True if both lists consist of the same single entry. A single entry can always be sent, if necessary in fragments. */
function isSameSingleEntry(written: readonly LogEntry[], metas: readonly EntryMeta[]): boolean {
  const [entry, meta] = [written[0], metas[0]]
  return (
    written.length === 1 && metas.length === 1 && entry?.index === meta?.index && entry?.term === meta?.term
  )
}
