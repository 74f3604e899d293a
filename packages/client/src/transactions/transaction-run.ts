// One run of a transaction's function: the `tx` that it gets, and the changes that result.
import {
  fieldsCheckCommand,
  KeyMap,
  limits,
  type ProgramCommand,
  type TransactionChange,
  nativeCommand,
  bufferOf,
  type QuorateError,
} from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { checkedIncrement, sumOf } from '../api/counting.ts'
import type { Duration } from '../api/duration.ts'
import { keyName } from '../api/key.ts'
import { namedError } from '../api/named-error.ts'
import { checkOptions } from '../api/option-rules.ts'
import { checkedFlag, type Key, type OperationOptions } from '../api/options.ts'
import { type Entry, expiryOf } from '../api/results.ts'
import { withOwnValue } from '../api/set-body.ts'
import { inWireOrder, severalSlots, tooManyBytes, TRANSACTION_BYTES_MAX } from '../api/transact.ts'
import type { Transaction, TransactionSetOptions } from '../api/transaction.ts'
import { checkedTtl, ttlOf } from '../api/ttl.ts'
import {
  type CollectionCall,
  type CollectionRunner,
  type CollectionTarget,
  optionRuleOf,
} from '../collections/collection-call.ts'
import { CollectionHandle } from '../collections/collection-handle.ts'
import { succeeded } from '../collections/replies.ts'
import type { KeyUses } from '../compound/update-queue.ts'
import { encodeUserValue } from '../values/value.ts'
import {
  afterWrite,
  bufferedSet,
  type BufferedWrite,
  changeOf,
  combined,
  needsRead,
} from './buffered-write.ts'
import type { TransactionRead, ReadSet } from './read-set.ts'
import type { Commit } from './requests.ts'
import { decodeStored, type StoredEntry } from './stored-entry.ts'
import { isKeyspace, type TransactionKey, type TransactionKeys } from './transaction-keys.ts'

interface UsedKey {
  readonly name: string
  readonly key: Uint8Array
  read: TransactionRead | null
  write: BufferedWrite | null
  /** The changes of the key's collection, and any later `del` or `touch`. They apply after `write`. Null if there are none. */
  commands: ProgramCommand[] | null
  /** An `incr` that waits for the stored entry, and the later calls on the key, in their order. Otherwise empty. */
  readonly waiting: ((stored: StoredEntry) => void)[]
}

/** A call of `tx`. `rest` has the arguments after the key. */
type Method<T> = (used: UsedKey, key: TransactionKey, rest: readonly unknown[]) => T

const ignore = (): void => undefined

export class TransactionRun {
  /** Its methods need no `this`, so that a function can destructure them. */
  readonly tx: Transaction = {
    get: (...given: unknown[]) => this.#read(given, 0, (used, key) => this.#fetch(used, key, false)),
    getEntry: (...given: unknown[]) => this.#read(given, 0, (used, key) => this.#fetch(used, key, true)),
    set: (...given: unknown[]) => this.#call(given, 2, set),
    incr: (...given: unknown[]) => this.#read(given, 2, (used, key, rest) => this.#count(used, key, rest)),
    del: (...given: unknown[]) => this.#call(given, 0, del),
    touch: (...given: unknown[]) => this.#call(given, 1, touch),
    on: (collection: unknown) => this.#on(collection),
  } as Transaction

  readonly #keys: TransactionKeys
  readonly #reads: ReadSet
  readonly #used = new KeyMap<string, UsedKey>()
  #readBytes = 0
  #pendingReads = 0
  #hasEnded = false
  /** The first error of a call. Without the rest of its writes, the function's result is not what its author meant. */
  #failure: { readonly error: unknown } | null = null

  constructor(keys: TransactionKeys, reads: ReadSet) {
    this.#keys = keys
    this.#reads = reads
  }

