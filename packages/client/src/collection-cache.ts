// Opens the collections of a cache, and runs their calls outside a transaction.
import { bufferOf, encodeProgram } from '@quorate/protocol'
import { argumentInvalid } from './api/argument-invalid.ts'
import type {
  CollectionOptions,
  Collections,
  Hash,
  List,
  SortedSet,
  StringSet,
  ValueCollectionOptions,
} from './api/collections.ts'
import type { CommandRunner } from './api/counting.ts'
import type { Duration } from './api/duration.ts'
import { keyBytes } from './api/key.ts'
import { namedError } from './api/named-error.ts'
import { checkOptions } from './api/option-rules.ts'
import type { Key } from './api/options.ts'
import { ttlOf } from './api/ttl.ts'
import { decodePolicyOf, type QuorateCacheOptions } from './cache-options.ts'
import { unlessClosing } from './closing.ts'
import {
  type CollectionCall,
  type CollectionRunner,
  type CollectionTarget,
  optionRuleOf,
} from './collections/collection-call.ts'
import { type ElementCodec, elementsWith, jsonElements, textElements } from './collections/element-codec.ts'
import { HashHandle } from './collections/hash.ts'
import { ListHandle } from './collections/list.ts'
import { succeeded } from './collections/replies.ts'
import { SortedSetHandle } from './collections/sorted-set.ts'
import { StringSetHandle } from './collections/string-set.ts'
import { ConflictGuard } from './compound/conflict-guard.ts'
import { traceCall } from './observe/call-tracing.ts'
import type { CollectionMethod } from './observe/traces.ts'
import { RawCache } from './raw-cache.ts'
import { valueSettings } from './values/settings.ts'

const none = {} as const

export abstract class CollectionCache extends RawCache implements Collections {
  readonly #options: QuorateCacheOptions

  constructor(options: QuorateCacheOptions, commands: CommandRunner) {
    super(options, commands)
    this.#options = options
  }

  sortedSet(key: Key, options?: CollectionOptions<Duration>): SortedSet {
    return this.#open('sortedSet', key, options, (target, runner) => new SortedSetHandle(target, runner))
  }

  list<Value>(key: Key, options?: ValueCollectionOptions<Duration>): List<Value> {
    return this.#open(
      'list',
      key,
      options,
      (target, runner) => new ListHandle(target, runner, this.#codecOf(options)),
    )
  }

  hash<Value>(key: Key, options?: ValueCollectionOptions<Duration>): Hash<Value> {
    return this.#open(
      'hash',
      key,
      options,
      (target, runner) => new HashHandle(target, runner, this.#codecOf(options)),
    )
  }

  stringSet(key: Key, options?: CollectionOptions<Duration>): StringSet {
    return this.#open('stringSet', key, options, (target, runner) => new StringSetHandle(target, runner))
  }

  #open<Handle>(
    type: keyof Collections,
    key: Key,
    options: CollectionOptions<Duration> | undefined,
    create: (target: CollectionTarget, runner: CollectionRunner) => Handle,
  ): Handle {
    try {
      // An invalidation would leave the collection as it is.
      if ((this.#options.tags?.length ?? 0) > 0)
        throw argumentInvalid('a keyspace with tags has no collections', 'use a keyspace without tags')
      checkOptions(options, type)
      const stored = bufferOf(keyBytes(key))
      const name = typeof key === 'string' ? key : new Uint8Array(stored)
      const target = { cache: this, key: stored, name, ttl: ttlOf(options ?? none) }
      return create(target, new DirectRunner(this.#options, target))
    } catch (error) {
      throw namedError(error, type, key)
    }
  }

  #codecOf({ codec = 'json' }: ValueCollectionOptions<Duration> = none): ElementCodec {
    if (codec === 'json') return jsonElements
    if (codec === 'text') return textElements
    const settings = valueSettings({ codec }, this.#options)
    return elementsWith(settings.codec, decodePolicyOf({ ...this.#options, ...settings }).codec)
  }
}

class DirectRunner implements CollectionRunner {
  readonly #options: QuorateCacheOptions
  readonly #keys: readonly [Uint8Array]
  readonly #name: Key

  constructor(options: QuorateCacheOptions, { key, name }: CollectionTarget) {
    this.#options = options
    this.#keys = [key]
    this.#name = name
  }

  run<Result>(
    method: CollectionMethod,
    options: unknown,
    build: () => CollectionCall<Result>,
  ): Promise<Result> {
    const start = async (): Promise<Result> => {
      try {
        checkOptions(options, optionRuleOf(method))
        const { kind, commands, resultOf } = build()
        if (kind !== 'read') ConflictGuard.checkWrite(this.#options.transactions, this.#keys[0])
        const isTransaction = commands.length > 1
        const body = encodeProgram({ commands, isTransaction, abortsOnError: isTransaction }, true)
        const operation = {
          body,
          isReadOnly: kind === 'read',
          isAddition: kind === 'addition',
          keys: this.#keys,
        }
        const [reply] = await this.#options.operations.runProgram(operation, options ?? none)
        return resultOf(succeeded(reply))
      } catch (error) {
        throw namedError(error, method, this.#name)
      }
    }
    return traceCall(method, this.#name, unlessClosing(this.#options, start), this.#options.database)
  }
}
