// The barriers of one replica, with near caches as the node sees them. The test decides when the log moves and what clients confirm.
import {
  type Answer,
  type Command,
  decodeSection,
  encodeSection,
  limits,
  type NearGrant,
  type NearNotice,
  validateSection,
  type ScanSection,
} from '@quorate/protocol'
import { createSeededRandom, VirtualTime } from '@quorate/runtime'
import { Proposals } from '../../src/replication/group/proposals.ts'
import type { InvalidationBarrier, BarrierDeps } from '../../src/shard/near/invalidation-barrier.ts'
import { ShardBarriers } from '../../src/shard/near/shard-barriers.ts'
import { NearClient } from '../../src/shard/near/near-client.ts'
import { NearClients } from '../../src/shard/near/near-clients.ts'
import type { Requester } from '../../src/base/requests.ts'

export const bytesOf = (key: string): Uint8Array => new Uint8Array(Buffer.from(key))
const textOf = (key: Uint8Array): string => Buffer.from(key).toString()

/** The requester of a read or a write. A second outcome fails the test. */
export class Outcome implements Requester {
  is = 'waiting'
  grant: NearGrant | undefined
  /** The versions of the entries that the answers show. */
  versions: number[] = []
  readonly #client: TestNear | null

  constructor(client: TestNear | null = null) {
    this.#client = client
  }

  readonly answers = (answers: readonly Answer[], _age?: number | null, grant?: NearGrant): void => {
    this.grant = grant
    this.versions = answers.flatMap((one) =>
      one.type === 'applied' && one.result.type === 'entry' ? [one.result.version] : [],
    )
    this.#client?.unread.push(this)
    this.#end('answered')
  }
  readonly refused = (code: string): void => this.#end(`refused ${code}`)
  readonly open = (): void => this.#end('open')

  #end(how: string): void {
    if (this.is !== 'waiting') throw new Error(`${how} after ${this.is}`)
    this.is = how
  }
}

export class TestNear {
  readonly notices: NearNotice[] = []
  /** Notices and answers, in the order of the connection. */
  readonly unread: (NearNotice | Outcome)[] = []
  readonly wire = { bufferedBytes: 0 }
  readonly client: NearClient

  constructor(clients: NearClients, token: string | null) {
    const notify = (notice: NearNotice): void => {
      this.notices.push(notice)
      this.unread.push(notice)
    }
    this.client = new NearClient({ address: 'program:1', token, wire: this.wire, notify }, clients)
  }

  /** The keys of all invalidations so far; null stands for all keys. */
  get invalidated(): (string | null)[] {
    return this.notices.flatMap((notice) =>
      notice.type === 'invalidation' ? [notice.key === null ? null : textOf(notice.key)] : [],
    )
  }

  confirm(upTo: number = this.invalidated.length): void {
    this.client.confirm(upTo)
  }

  /** Renews its holders, as after a read of no key. */
  renew(renewal = 1): void {
    for (const holder of this.client.holders) this.client.renew(holder, renewal, 0)
  }
}

