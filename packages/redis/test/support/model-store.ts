// A store in memory for the tests of transactions. It keeps the history of each slot, and lets a test interfere before each operation.
import {
  type Change,
  type Key,
  type OperationEvent,
  type OperationOptions,
  QuorateError,
} from '@quorate/client'
import { decodeStored, programLimitError, ProgramRunner } from '@quorate/redis-commands'
import {
  type DatabaseCount,
  databaseOfKey,
  encodeLimitError,
  isDataKind,
  keyKindOf,
  type KeyRange,
  type ListedPage,
  type Program,
  type ProgramResult,
  requireAllKeys,
  slotOf,
  type Value,
} from '@quorate/protocol'
import { hasSlot } from '../../src/cluster/topology.ts'
import { redisCodec } from '../../src/keyspace/codec.ts'

export type State = ReadonlyMap<string, unknown>
/** How an operation fails: before it takes effect, or with an unknown outcome before or after. */
export type Fault = 'refused' | 'request lost' | 'answer lost'

export const slotOfName = (name: string): number => slotOf(Buffer.from(name, 'latin1'))
const nameOf = (key: Key = ''): string => Buffer.from(key).toString('latin1')

const storedOf = (value: unknown): Value =>
  typeof value === 'number'
    ? { type: 'integer', integer: value }
    : { type: 'bytes', bytes: Uint8Array.from(redisCodec.encode(value ?? null)) }

/** Where read-only programs run. With `port`, the store refuses them as if they had yielded. */
export const places = ['leader', 'port'] as const

const runner = new ProgramRunner()

export class ModelStore {
  readonly #place: (typeof places)[number]
  /** Called before each operation. */
  interfere: () => Fault | null = () => null
  /** Every state so far. */
  readonly history: State[] = [new Map()]
  /** The writes of the port, each with the index of the state that it made. */
  readonly commits: { readonly slot: number; readonly at: number }[] = []
  readonly failedSlots = new Set<number>()
  readonly #versions = new Map<string, number>()

  constructor(place: (typeof places)[number] = 'leader') {
    this.#place = place
  }

  get state(): State {
    return this.history.at(-1) ?? new Map()
  }

  /** Changes keys at one moment; undefined deletes a key. */
  write(values: readonly (readonly [string, unknown])[]): void {
    const next = new Map(this.state)
    for (const [name, value] of values) {
      if (value === undefined) next.delete(name)
      else next.set(name, value)
      this.#versions.set(name, value === undefined ? 0 : this.history.length)
    }
    this.history.push(next)
  }

  getEntry(key: Buffer, { observer }: OperationOptions = {}) {
    return this.#operate(key, () => {
      const [value, version] = [this.state.get(nameOf(key)), this.#versionOf(key)]
      const position = { epoch: 1, version: this.history.length - 1, t: 0 }
      const stored = storedOf(value)
      const result =
        version === 0 ? { type: 'miss' } : { type: 'entry', version, expiresAt: 0, value: stored }
      observer?.({ position, result } as OperationEvent)
      return version === 0 ? undefined : { value, version, expiresAt: undefined }
    })
  }

  async get(key: Buffer) {
    return (await this.getEntry(key))?.value
  }

  set(key: Buffer, value: unknown, options: Pick<Change, 'ifAbsent'> = {}) {
    return this.transact([{ op: 'set', key, value, ...options }])
  }

  del(key: Buffer) {
    return this.#operate(key, () => {
      const existed = this.#versionOf(key) > 0
      this.#commit([{ op: 'del', key }])
      return existed
    })
  }

  async delMany(keys: readonly Buffer[]) {
    const ends = keys.map(async (key) => [key, await this.del(key).catch((error: unknown) => error)] as const)
    return requireAllKeys(new Map(await Promise.all(ends)))
  }

  transact(changes: readonly Change[]) {
    if (new Set(changes.map(({ key }) => slotOf(key as Buffer))).size !== 1)
      throw new Error('a transaction needs keys of one slot')
    return this.#operate(changes[0]?.key, () => {
      const applied = changes.every(({ key, ifAbsent, ifPresent, ifVersion }) => {
        const version = this.#versionOf(key)
        return (ifVersion ?? version) === version && (version === 0 ? ifPresent : ifAbsent) !== true
      })
      if (applied) this.#commit(changes)
      return { applied, version: this.history.length - 1 }
    })
  }

  /** Each slot is a shard of its own, so that its programs fail by themselves. */
  shardOf(slot: number): number {
    return slot
  }

  async runProgram({ key, body, isReadOnly }: Program): Promise<ProgramResult> {
    if (this.#place === 'port' && isReadOnly)
      return {
        type: 'program',
        status: 'tooLarge',
        reply: encodeLimitError(programLimitError('read_only_work')),
      }
    return this.#operate(key, (): ProgramResult => {
      const run = runner.run(body, {
        now: 0,
        slot: slotOf(key),
        isReadOnly,
        collectionBytesMax: Infinity,
        pageBytes: 2_048,
        read: (one) =>
          this.#versionOf(one) === 0
            ? null
            : {
                value: storedOf(this.state.get(nameOf(one))),
                version: this.#versionOf(one),
                expiresAt: 0,
                pinned: false,
              },
        may: () => true,
        receivers: () => 0,
        random: () => 0,
      })
      let step = run.next()
      while (step.done !== true) step = run.next()
      const { reply, effects } = step.value
      if (effects.length > 0)
        this.#commit(
          effects.map((effect) =>
            effect.op === 'put'
              ? { op: 'set', key: effect.key, value: decodeStored(effect.value) }
              : { op: effect.op === 'delete' ? 'del' : 'check', key: effect.key },
          ),
        )
      return { type: 'program', status: 'replied', reply }
    })
  }

  async *scanKeys({ prefix, slots }: KeyRange): AsyncGenerator<ListedPage> {
    const keys = [...this.state]
      .filter(([name]) => name.startsWith(nameOf(prefix)) && hasSlot(slots, slotOfName(name)))
      .map(([name, value]) => {
        const key = Buffer.from(name, 'latin1')
        return { key, kind: keyKindOf(key, storedOf(value)), isExpiring: false }
      })
    yield { keys, examined: keys.length, next: null, listedUpTo: null }
  }

  async countKeys({ prefix, slots }: KeyRange): Promise<DatabaseCount[] | null> {
    const counts = new Map<number, number>()
    for await (const { keys } of this.scanKeys({ prefix, slots }))
      for (const { key, kind } of keys)
        if (isDataKind(kind)) counts.set(databaseOfKey(key), (counts.get(databaseOfKey(key)) ?? 0) + 1)
    return [...counts].map(([database, keys]) => ({ database, keys, expiring: 0, isExact: true }))
  }

  #versionOf(key: Key | undefined): number {
    return this.#versions.get(nameOf(key)) ?? 0
  }

  #commit(changes: readonly Change[]): void {
    this.commits.push({ slot: slotOfName(nameOf(changes[0]?.key)), at: this.history.length })
    const written = changes.filter(({ op }) => op !== 'check')
    this.write(
      written.map((change) => [
        nameOf(change.key),
        'value' in change ? decodeStored(storedOf(change.value)) : undefined,
      ]),
    )
  }

  async #operate<Result>(key: Key | undefined, operation: () => Result): Promise<Result> {
    await Promise.resolve()
    const fault = this.interfere()
    if (fault === null) return operation()
    this.failedSlots.add(slotOfName(nameOf(key)))
    if (fault === 'answer lost') operation()
    throw new QuorateError('TIMEOUT', fault === 'refused' ? 'not-done' : 'unknown', fault)
  }
}
