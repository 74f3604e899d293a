// Generates well-formed client frames of the native protocol, with boundary values in their fields.
import {
  type ClientFrame,
  type ClientRequest,
  type Command,
  type CommandBody,
  type Condition,
  encodeSection,
  limits,
  type LockRequest,
  type SessionId,
  type Value,
} from '@quorate/protocol'
import { bytesOf, type FuzzRandom } from './fuzz-random.ts'
import { jsonOf } from './json-strings.ts'

/** The maximum total size of the long lists in one frame. */
const LIST_BYTES_MAX = 4_000_000
const ID = '0123456789abcdef'.repeat(2)

export class FrameGenerator {
  readonly #random: FuzzRandom
  /** An open session on the only shard. Without a session, the node would refuse all writes instead of applying them. */
  readonly #session: SessionId
  readonly #notAfter = Date.now() + 30_000
  #requestId = 0
  #sequence = 0

  constructor(random: FuzzRandom, session: SessionId) {
    this.#random = random
    this.#session = session
  }

  frame(): ClientFrame {
    const random = this.#random
    const requestId = (this.#requestId += 1)
    const group = this.#group()
    return random.oneOf<ClientFrame>(
      () => this.#requests(() => this.#write()),
      () => this.#requests(() => this.#write()),
      () => this.#requests(() => this.#read()),
      () => this.#requests(() => this.#scan()),
      () => ({ type: 'locks', requests: this.#some(limits.lockRequests, 100, () => this.#lock()) }),
      () => ({ type: 'operate', requestId, json: this.#operation() }),
      () => ({ type: 'admin', requestId, request: { action: 'cancel', group, change: this.#positive() } }),
      () => ({ type: 'claims', grants: this.#some(1_000, 30, () => ({ session: this.#session, seal: ID })) }),
      () => ({ type: 'copy', requestId, request: { type: 'begin', group, slots: this.#slots() } }),
      () => ({
        type: 'copy',
        requestId,
        request: { type: random.pick(['next', 'end']), copy: this.#positive() },
      }),
      () => ({ type: 'renew', renewal: this.#positive(), reads: this.#positive() }),
      () => ({ type: 'invalidationAck', upTo: this.#positive() }),
      () => ({ type: 'release', holders: this.#some(limits.releasedHolders, 8, () => this.#positive()) }),
      () => ({
        type: 'readCorrection',
        falseHits: this.#positive(),
        falseMisses: 0,
        unseenMisses: this.#positive(),
      }),
      () => ({ type: 'nodeLink', node: 'n1' }),
      () => this.#watch(),
      () => ({ type: 'unwatch', stream: 1 + random.below(3) }),
    )
  }

  /** Returns 1 to `max` items. */
  #some<Item>(max: number, unitBytes: number, make: () => Item): Item[] {
    return [make(), ...this.#random.many(max - 1, unitBytes, make)]
  }

  #positive(): number {
    return this.#random.pick([1, 1, 2, 1_000, 2 ** 32, 2 ** 52, Number.MAX_SAFE_INTEGER])
  }

  #group(): number {
    return this.#random.chance(0.9) ? this.#session.group : this.#random.pick([2, 1_024, 2 ** 32 - 1])
  }

  #key(): Buffer {
    return bytesOf(`{a}${this.#random.text(limits.keyBytes)}`.slice(0, limits.keyBytes))
  }

  #slots(): Uint8Array {
    return new Uint8Array(limits.slots / 8).fill(this.#random.pick([0xff, 0xff, 0x55, 0x01]))
  }

  /** Returns a frame that repeats one request a random number of times, up to the frame's capacity. */
  #requests(make: () => ClientRequest): ClientFrame {
    const request = make()
    const bytes =
      32 +
      (request.type === 'write'
        ? request.section.length
        : request.type === 'scan'
          ? 4_200
          : request.type === 'program'
            ? request.section.key.length + request.section.body.length
            : request.section.keys.reduce((sum, key) => sum + key.length + 10, 0))
    const requests = this.#some(Math.max(1, Math.floor(LIST_BYTES_MAX / bytes)), bytes, () => ({
      ...request,
      requestId: (this.#requestId += 1),
    }))
    return { type: 'requests', mapEpoch: this.#random.below(3), requests }
  }

  #write(): ClientRequest {
    const session = this.#session
    const { group } = session
    const commands = this.#some(limits.sectionCommands, 100, () => this.#command())
    const section = this.#random.chance(0.9)
      ? encodeSection({ kind: 'commands', group, session, ackedUpTo: 0, commands })
      : encodeSection({ kind: 'openSession', group, notAfter: this.#notAfter })
    return { type: 'write', requestId: 0, group: this.#group(), section }
  }

  #command(): Command {
    const random = this.#random
    const key = this.#key()
    const condition = random.pick<Condition>([
      { type: 'always' },
      { type: 'ifVersion', version: this.#positive() },
    ])
    const ttl = random.pick([1, 60_000, limits.ttlMs])
    const body = random.oneOf<CommandBody>(
      () => ({ op: 'set', value: this.#value(), condition, ttl: random.pick([0, ttl]) }),
      () => ({ op: 'set', value: this.#value(), condition: { type: 'ifAbsent' }, ttl, evict: false }),
      () => ({ op: random.pick(['del', 'persist']), condition }),
      () => ({ op: 'touch', condition, ttl }),
      () => ({ op: 'incr', by: this.#positive() * random.pick([1, -1]) }),
      () => {
        const others = random.many(999, 40, (index) => bytesOf(`{a}-${index}`))
        const value = { type: 'integer', integer: 1 } as const
        return {
          op: 'transact',
          changes: [key, ...others].map((one) => ({ op: 'set', key: one, value, condition, ttl })),
        }
      },
    )
    return { ...body, key, sequence: (this.#sequence += 1), notAfter: this.#notAfter }
  }

  #value(): Value {
    if (this.#random.chance(0.3)) return { type: 'integer', integer: this.#positive() }
    return {
      type: 'bytes',
      bytes: bytesOf(this.#random.text(limits.valueBytes).slice(0, limits.valueBytes)),
    }
  }

  #read(): ClientRequest {
    const keys = this.#some(limits.sectionCommands, 20, () => this.#key())
    const read = { type: 'read', requestId: 0, section: { group: this.#group(), keys } } as const
    return this.#random.pick<ClientRequest>([
      read,
      { ...read, how: { consistency: 'stale', maxAge: this.#random.pick([null, 0, 0.5, 2 ** 52]) } },
      { ...read, how: { consistency: 'lease' }, near: { versions: keys.map(() => 1), wantsTracking: true } },
    ])
  }

  #scan(): ClientRequest {
    const prefix = this.#random.chance(0.5) ? this.#key() : new Uint8Array()
    const limit = this.#random.pick([1, limits.scanEntries])
    const section = { group: this.#group(), slots: this.#slots(), after: new Uint8Array(), prefix, limit }
    const returns = this.#random.pick([null, 'keys', 'counts'] as const)
    return { type: 'scan', requestId: 0, section: returns === null ? section : { ...section, returns } }
  }

  #lock(): LockRequest {
    const random = this.#random
    const common = { number: (this.#requestId += 1), group: this.#group(), key: this.#key() }
    const id = Buffer.from(random.bytes(16)).toString('hex')
    return random.pick<LockRequest>([
      {
        ...common,
        type: 'acquire',
        id,
        ttl: limits.lockTtlMsMin,
        holder: 'a',
        place: 0,
        waits: random.chance(0.5),
      },
      { ...common, type: 'renew', token: this.#positive() },
      { ...common, type: 'release', id },
    ])
  }

  #watch(): ClientFrame {
    const random = this.#random
    const after = { type: 'after', version: this.#positive(), index: random.below(3) } as const
    return {
      type: 'watch',
      stream: 1 + random.below(3),
      group: this.#group(),
      filter: { key: this.#key(), isPrefix: random.chance(0.5), renewals: random.chance(0.5) },
      origin: random.pick([{ type: 'now' }, { type: 'birth' }, after] as const),
      credit: random.pick([1, limits.frameBytes]),
    }
  }

  /** Generates a `view` operation, which parses and plans a change without applying it, so the cluster is unchanged for the next input. */
  #operation(): string {
    const random = this.#random
    const any = (): string => jsonOf(random, limits.operationBytes / 2)
    const change = random.oneOf(
      () =>
        `"${random.pick(['copies', 'maxBytes', 'movesAtOnce', 'leaders', 'preferLeaders', 'drain', 'moves', 'shards', 'tokens'])}":${any()}`,
      () => `"labels":{"n1":{"zone":${any()}}}`,
      () =>
        `"shards":{"do":"${random.pick(['add', 'weight', 'split'])}","shard":1,"count":${any()},"weight":${any()}}`,
      () => `"shards":{"do":"move","to":1,"slots":${any()}}`,
    )
    const json = random.chance(0.8) ? `{"do":"view","change":{${change}}}` : any()
    return bytesOf(json)
      .toString()
      .slice(0, limits.operationBytes / 3)
  }
}
