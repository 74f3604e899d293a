// The calls on a hash, as Redis commands.
import { MapReply, pairsOf, QuorateError, type Reply } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { Hash } from '../api/collections.ts'
import { checkedIncrement } from '../api/counting.ts'
import { itemsOf, nameWord, pairsIn } from './arguments.ts'
import type { CollectionRunner, CollectionTarget } from './collection-call.ts'
import { CollectionHandle } from './collection-handle.ts'
import type { ElementCodec } from './element-codec.ts'
import { bytesIn, countIn, isPositive, listIn, nameIn, unexpected } from './replies.ts'

export class HashHandle<Value> extends CollectionHandle<[string, Value]> implements Hash<Value> {
  readonly #codec: ElementCodec

  constructor(target: CollectionTarget, runner: CollectionRunner, codec: ElementCodec) {
    super('hash', target, runner)
    this.#codec = codec
  }

  withRunner(runner: CollectionRunner): HashHandle<Value> {
    return new HashHandle(CollectionHandle.targetOf(this), runner, this.#codec)
  }

  get(field: string, options?: unknown): Promise<Value | undefined> {
    return this.runner.run('hash.get', options, () =>
      this.call('read', this.command('hget', [nameWord(field, 'field')]), (reply) =>
        reply === null ? undefined : this.#valueIn(reply),
      ),
    )
  }

  getMany(fields: Iterable<string>, options?: unknown): Promise<Map<string, Value>> {
    return this.runner.run('hash.getMany', options, () => {
      const names = itemsOf(fields, "getMany(['a', 'b'])").map((field) => nameWord(field, 'field'))
      const command = names.length === 0 ? this.sizeCommand() : this.command('hmget', names)
      return this.call('read', command, (reply) => {
        const found = new Map<string, Value>()
        for (const [at, name] of names.entries()) {
          const value = listIn(reply)[at] ?? null
          if (value !== null) found.set(name, this.#valueIn(value))
        }
        return found
      })
    })
  }

  getAll(options?: unknown): Promise<Map<string, Value>> {
    return this.runner.run('hash.getAll', options, () =>
      this.call(
        'read',
        this.command('hgetall'),
        (reply) => new Map(this.#entriesIn(reply instanceof MapReply ? reply.entries : unexpected())),
      ),
    )
  }

  has(field: string, options?: unknown): Promise<boolean> {
    return this.runner.run('hash.has', options, () =>
      this.call('read', this.command('hexists', [nameWord(field, 'field')]), isPositive),
    )
  }

  set(field: string, value: Value, options?: unknown): Promise<boolean> {
    return this.runner.run('hash.set', options, () =>
      this.call(
        'addition',
        this.command('hset', [nameWord(field, 'field'), this.#codec.encode(value)]),
        isPositive,
      ),
    )
  }

  setMany(entries: Iterable<readonly [string, Value]>, options?: unknown): Promise<number> {
    return this.runner.run('hash.setMany', options, () => {
      const pairs = pairsIn(entries, 'setMany(Object.entries({ a: 1, b: 2 }))')
      return this.additions(
        'hset',
        pairs.flatMap(([field, value]) => [nameWord(field, 'field'), this.#codec.encode(value)]),
      )
    })
  }

  incr(field: string, by = 1, options?: unknown): Promise<number> {
    return this.runner.run('hash.incr', options, () => {
      // Another codec would misread the digits, as MessagePack takes `5` for 53.
      if (this.#codec.format === null) throw argumentInvalid('incr needs a hash with the codec json or text')
      return this.call(
        'addition',
        this.command('hincrby', [nameWord(field, 'field'), String(checkedIncrement(by))]),
        sumIn,
      )
    })
  }

  del(field: string, options?: unknown): Promise<boolean> {
    return this.runner.run('hash.del', options, () =>
      this.call('removal', this.command('hdel', [nameWord(field, 'field')]), isPositive),
    )
  }

  async *[Symbol.asyncIterator](): AsyncIterator<[string, Value]> {
    for await (const page of this.scan('hscan', (found) => this.#entriesIn(pairsOf(found)))) yield* page
  }

  #valueIn(reply: Reply): Value {
    return this.#codec.decode(bytesIn(reply)) as Value
  }

  #entriesIn(pairs: MapReply['entries']): [string, Value][] {
    return pairs.map(([field, value]) => [nameIn(field), this.#valueIn(value)])
  }
}

/** Redis counts up to 64 bits, so the sum has been stored. */
function sumIn(reply: Reply): number {
  if (typeof reply !== 'bigint') return countIn(reply)
  throw new QuorateError('OVERFLOW', 'unknown', 'the sum was stored, but is not a safe integer', {
    hint: "read the field with { codec: 'text' }",
  })
}
