// Batches the calls of all connections that share a client (docs/internals/redis-port.md, "Batches"). It knows neither sockets nor real
// time, so the simulator's workloads use it too.
//
// The `SET`s of each of the databases 16 to 31 share a request. If a shard refuses shared
// reads or `SET`s, they are repeated as programs. If it refuses a bundle, each call tries alone.
import {
  type AbortCheck,
  type GroupId,
  type RawClient,
  type Refused,
  type Result,
  slotOf,
} from '@quorate/protocol'
import type { PacerDeps } from '@quorate/runtime'
import { PacedBatchQueue } from './batch-queue.ts'
import { Bundles, type ProgramSequence, type ProgramEnd } from '@quorate/client/bundles'
import { type ReadCall, type ReadValues, SharedReads } from './shared-reads.ts'
import { SharedWrites, type WriteCall } from './shared-writes.ts'

export type BatchClient = Pick<RawClient, 'shardOf' | 'readRaw' | 'writeInOrder' | 'runProgram'> &
  Partial<Pick<RawClient, 'flush'>>

type Call = ReadCall | WriteCall | ProgramSequence

export class Batcher {
  readonly #client: BatchClient
  readonly #reads: SharedReads
  readonly #writes: SharedWrites
  readonly #bundles: Bundles
  // Reads have a queue of their own, because they wait for neither a disk nor a script. Each queue serves all shards, because the shards of
  // a node share their read rounds, frames and syncs.
  readonly #readQueue: PacedBatchQueue<Call>
  readonly #writeQueue: PacedBatchQueue<Call>

  constructor(client: BatchClient, deps: PacerDeps) {
    this.#client = client
    this.#reads = new SharedReads(client)
    this.#writes = new SharedWrites(client)
    this.#bundles = new Bundles(client, deps.timers, (calls) => this.#writeQueue.addFirst(calls))
    this.#readQueue = new PacedBatchQueue(deps, (calls) => this.#send(calls))
    this.#writeQueue = new PacedBatchQueue(deps, (calls) => this.#send(calls))
  }

  /** A read of more keys would probably be refused for the size of its values. */
  get readKeysMax(): number {
    return this.#reads.keysMax
  }

  /** Reads keys of one slot at one moment. */
  read(keys: ReadCall['keys']): Promise<ReadValues> {
    return new Promise((resolve, reject) => this.#readQueue.add({ type: 'read', keys, resolve, reject }))
  }

  /** Applies native writes, as `WriteCall` describes. */
  write(
    writes: WriteCall['writes'],
    bytes: number,
    isAborted?: AbortCheck,
  ): Promise<readonly Result[] | Refused> {
    return new Promise((resolve, reject) =>
      this.#writeQueue.add({ type: 'write', writes, bytes, isAborted, resolve, reject }),
    )
  }

  /** Runs ordinary programs that do not block, as `ProgramSequence` describes. Never rejects. */
  run(programs: ProgramSequence['programs']): Promise<readonly ProgramEnd[]> {
    const queue = programs[0].isReadOnly ? this.#readQueue : this.#writeQueue
    return new Promise((resolve) => queue.add({ type: 'programs', programs, resolve }))
  }

  #send(calls: readonly Call[]): Promise<unknown> {
    const writes: WriteCall[] = []
    const reads = new Map<GroupId, ReadCall[]>()
    const programs = new Map<GroupId, ProgramSequence[]>()
    for (const call of calls) {
      if (call.type === 'write') writes.push(call)
      else if (call.type === 'read') this.#addByShard(reads, call.keys[0], call)
      else this.#addByShard(programs, call.programs[0].key, call)
    }
    const requests = writes.length > 0 ? this.#writes.send(writes) : []
    for (const some of reads.values()) requests.push(...this.#reads.send(some))
    for (const some of programs.values()) requests.push(...this.#bundles.send(some))
    // This turn is already ending, so the client would send the batch only in the next one.
    this.#client.flush?.()
    return Promise.all(requests)
  }

  #addByShard<One>(byShard: Map<GroupId, One[]>, key: Uint8Array, call: One): void {
    const shard = this.#client.shardOf(slotOf(key))
    const calls = byShard.get(shard)
    if (calls === undefined) byShard.set(shard, [call])
    else calls.push(call)
  }
}
