// The follower's side of a snapshot transfer. The received rows fill a new generation, which a single write then activates
// (docs/internals/storage.md, "Snapshots").
//
// After the checkpoint that makes the generation current, the log gets a `reset` record, or a `compacted` record if it agrees with the
// snapshot. Then the receiver answers. After a crash in between, the next start writes the record. Rows of a replica removed mid-transfer
// stay until the next start. A receiver low on space refuses a snapshot that would take more than a third of that space. It accepts
// smaller ones, because deletions need a quorum.
import { asError } from '@quorate/runtime'
import {
  encodeConfiguration,
  limits,
  rowChecksum,
  type SnapshotFrame,
  type SnapshotIdentity,
} from '@quorate/protocol'
import type { ReplicatedState, RowChange } from '@quorate/state-machine'
import type { LogRecord, ReplicaHead, Storage } from '@quorate/storage'
import type { ReplicaHost } from '../group/host.ts'
import type { Checkpointer } from './checkpointer.ts'
import { dropRows } from './drop-rows.ts'
import type { Replica } from '../group/replica.ts'

type SnapshotChunk = Extract<SnapshotFrame, { readonly type: 'snapshotChunk' }>
type ChunkOutcome = Extract<SnapshotFrame, { readonly type: 'snapshotAnswer' }>['outcome']

interface IncomingSnapshot {
  readonly id: string
  readonly from: number
  readonly term: number
  readonly index: number
  generation: number
  /** Sequence number of the next chunk to store. */
  next: number
  /** Chunks that have arrived but are not stored yet, numbered `next` or higher. */
  readonly waiting: Map<number, SnapshotChunk>
  rows: number
  bytes: number
  busy: boolean
  installed: boolean
}

interface ReceiverDeps {
  readonly storage: Pick<Storage, 'lowOnSpace' | 'hasHeadroomAfter'>
  readonly checkpointer: Pick<Checkpointer, 'adopt'>
}

/** Builds the state from the rows of a generation that is not visible yet. */
type Restore = (identity: SnapshotIdentity, generation: number) => Promise<ReplicatedState>

/** Number of finished snapshots to remember, so that their late chunks are recognised. */
const FINISHED_MAX = 16

/** A group receives at most one snapshot at a time. A newer one replaces an unfinished one, whose rows are deleted. */
export class SnapshotReceiver {
  readonly #host: ReplicaHost
  readonly #replica: Replica
  readonly #deps: ReceiverDeps
  readonly #restoreState: Restore
  #incoming: IncomingSnapshot | null = null
  /** Outcomes of the most recent snapshots, by id, oldest first. */
  readonly #finished = new Map<string, 'installed' | 'refused'>()

  constructor(host: ReplicaHost, replica: Replica, deps: ReceiverDeps, restoreState: Restore) {
    this.#host = host
    this.#replica = replica
    this.#deps = deps
    this.#restoreState = restoreState
  }

  receive(chunk: SnapshotChunk): void {
    const { id } = chunk.snapshot
    const finished = this.#finished.get(id)
    if (finished !== undefined) return this.#answer(chunk, finished)
    const { condition, raft } = this.#replica
    if (condition !== 'live' || chunk.term < raft.currentTerm) return this.#answer(chunk, 'refused')
    const incoming = this.#incoming?.id === id ? this.#incoming : this.#begin(chunk)
    if (incoming === null || chunk.from !== incoming.from) return
    const distance = chunk.chunk - incoming.next
    // This duplicate chunk is already stored or queued. Answer anyway, so that the sender knows the receiver is still working.
    if (distance < 0 || incoming.waiting.has(chunk.chunk)) return this.#answer(chunk, 'more', incoming.next)
    if (distance < limits.snapshotChunksAhead) incoming.waiting.set(chunk.chunk, chunk)
    this.#storeNextChunk(incoming)
  }

