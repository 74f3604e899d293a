// A bounded shard with a real state, and everything that may happen between a proposal and its application.
import {
  type Command,
  defaultRedisSettings,
  encodeSection,
  limits,
  type Section,
  validateSection,
} from '@quorate/protocol'
import { type AppliedEntry, createShardState, type ShardState } from '@quorate/state-machine'
import { ShardEviction } from '../../src/shard/shard-eviction.ts'
import { WriteAdmission } from '../../src/shard/write-admission.ts'
import type { ReplicaHost } from '../../src/replication/group/host.ts'
import { Proposals, type QueuedSection } from '../../src/replication/group/proposals.ts'
import type { Replica } from '../../src/replication/group/replica.ts'

export const BYTES_MAX = 4_000
const never = Number.MAX_SAFE_INTEGER
const session = { group: 1, version: 1 }

export type Body =
  | { readonly op: 'set'; readonly key: number; readonly length: number; readonly pins: boolean }
  /** Replaces only the value, in a transaction. */
  | { readonly op: 'replace'; readonly key: number; readonly length: number }
  | { readonly op: 'incr'; readonly key: number }
  | { readonly op: 'del'; readonly key: number }
  | { readonly op: 'touch'; readonly key: number }

/** One replica that always leads, in ever new terms. An entry counts as committed when it is applied. */
export class BoundedShard {
  readonly state: ShardState = createShardState(1)
  readonly proposals = new Proposals()
  readonly eviction: ShardEviction
  readonly admission: WriteAdmission
  readonly timers = new Set<() => void>()
  refused = 0
  /** What the shard may keep; 0 = no limit. */
  bytesMax = BYTES_MAX
  #log: AppliedEntry[] = []
  #sequence = 0
  #locks = 0
  readonly #raft = { servesReads: true, lastIndex: 0 }
  readonly #replica: { isLeader: boolean }

  constructor() {
    const replica = {
      group: 1,
      generation: 1,
      condition: 'live',
      raft: this.#raft,
      proposals: this.proposals,
      state: this.state,
      isLeader: false,
      failed: (error: Error) => {
        throw error
      },
    }
    this.#replica = replica
    const limit = (): number => this.bytesMax
    const host = {
      map: {
        get bytesMax() {
          return limit()
        },
      },
      settings: { shardBytesMin: 0 },
      now: () => 0,
      hasLevel: () => true,
      redisSettings: () => defaultRedisSettings,
      planEpoch: () => 0,
      memory: { admission: 'open' },
      turn: { at: () => {} },
      timers: {
        after: (_: number, run: () => void) => {
          this.timers.add(run)
          return { cancel: () => void this.timers.delete(run) }
        },
      },
      store: { scan: () => Promise.resolve([]) },
    }
    const deps = {
      host: host as unknown as ReplicaHost,
      replica: replica as unknown as Replica<ShardState>,
      barriers: { current: null },
      sweeper: { flush: () => false },
      garbage: () => ({ garbageBytes: () => 0, pinnedGarbageBytes: () => 0, replyBytes: () => 0 }),
    }
    this.eviction = new ShardEviction(deps, () => this.admission.pendingBytes)
    this.admission = new WriteAdmission({ ...deps, lockCount: () => this.#locks }, this.eviction)
    this.#append([
      { kind: 'openSession', group: 1, notAfter: never },
      { kind: 'found', group: 1, epoch: 4, slots: new Uint8Array(2048).fill(255) },
    ])
    this.apply()
    this.lead(0)
  }

  write(bodies: readonly Body[]): void {
    this.#admit(this.#sectionOf(bodies), 'client')
  }

  /** Asks for a new lock of the largest size. */
  lock(name: number): void {
    const key = Buffer.from(String(name).padEnd(limits.shortKeyBytes, '-'))
    const claim = { id: '0'.repeat(32), ttl: 1_000, holder: 'h'.repeat(limits.lockHolderBytes) }
    const section = { kind: 'lock', group: 1, key, epoch: 4, version: 0, claim, hasExpired: false } as const
    this.#admit(encodeSection(section), 'log')
  }

  #admit(bytes: Uint8Array, origin: 'client' | 'log'): void {
    const requester = { answers: () => {}, refused: () => {}, open: () => {} }
    const admitted = this.admission.admit(validateSection(bytes, { origin }), requester, bytes)
    if (typeof admitted === 'string') this.refused += 1
    else this.proposals.enqueue({ bytes, requester: admitted })
  }

  /** Lets another replica lead, which admits all of this. */
  follow(bodies: readonly Body[]): void {
    this.#isNoLeader()
    for (const body of bodies) {
      this.#log.push({
        index: this.#log.length + 1,
        term: 1,
        type: 'commands',
        stamp: 1,
        payload: this.#sectionOf([body]),
      })
      this.apply()
    }
  }

  #sectionOf(bodies: readonly Body[]): Uint8Array {
    const commands = bodies.map((one): Command => {
      this.#sequence += 1
      const common = { sequence: this.#sequence, notAfter: never, key: new Uint8Array([one.key, 7]) }
      const condition = { type: 'always' } as const
      if (one.op === 'incr') return { op: 'incr', ...common, by: 1 }
      if (one.op === 'del') return { op: 'del', ...common, condition }
      if (one.op === 'touch') return { op: 'touch', ...common, condition, ttl: 1_000_000 }
      const value = { type: 'bytes', bytes: new Uint8Array(one.length) } as const
      if (one.op === 'replace') {
        const change = { op: 'set', key: common.key, condition, value, ttl: 0, keeps: true } as const
        return { op: 'transact', ...common, changes: [change] }
      }
      return {
        op: 'set',
        ...common,
        condition,
        value,
        ttl: 0,
        ...(one.pins ? { evict: false as const } : {}),
      }
    })
    const ackedUpTo = Math.max(0, this.#sequence - 500)
    return encodeSection({ kind: 'commands', group: 1, session, ackedUpTo, commands })
  }

  propose(): void {
    const batch: readonly QueuedSection[] = this.proposals.takeBatch()
    if (batch.length === 0) return
    const payload = new Uint8Array(Buffer.concat(batch.map(({ bytes }) => bytes)))
    this.#log.push({ index: this.#log.length + 1, term: 1, type: 'commands', stamp: 1, payload })
    this.proposals.appended(this.#log.length, 1, batch, payload)
  }

  apply(): void {
    const entry = this.#log[this.state.appliedIndex]
    if (entry === undefined) return
    const rows = this.state.prefetch(entry).map(() => undefined)
    const answers = this.state.apply(entry, rows)
    this.#locks += this.state.lockChanges.filter(({ lock }) => lock !== null).length
    this.proposals.applied(entry.index, entry.term, answers)
    this.eviction.maybeEvict()
  }

  lead(kept: number): void {
    this.#isNoLeader()
    this.#log = this.#log.slice(0, this.state.appliedIndex + kept)
    this.#replica.isLeader = true
    this.#raft.lastIndex = this.#log.length
    this.eviction.roleChanged()
  }

  #isNoLeader(): void {
    this.#replica.isLeader = false
    this.proposals.leadershipLost()
    this.eviction.roleChanged()
  }

  #append(sections: readonly Section[]): void {
    const payload = new Uint8Array(Buffer.concat(sections.map(encodeSection)))
    this.#log.push({ index: this.#log.length + 1, term: 1, type: 'commands', stamp: 1, payload })
  }
}
