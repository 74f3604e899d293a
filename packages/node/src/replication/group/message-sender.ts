// Sends what a replica's core says to its peers, with the bytes of the log entries that an append carries.
import { type EntryPayload, limits } from '@quorate/protocol'
import type { EntryMeta, Envelope } from '@quorate/raft'
import { DamageError, type LogEntry } from '@quorate/storage'
import type { NodeReplica, ReplicaHost } from './host.ts'

/** Payload bytes of one append: a frame less its own headers and those of 1,024 entries. */
const PAYLOAD_BYTES = limits.frameBytes - 65_536

/** The replica whose messages are sent. */
interface SendingReplica extends Pick<NodeReplica, 'group' | 'incarnation' | 'condition' | 'step'> {
  quarantine(reason: string): void
}

export class RaftMessageSender {
  readonly #host: Pick<ReplicaHost, 'journal' | 'map' | 'peers'>
  readonly #replica: SendingReplica

  constructor(host: Pick<ReplicaHost, 'journal' | 'map' | 'peers'>, replica: SendingReplica) {
    this.#host = host
    this.#replica = replica
  }

  /** `written` are the entries that the step has just written: an append nearly always carries these, and the log need not be asked. */
  send(envelopes: readonly Envelope[], written: readonly LogEntry[] = []): void {
    const { group, incarnation } = this.#replica
    for (const envelope of envelopes) {
      const { to } = envelope
      let { message } = envelope
      let payloads: readonly EntryPayload[] = []
      if (message.type === 'appendRequest' && message.entries.length > 0) {
        const found = isSameSingleEntry(written, message.entries) ? written : this.#payloads(message.entries)
        // The log was damaged where it was read, which condemned this replica: it says nothing more.
        if (this.#replica.condition === 'condemned') return
        if (found === null) {
          this.#replica.step({ type: 'unavailable', peer: to })
          continue
        }
        if (found.length < message.entries.length)
          message = { ...message, entries: message.entries.slice(0, found.length) }
        payloads = found
      }
      const groupMessage = { group, from: incarnation, to, message, payloads }
      this.#host.peers.send(this.#host.map.nodeOf(group, to), {
        type: 'messages',
        messages: [groupMessage],
      })
    }
  }

  /**
   * Returns as many of the entries as fit into one frame: the core does not know the lengths of entries that were read from disk. Null if
   * the log does not hold them.
   */
  #payloads(metas: readonly EntryMeta[]): LogEntry[] | null {
    const first = metas[0]
    const last = metas.at(-1)
    if (first === undefined || last === undefined) return []
    const entries = this.#readLog(first.index, last.index)
    if (entries === null || entries.length === 0) return null
    return entries.every((entry, at) => entry.term === metas[at]?.term) ? entries : null
  }

  /** Returns null if the log no longer holds the first entry. Bytes that fail their checksum condemn this replica. */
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

/** True if both are the same single entry, which fits into a frame whatever its size. */
function isSameSingleEntry(written: readonly LogEntry[], metas: readonly EntryMeta[]): boolean {
  const [entry, meta] = [written[0], metas[0]]
  return (
    written.length === 1 && metas.length === 1 && entry?.index === meta?.index && entry?.term === meta?.term
  )
}
