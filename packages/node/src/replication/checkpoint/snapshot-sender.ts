// The leader's side of a snapshot transfer: writes a checkpoint, opens a frozen view of the store, and sends it in a sliding window of
// chunks (docs/internals/storage.md).
//
// A chunk has 256 KiB. A transfer resumes after a lost connection, but starts over if the receiver restarts or refuses a chunk.
import {
  limits,
  rowChecksum,
  type SnapshotFrame,
  type SnapshotIdentity,
  type SnapshotRow,
  snapshotRowBytesMax,
} from '@quorate/protocol'
import { entryBytesOfRow } from '@quorate/state-machine'
import { DamagedRowError, type StateSnapshot, type Storage, StoreFailedError } from '@quorate/storage'
import type { Timer } from '@quorate/runtime'
import { fixed } from '../../base/settings.ts'
import type { ReplicaHost } from '../group/host.ts'
import type { Checkpointer } from './checkpointer.ts'
import { type RetentionStart, LogRetention } from './log-retention.ts'
import type { Replica } from '../group/replica.ts'

/** Limit on the unacknowledged chunks of one snapshot (1 MiB). The first chunk is sent regardless of its size. */
export const SNAPSHOT_WINDOW_BYTES = 1_048_576
/** An unacknowledged chunk is resent after this delay. */
const RESEND_MS = 500
/** A peer with a full disk that has refused a snapshot gets the next only after this time, because each costs the leader a checkpoint. */
const FULL_PEER_RETRY_MS = 10_000

type SnapshotAnswer = Extract<SnapshotFrame, { readonly type: 'snapshotAnswer' }>

interface Chunk {
  readonly number: number
  readonly frame: SnapshotFrame
  readonly bytes: number
  /** The size of the chunk's entries, as a shard counts it. */
  readonly entryBytes: number
}

interface OutgoingSnapshot {
  readonly peer: number
  /** Releases this snapshot's permit from the node's snapshot throttle, so that the next snapshot can start. */
  releasePermit: () => void
  /** When the snapshot acquired its permit, or null while it is waiting. */
  started: RetentionStart | null
  identity: SnapshotIdentity | null
  view: StateSnapshot | null
  /** Chunks that were sent but not yet acknowledged as stored, in order. They are resent until acknowledged, even across reconnects. */
  window: Chunk[]
  windowBytes: number
  /** Number of chunks created so far. Any chunk numbered below `resendBelow` may have been lost in transit. */
  nextChunkNumber: number
  resendBelow: number
  complete: boolean
  isReading: boolean
  rows: number
  /** The sum of `entryBytes` of the chunks that the receiver has stored. */
  storedBytes: number
  lastAckAt: number
  /** When the receiver last stored a chunk. Initially the start of the transfer. */
  storedAt: number
  timer: Timer | null
  ended: boolean
}

interface SenderDeps {
  readonly storage: Pick<Storage, 'hasHeadroomAfter'>
  readonly checkpointer: Pick<Checkpointer, 'durableHead'>
}

/** The snapshots that a group's leader is sending, at most one per peer. Each outcome is reported to the Raft core exactly once. */
export class SnapshotSender {
  readonly #host: ReplicaHost
  readonly #replica: Replica
  readonly #outgoing = new Map<number, OutgoingSnapshot>()
  /** When each peer last refused a snapshot. */
  readonly #refusedAt = new Map<number, number>()
  readonly #retention: LogRetention
  readonly #newId: () => string
  readonly #checkpointer: SenderDeps['checkpointer']

  constructor(
    host: ReplicaHost,
    replica: Replica,
    { storage, checkpointer }: SenderDeps,
    newId: () => string,
  ) {
    this.#host = host
    this.#replica = replica
    this.#newId = newId
    this.#checkpointer = checkpointer
    this.#retention = new LogRetention(host, replica, storage)
    replica.snapshotWanted = (peer) => this.#start(peer)
  }