export class BarrierWorld {
  readonly time = new VirtualTime()
  readonly state = {
    appliedTerm: 0,
    isTracked: false,
    clock: 0,
    lastVersion: 0,
    removals: [] as { key: Uint8Array }[],
  }
  readonly entries = new Map<string, { version: number; expiresAt: number; length?: number }>()
  /** By version: the keys that got it together. */
  readonly changed = new Map<number, readonly string[]>()
  readonly clients: NearClients
  readonly #replica = {
    group: 1,
    isLeader: false,
    raft: { currentTerm: 0 },
    state: this.state,
    proposals: new Proposals(),
    proposeQueued: () => {},
  }
  readonly #barriers: ShardBarriers

  constructor() {
    const now = (): number => this.time.nowMs
    this.clients = new NearClients({ now, random: createSeededRandom(1), event: () => {} })
    // With so many shards each has the smallest table.
    const map = { map: { groups: { length: 1_000 } } }
    const host = { timers: this.time.timers, turn: { at: () => {} }, map, now }
    this.#barriers = new ShardBarriers(
      host as unknown as BarrierDeps['host'],
      this.#replica as unknown as BarrierDeps['replica'],
      this.clients,
    )
  }

  get barrier(): InvalidationBarrier {
    const barrier = this.#barriers.current
    if (barrier === null) throw new Error('the replica does not lead')
    return barrier
  }

  near(token: string | null = null): TestNear {
    return new TestNear(this.clients, token)
  }

  async pass(ms: number): Promise<void> {
    await this.time.run(ms)
  }

  /** Wins an election. `applyEntry` applies the first entry of the term. */
  elect(): void {
    this.#replica.raft.currentTerm += 1
    this.#replica.isLeader = true
    this.#barriers.roleChanged()
  }

  lead(): this {
    this.elect()
    this.applyEntry()
    return this
  }

  depose(): void {
    this.#replica.isLeader = false
    this.#replica.proposals.leadershipLost()
    this.#barriers.roleChanged()
  }

  /** Applies an entry that no client of this node waits for. */
  applyEntry({ sets = [], evicts = [] }: { sets?: string[]; evicts?: string[] } = {}): void {
    for (const key of sets) this.#set([key])
    for (const key of evicts) this.entries.delete(key)
    this.state.appliedTerm = this.#replica.raft.currentTerm
    this.state.removals = evicts.map((key) => ({ key: bytesOf(key) }))
    this.#barriers.applied()
  }

  /** Applies all that was proposed. */
  commit(): void {
    const { proposals } = this.#replica
    while (proposals.queued) {
      for (const { bytes, requester } of proposals.takeBatch()) {
        const { section } = decodeSection(bytes)
        if (section.kind === 'mark') this.state.isTracked = section.isTracked
        const keys = (section.kind === 'commands' ? section.commands : [])
          .flatMap<{ key: Uint8Array }>((command) =>
            command.op === 'transact' ? command.changes : [command],
          )
          .map(({ key }) => textOf(key))
        this.#set(keys)
        requester.answers(keys.map((key) => this.#answer(key)))
      }
      this.applyEntry()
    }
  }

  /** Proposes a change of one key, or a transaction of several. */
  propose(keys: readonly string[], from: TestNear | null = null): Outcome {
    const condition = { type: 'always' } as const
    const value = { type: 'integer', integer: 1 } as const
    const changes = keys.map((key) => ({ op: 'set', key: bytesOf(key), condition, value, ttl: 0 }) as const)
    const [first] = changes
    if (first === undefined) throw new Error('a write names a key')
    const name = { sequence: 1, notAfter: 1 }
    const command: Command =
      keys.length === 1 ? { ...first, ...name } : { op: 'transact', key: first.key, changes, ...name }
    const session = { group: 1, version: 1 }
    const bytes = encodeSection({ kind: 'commands', group: 1, session, ackedUpTo: 0, commands: [command] })
    const outcome = new Outcome(from)
    const header = validateSection(bytes, { origin: 'client' })
    const requester = this.barrier.write(bytes, header, outcome, from?.client ?? null)
    this.#replica.proposals.enqueue({ bytes, requester })
    return outcome
  }

  write(keys: readonly string[], from: TestNear | null = null): Outcome {
    const outcome = this.propose(keys, from)
    this.commit()
    return outcome
  }

  /** Admits a read, which asks to remember if it comes from a near cache. Returns the function that evaluates it. */
  admit(key: string, from: TestNear | null = null): () => Outcome {
    const outcome = new Outcome(from)
    const caller = from === null ? null : { client: from.client, wantsTracking: true }
    const { answers, refused } = outcome
    const read = this.barrier.read({ keys: [bytesOf(key)], answers, refused }, caller)
    return () => (read.answers([this.#answer(key)]), outcome)
  }

  read(key: string, from: TestNear | null = null): Outcome {
    return this.admit(key, from)()
  }

  /** Reads a page of all slots. */
  scan(prefix: string, kind: Pick<ScanSection, 'returns'> = {}): Outcome {
    const outcome = new Outcome()
    const slots = new Uint8Array(limits.slots / 8).fill(255)
    const scan = { group: 1, slots, prefix: bytesOf(prefix), after: bytesOf(''), limit: 10, ...kind }
    const { answers, refused } = outcome
    this.barrier.read({ keys: [], scan, answers, refused }, null).answers([this.#answer('')])
    return outcome
  }

  #set(keys: readonly string[]): void {
    this.state.lastVersion += 1
    this.changed.set(this.state.lastVersion, keys)
    for (const key of keys) this.entries.set(key, { version: this.state.lastVersion, expiresAt: 0 })
  }

  #answer(key: string): Answer {
    const { clock, lastVersion } = this.state
    const position = { epoch: 1, version: lastVersion, t: clock }
    const entry = this.entries.get(key)
    if (entry === undefined || (entry.expiresAt > 0 && entry.expiresAt <= clock))
      return { type: 'applied', position, result: { type: 'absent' } }
    const { version, expiresAt, length = 0 } = entry
    const value = { type: 'bytes', bytes: new Uint8Array(length) } as const
    return { type: 'applied', position, result: { type: 'entry', version, expiresAt, value } }
  }
}