  /** Starts receiving a new snapshot from its first chunk. Returns null if the chunk does not start a snapshot. */
  #begin(chunk: SnapshotChunk): IncomingSnapshot | null {
    const { id, index } = chunk.snapshot
    const before = this.#incoming
    const isLate = before !== null && chunk.term <= before.term && index < before.index
    if (isLate || this.#replica.isLeader || this.#hasCommitted(index)) {
      this.#answer(chunk, this.#hasCommitted(index) ? 'installed' : 'refused')
      return null
    }
    if (chunk.chunk !== 0 || before?.busy === true) {
      this.#answer(chunk, 'more', 0)
      return null
    }
    if (before !== null) this.#finish(before, 'refused')
    this.#incoming = {
      id,
      from: chunk.from,
      term: chunk.term,
      index,
      generation: 0,
      next: 0,
      waiting: new Map(),
      rows: 0,
      bytes: 0,
      busy: false,
      installed: false,
    }
    return this.#incoming
  }

  /**
   * Returns true if this replica has already committed everything up to `index`.
   *
   * A snapshot at such an index is acknowledged as installed. If it were refused, a leader that missed the first acknowledgement could
   * resend it forever. Acknowledging is safe, because it only sets where replication resumes, and log matching still verifies this
   * replica's log.
   */
  #hasCommitted(index: number): boolean {
    return index <= this.#replica.raft.commitIndex
  }

  #storeNextChunk(incoming: IncomingSnapshot): void {
    const chunk = incoming.waiting.get(incoming.next)
    if (chunk === undefined || incoming.busy) return
    incoming.busy = true
    this.#store(incoming, chunk).then(
      (outcome) => {
        incoming.busy = false
        incoming.waiting.delete(chunk.chunk)
        if (outcome === 'more') incoming.next += 1
        else this.#finish(incoming, outcome)
        this.#answer(chunk, outcome, incoming.next)
        if (outcome === 'more') this.#storeNextChunk(incoming)
      },
      // After a failed write the store accepts no more writes and its contents are unknown, so the node halts.
      (error: unknown) => this.#host.halt(asError(error)),
    )
  }

  #finish(incoming: IncomingSnapshot, outcome: 'installed' | 'refused'): void {
    this.#incoming = null
    this.#finished.set(incoming.id, outcome)
    for (const oldest of this.#finished.keys())
      if (this.#finished.size > FINISHED_MAX) this.#finished.delete(oldest)
    if (incoming.generation !== 0 && !incoming.installed) this.#drop(incoming.generation)
  }

  async #store(incoming: IncomingSnapshot, chunk: SnapshotChunk): Promise<ChunkOutcome> {
    const { store } = this.#host
    for (const row of chunk.rows) if (rowChecksum(row) !== row.checksum) return 'refused'
    incoming.bytes += chunk.rows.reduce((sum, { key, value }) => sum + key.byteLength + value.byteLength, 0)
    // The new rows need space alongside the old rows until they replace them. Filling the disk would affect every replica of the node.
    const { storage } = this.#deps
    if (storage.lowOnSpace && !storage.hasHeadroomAfter(incoming.bytes)) {
      this.#host.followerSpace.snapshotRefused(this.#replica.group, this.#replica.raft.lastIndex)
      return 'refused'
    }
    if (this.#host.followerSpace.declinesEntries(this.#replica.group)) return 'refused'
    if (incoming.generation === 0) incoming.generation = await store.nextGeneration()
    if (chunk.rows.length > 0) await store.stage(this.#replica.group, incoming.generation, chunk.rows)
    incoming.rows += chunk.rows.length
    if (!chunk.last) return 'more'
    if (incoming.rows !== chunk.snapshot.rowCount) return 'refused'
    incoming.installed = await this.#host.checkpoints.exclusively(() =>
      this.#install(chunk.snapshot, incoming),
    )
    return incoming.installed || this.#hasCommitted(chunk.snapshot.index) ? 'installed' : 'refused'
  }

  /**
   * Installs the snapshot in this order: checkpoint the new generation, persist the log's new start, then notify the Raft core and the
   * sender.
   */
  async #install(
    identity: SnapshotIdentity,
    { generation, from, bytes }: IncomingSnapshot,
  ): Promise<boolean> {
    const replica = this.#replica
    const { group, incarnation } = replica
    await replica.apply.pause()
    replica.installing = true
    try {
      if (replica.condition !== 'live' || replica.isLeader || this.#hasCommitted(identity.index)) return false
      // A candidate must step down first. Otherwise its own vote could become durable during the install and make it leader, and it would
      // append to a log that is about to be deleted.
      if (replica.raft.role !== 'follower') replica.step({ type: 'stepDown' })
      const state = await this.#restore(identity, generation)
      if (state === null || replica.condition !== 'live') return false
      const old = replica.generation
      const head: ReplicaHead = {
        group,
        incarnation,
        generation,
        appliedIndex: identity.index,
        appliedTerm: identity.term,
        configuration: identity.configuration,
        configurationIndex: identity.configurationIndex,
        machine: identity.machine,
      }
      const noChanges: RowChange[] = []
      const checkpoint = await this.#host.store.checkpoint(
        [{ head, changes: noChanges }],
        this.#host.journal.syncedPosition,
      )
      await this.#synced({
        // Entries after the snapshot may have been acknowledged, so they stay if the log agrees with the snapshot.
        kind: replica.raft.termAt(identity.index) === identity.term ? 'compacted' : 'reset',
        group,
        incarnation,
        index: identity.index,
        term: identity.term,
        checkpoint,
        configuration: encodeConfiguration(identity.configuration),
        configurationIndex: identity.configurationIndex,
      })
      this.#deps.checkpointer.adopt(head, checkpoint)
      replica.installed(state, generation, identity)
      replica.step({
        type: 'snapshotInstalled',
        from,
        index: identity.index,
        term: identity.term,
        configuration: identity.configuration,
        configurationIndex: identity.configurationIndex,
      })
      this.#drop(old)
      this.#host.event({ code: 'snapshot_installed', group, index: identity.index, bytes })
      return true
    } finally {
      replica.installing = false
      replica.apply.resume()
    }
  }

  /**
   * Builds the new state. Returns null if the rows do not form a valid state, in which case the snapshot is refused and the replica is
   * unchanged.
   */
  async #restore(identity: SnapshotIdentity, generation: number): Promise<ReplicatedState | null> {
    try {
      return await this.#restoreState(identity, generation)
    } catch (error) {
      this.#host.event({ code: 'snapshot_refused', group: this.#replica.group, reason: String(error) })
      return null
    }
  }

  #drop(generation: number): void {
    dropRows(this.#host, this.#replica.group, generation).catch((error: unknown) => {
      this.#host.halt(asError(error))
    })
  }

  #synced(record: LogRecord): Promise<void> {
    return this.#host.journal.whenSynced(this.#host.journal.append(record))
  }

  #answer(chunk: SnapshotChunk, outcome: ChunkOutcome, nextChunk = 0): void {
    // A quarantined or removed replica must send nothing (rule 10), not even about a snapshot that it accepted earlier.
    const { condition } = this.#replica
    if (condition === 'condemned' || condition === 'removed') return
    this.#host.peers.send(this.#host.map.nodeOf(this.#replica.group, chunk.from), {
      type: 'snapshotAnswer',
      group: this.#replica.group,
      from: this.#replica.incarnation,
      to: chunk.from,
      snapshot: chunk.snapshot.id,
      nextChunk,
      outcome,
    })
  }
}