  /**
   * The highest index up to which the log may be compacted, or Infinity if no snapshot restricts compaction. The entries after a snapshot
   * are kept until its receiver has caught up or the retention limits are reached.
   */
  get compactionIndexMax(): number {
    let upTo = this.#retention.matchIndexMin
    for (const outgoing of this.#outgoing.values())
      if (outgoing.started !== null && !this.#exceedsRetention(outgoing))
        upTo = Math.min(upTo, outgoing.identity?.index ?? 0)
    return upTo
  }

  /** Returns true if the peer is storing a snapshot from this node, or if a snapshot is being prepared for the peer. */
  isMakingProgress(peer: number): boolean {
    const outgoing = this.#outgoing.get(peer)
    if (outgoing === undefined) return false
    // The timeout is longer after the last chunk, because the receiver then builds its state from all the rows.
    const timeoutMs = outgoing.complete ? fixed.snapshotSilentMs : fixed.progressTransferMs
    return outgoing.identity === null || this.#host.now() - outgoing.storedAt < timeoutMs
  }

  /**
   * Returns the size of the entries that the peer has stored from its snapshot. It is Infinity while the peer catches up after the install,
   * and null if the peer gets no snapshot.
   */
  storedBytesOf(peer: number): number | null {
    return this.#outgoing.get(peer)?.storedBytes ?? (this.#retention.has(peer) ? Infinity : null)
  }

  answered(answer: SnapshotAnswer): void {
    const outgoing = this.#outgoing.get(answer.from)
    if (outgoing === undefined || outgoing.identity?.id !== answer.snapshot) return
    outgoing.lastAckAt = this.#host.now()
    if (answer.outcome === 'refused') this.#refusedAt.set(answer.from, outgoing.lastAckAt)
    if (answer.outcome !== 'more') return this.#end(outgoing, answer.outcome === 'installed')
    const { window } = outgoing
    const [first] = window
    // The receiver has lost the earlier chunks, because it restarted or switched to another snapshot.
    if (answer.nextChunk === 0 && (first?.number ?? outgoing.nextChunkNumber) > 0)
      return this.#end(outgoing, false)
    let stored = 0
    while ((window[stored]?.number ?? answer.nextChunk) < answer.nextChunk) stored += 1
    for (const { bytes, entryBytes } of window.splice(0, stored)) {
      outgoing.windowBytes -= bytes
      outgoing.storedBytes += entryBytes
    }
    if (stored > 0) outgoing.storedAt = outgoing.lastAckAt
    const [next] = window
    if (stored > 0 && next !== undefined && next.number < outgoing.resendBelow) this.#send(outgoing, next)
    this.#readNextChunk(outgoing)
  }

  /** Aborts all snapshots when the replica loses leadership or stops. */
  stop(): void {
    for (const outgoing of this.#outgoing.values()) this.#end(outgoing, false)
    this.#retention.clear()
    this.#refusedAt.clear()
  }

  #isStillFull(peer: number): boolean {
    const { map, peerHealth } = this.#host
    if (this.#host.now() - (this.#refusedAt.get(peer) ?? -Infinity) >= FULL_PEER_RETRY_MS) return false
    const node = map.nodeOf(this.#replica.group, peer)
    return node !== null && peerHealth.eligibilityOf(node) === 'full'
  }

  #start(peer: number): void {
    if (this.#outgoing.has(peer)) return
    if (this.#isStillFull(peer)) return this.#replica.step({ type: 'snapshotFailed', peer })
    const outgoing: OutgoingSnapshot = {
      peer,
      releasePermit: () => {},
      started: null,
      identity: null,
      view: null,
      window: [],
      windowBytes: 0,
      nextChunkNumber: 0,
      resendBelow: 0,
      complete: false,
      isReading: false,
      rows: 0,
      storedBytes: 0,
      lastAckAt: 0,
      storedAt: 0,
      timer: null,
      ended: false,
    }
    this.#outgoing.set(peer, outgoing)
    let hasWaited = false
    outgoing.releasePermit = this.#host.snapshotThrottle.acquire(() => {
      // The peer may have died during the wait. Each of its snapshots would then hold a permit until it times out, and keep the snapshots
      // for live peers waiting, although their groups may need them for a quorum. The core asks again once the peer responds.
      if (hasWaited && !this.#isActive(peer)) return queueMicrotask(() => this.#end(outgoing, false))
      outgoing.started = this.#retention.begin()
      this.#retention.forget(peer)
      this.#open(outgoing).then(
        () => this.#opened(outgoing),
        (error: unknown) => this.#failed(outgoing, error),
      )
    })
    hasWaited = true
  }

  #isActive(peer: number): boolean {
    const node = this.#host.map.nodeOf(this.#replica.group, peer)
    return node !== null && this.#host.peerHealth.isActive(node)
  }

  #failed(outgoing: OutgoingSnapshot, error: unknown): void {
    this.#host.event({ code: 'snapshot_failed', group: this.#replica.group, reason: String(error) })
    this.#end(outgoing, false)
    // Damaged rows or a failed store affect the whole replica, not just this snapshot.
    if (error instanceof DamagedRowError || error instanceof StoreFailedError) this.#replica.failed(error)
  }

  async #open(outgoing: OutgoingSnapshot): Promise<void> {
    await this.#host.checkpoints.now(this.#replica.group)
    await this.#host.checkpoints.exclusively(async () => {
      const head = this.#checkpointer.durableHead(this.#replica.group)
      if (head === null) throw new Error('no checkpoint to send')
      const view = this.#host.store.openSnapshot(head.group, head.generation)
      outgoing.view = view
      outgoing.identity = {
        id: this.#newId(),
        index: head.appliedIndex,
        term: head.appliedTerm,
        configuration: head.configuration,
        configurationIndex: head.configurationIndex,
        machine: head.machine,
        rowCount: 0,
      }
    })
    // If the snapshot ended while its view was being opened, `#end` could not close the view.
    if (outgoing.ended) await outgoing.view?.close()
  }

  #opened(outgoing: OutgoingSnapshot): void {
    if (outgoing.ended) return
    outgoing.lastAckAt = this.#host.now()
    outgoing.storedAt = outgoing.lastAckAt
    this.#arm(outgoing)
    this.#readNextChunk(outgoing)
  }

  /** Reads the next chunk if the window has space. Reads run one at a time, and are rate-limited by the node's snapshot throttle. */
  #readNextChunk(outgoing: OutgoingSnapshot): void {
    const { view, identity, window } = outgoing
    if (outgoing.ended || outgoing.isReading || outgoing.complete || view === null || identity === null)
      return
    if (outgoing.windowBytes >= SNAPSHOT_WINDOW_BYTES || window.length >= limits.snapshotChunksAhead) return
    outgoing.isReading = true
    view.next(this.#host.settings.snapshotChunkBytes).then(
      (page) => {
        if (outgoing.ended) return
        const rows = page.map((row) => ({ ...row, checksum: rowChecksum(row) }))
        const chunk = this.#chunk(outgoing, identity, rows)
        const delayMs = this.#host.snapshotThrottle.throttle(chunk.bytes, this.#host.now())
        if (delayMs === 0) this.#enqueueChunk(outgoing, chunk)
        else this.#host.timers.after(delayMs, () => this.#enqueueChunk(outgoing, chunk))
      },
      (error: unknown) => this.#failed(outgoing, error),
    )
  }

  #chunk(outgoing: OutgoingSnapshot, identity: SnapshotIdentity, rows: readonly SnapshotRow[]): Chunk {
    outgoing.rows += rows.length
    outgoing.complete = rows.length === 0
    const number = outgoing.nextChunkNumber
    outgoing.nextChunkNumber += 1
    const frame: SnapshotFrame = {
      type: 'snapshotChunk',
      group: this.#replica.group,
      from: this.#replica.incarnation,
      to: outgoing.peer,
      term: this.#replica.raft.currentTerm,
      snapshot: { ...identity, rowCount: outgoing.rows },
      chunk: number,
      last: outgoing.complete,
      rows,
    }
    const bytes = rows.reduce((sum, row) => sum + snapshotRowBytesMax(row), 0)
    return { number, frame, bytes, entryBytes: rows.reduce((sum, row) => sum + entryBytesOfRow(row), 0) }
  }

  #enqueueChunk(outgoing: OutgoingSnapshot, chunk: Chunk): void {
    if (outgoing.ended) return
    outgoing.isReading = false
    outgoing.window.push(chunk)
    outgoing.windowBytes += chunk.bytes
    this.#send(outgoing, chunk)
    this.#readNextChunk(outgoing)
  }

  #send(outgoing: OutgoingSnapshot, { frame }: Chunk): void {
    if (!this.#replica.isLeader) return this.#end(outgoing, false)
    this.#host.peers.send(this.#host.map.nodeOf(this.#replica.group, outgoing.peer), frame)
  }

  /**
   * Resends the first unacknowledged chunk when the receiver falls silent, because a connection may have lost the whole window. The other
   * chunks are resent one by one as acknowledgements arrive.
   */
  #arm(outgoing: OutgoingSnapshot): void {
    outgoing.timer = this.#host.timers.after(RESEND_MS, () => {
      const silentMs = this.#host.now() - outgoing.lastAckAt
      if (this.#exceedsRetention(outgoing) || silentMs > fixed.snapshotSilentMs) {
        const { group } = this.#replica
        this.#host.event({ code: 'snapshot_given_up', group, peer: outgoing.peer, silentMs })
        return this.#end(outgoing, false)
      }
      const [first] = outgoing.window
      if (first !== undefined && silentMs >= RESEND_MS) {
        outgoing.resendBelow = outgoing.nextChunkNumber
        this.#send(outgoing, first)
      }
      if (!outgoing.ended) this.#arm(outgoing)
    })
  }

  #exceedsRetention({ started }: OutgoingSnapshot): boolean {
    return started !== null && this.#retention.exceedsLimit(started)
  }

  #end(outgoing: OutgoingSnapshot, installed: boolean): void {
    if (outgoing.ended) return
    outgoing.ended = true
    outgoing.timer?.cancel()
    outgoing.window = []
    this.#outgoing.delete(outgoing.peer)
    outgoing.view
      ?.close()
      .catch((error: unknown) => this.#host.event({ code: 'snapshot_failed', reason: String(error) }))
    const { peer, started, identity } = outgoing
    if (installed && started !== null && identity !== null) {
      this.#retention.installed(peer, started, identity.index)
      this.#replica.step({ type: 'snapshotSent', peer, index: identity.index })
    } else this.#replica.step({ type: 'snapshotFailed', peer })
    outgoing.releasePermit()
  }
}