  /** Refuses all further calls. */
  end(): void {
    if (this.#pendingReads > 0 && !this.#hasEnded)
      this.#failure ??= { error: argumentInvalid('the function has returned before its reads', AWAIT_HINT) }
    this.#hasEnded = true
  }

  /** @throws the first error of a call. */
  check(): void {
    if (this.#failure !== null) throw this.#failure.error
  }

  hasRead(name: string): boolean {
    return (this.#used.get(name)?.read ?? null) !== null
  }

  /** Reads the keys whose change depends on their entry, although the function has not read them. Returns null if there are none. */
  completeReads(): Promise<unknown> | null {
    const reads: Promise<unknown>[] = []
    for (const used of this.#used.values())
      if (used.read === null && needsRead(used.write)) reads.push(this.#stored(used))
    return reads.length === 0 ? null : Promise.all(reads)
  }

  /** Returns null if nothing was written. @throws QuorateError `VALUE_TOO_LARGE`, `not-done`. */
  commit(): Commit | null {
    const changes: TransactionChange[] = []
    const writtenKeys: Uint8Array[] = []
    const checks: ProgramCommand[] = []
    let commands: ProgramCommand[] = []
    for (const used of this.#used.values()) {
      const stored = used.read?.stored ?? null
      const change = changeOf(used.key, stored, used.write)
      changes.push(change)
      if (change.op !== 'check' || used.commands !== null) writtenKeys.push(used.key)
      if (stored?.liveFields !== undefined) checks.push(fieldsCheckCommand(used.key, stored.liveFields))
      // The commands of a collection stay together, because the leader adds only neighbours in one pass.
      if (used.commands !== null) commands = commands.concat(used.commands)
    }
    return writtenKeys.length === 0 ? null : { changes: inWireOrder(changes), writtenKeys, checks, commands }
  }

  /** A key that was not read cannot make the commit fail, so it needs no turn. */
  uses(): KeyUses {
    const uses = new KeyMap<string, boolean>()
    for (const { name, read, write, commands } of this.#used.values())
      if (read !== null) uses.set(name, write !== null || commands !== null)
    return uses
  }

  #call<T>(given: readonly unknown[], restMax: number, method: Method<T>): T {
    const [first] = given
    const keyspace = isKeyspace(first) ? first : null
    const keyAt = keyspace === null ? 0 : 1
    try {
      const key = this.#admitted(keyspace, given[keyAt] as Key)
      const rest = given.slice(keyAt + 1)
      if (rest[restMax] !== undefined)
        throw argumentInvalid('of the calls of tx, only set and incr take options', OPTIONS_HINT)
      return method(this.#use(key.bytes), key, rest)
    } catch (error) {
      throw this.#failed(error, given[keyAt])
    }
  }

  #admitted(keyspace: object | null, given: Key): TransactionKey {
    if (this.#hasEnded) throw argumentInvalid('tx was used after its function had ended', AWAIT_HINT)
    const key = this.#keys.resolve(keyspace, given)
    if (!this.#reads.admits(key, this.#used.size === 0)) throw severalSlots()
    return key
  }

  #on(collection: unknown): unknown {
    if (!(collection instanceof CollectionHandle))
      throw this.#failed(
        argumentInvalid('tx.on takes a collection', 'pass the result of sortedSet, list, hash or stringSet'),
        undefined,
      )
    const target = CollectionHandle.targetOf(collection)
    const run: CollectionRunner['run'] = (method, options, build) => {
      try {
        checkOptions(options, optionRuleOf(method))
        const { timeout, signal, observer } = (options ?? {}) as OperationOptions
        if ((timeout ?? signal ?? observer) !== undefined)
          throw argumentInvalid('a call of tx takes no timeout, signal or observer', OPTIONS_HINT)
        return this.#callCollection(target, build())
      } catch (error) {
        throw this.#failed(error, target.name)
      }
    }
    return collection.withRunner({ run })
  }

  /** A change returns nothing, as `InTransaction` says. */
  #callCollection<Result>(
    target: CollectionTarget,
    { kind, commands, resultOf }: CollectionCall<Result>,
  ): Promise<Result> {
    const used = this.#use(this.#admitted(target.cache, target.key).bytes)
    if (kind === 'pop')
      throw argumentInvalid('a transaction cannot shift or pop', 'read with range, and then trim')
    if (kind !== 'read') return void (used.commands ??= []).push(...commands) as never
    const read = async (): Promise<Result> => {
      if (used.write !== null || used.commands !== null || used.waiting.length > 0) throw readAfterChange()
      used.read ??= this.#reads.use(used.name, used.key)
      return resultOf(succeeded(await this.#reads.replyTo(commands[0], used.read)))
    }
    const result = this.#pending(read(), target.name)
    result.catch(ignore)
    return result
  }

  #failed(thrown: unknown, key: unknown): unknown {
    const error = namedError(thrown, 'transaction', key as Key)
    if (!this.#hasEnded) this.#failure ??= { error }
    return error
  }

  #use(key: Uint8Array): UsedKey {
    const name = keyName(key)
    const known = this.#used.get(name)
    if (known !== undefined) return known
    if (this.#used.size === limits.sectionCommands)
      throw argumentInvalid(`a transaction may read and write at most ${limits.sectionCommands} keys`)
    const used = { name, key, read: null, write: null, commands: null, waiting: [] }
    this.#used.set(name, used)
    return used
  }

  #read(given: readonly unknown[], restMax: number, method: Method<Promise<unknown>>): Promise<unknown> {
    let result: Promise<unknown>
    try {
      result = this.#pending(this.#call(given, restMax, method), given[isKeyspace(given[0]) ? 1 : 0])
    } catch (error) {
      result = Promise.reject(error)
    }
    // A conflict rejects all pending reads, of which the function may await only the first. The run reports the error itself.
    if (!this.#hasEnded) result.catch(ignore)
    return result
  }

  async #pending<T>(read: Promise<T>, key: unknown): Promise<T> {
    this.#pendingReads += 1
    try {
      return await read
    } catch (error) {
      throw this.#failed(error, key)
    } finally {
      this.#pendingReads -= 1
    }
  }

  async #fetch(used: UsedKey, { settings }: TransactionKey, isEntry: boolean): Promise<unknown> {
    if (used.commands !== null) throw readAfterChange()
    // A write that the function makes while this read is pending comes after it.
    const write = used.waiting.length === 0 ? used.write : await this.#inTurn(used, () => used.write)
    if (write?.op === 'del') return undefined
    if (write?.op === 'set' && !isEntry) return decodeStored(write.value, settings.reader)
    const { value: stored, version, expiresAt, t } = afterWrite(await this.#stored(used), write)
    const value = stored === null ? undefined : decodeStored(stored, settings.reader)
    if (!isEntry || value === undefined) return value
    return { value, version, ...expiryOf(expiresAt, t) } satisfies Entry
  }

  #count(used: UsedKey, key: TransactionKey, [given = 1, options]: readonly unknown[]): Promise<number> {
    if (used.commands !== null) throw readAfterChange()
    const by = checkedIncrement(given as number)
    checkOptions(options, 'tx.incr')
    const ttl = ttlOf(options ?? {}) || (key.ttl ?? 0)
    return this.#inTurn(used, (stored) => {
      const { value } = afterWrite(stored, used.write)
      const integer = sumOf(value, by)
      const write = bufferedSet({ type: 'integer', integer }, value === null ? ttl : 0, undefined)
      used.write = combined(used.write, write)
      return integer
    })
  }

  /** Runs `step` once the stored entry is known, after the function's earlier calls on the key and before its later calls. */
  async #inTurn<T>(used: UsedKey, step: (stored: StoredEntry) => T): Promise<T> {
    const { promise, resolve } = Promise.withResolvers<T>()
    used.waiting.push((stored) => resolve(Promise.try(step, stored)))
    const stored = await this.#stored(used)
    for (const waiting of used.waiting.splice(0)) waiting(stored)
    return promise
  }

  async #stored(used: UsedKey): Promise<StoredEntry> {
    const isFirst = used.read === null
    const stored = await this.#reads.entryOf((used.read ??= this.#reads.use(used.name, used.key)))
    if (isFirst)
      this.#readBytes += used.key.length + (stored.value?.type === 'bytes' ? stored.value.bytes.length : 0)
    if (this.#readBytes > TRANSACTION_BYTES_MAX) throw tooManyBytes(this.#readBytes)
    return stored
  }
}

const AWAIT_HINT = 'await every call of tx inside the function; forEach does not wait for its callbacks'

const OPTIONS_HINT = 'pass timeout and signal to transaction'

/** Only the leader knows what a command makes of a collection, and it runs the command at the commit. */
const readAfterChange = (): QuorateError =>
  argumentInvalid(
    'a transaction cannot read a collection after it has changed that key',
    'read first, and then change',
  )

function buffer(used: UsedKey, write: BufferedWrite): void {
  const add = (): void => void (used.write = combined(used.write, write))
  if (used.waiting.length === 0) add()
  else used.waiting.push(add)
}

const set: Method<void> = (used, { settings, ttl = 0 }, [given, options]) => {
  if (used.commands !== null)
    throw argumentInvalid('a transaction cannot set a key whose collection it has changed')
  checkOptions(options, 'tx.set')
  const own = (options ?? {}) as TransactionSetOptions<Duration>
  const evict = own.evict === undefined ? undefined : checkedFlag(own.evict, 'evict')
  // The codec may reuse its buffer, and the function may change its array before the commit.
  const { value } = withOwnValue({ value: encodeUserValue(given, settings.codec, limits.valueBytes) })
  buffer(used, bufferedSet(value, ttlOf(own) || ttl, evict))
}

const del: Method<void> = (used) => {
  if (used.commands === null) buffer(used, { op: 'del' })
  else used.commands.push(nativeCommand(['del', bufferOf(used.key)]))
}

const touch: Method<void> = (used, _key, [given]) => {
  const ttl = checkedTtl(given as Duration)
  if (used.commands === null) buffer(used, { op: 'touch', ttl })
  else used.commands.push(nativeCommand(['pexpire', bufferOf(used.key), String(ttl)]))
}
