// The calls on a list, as Redis commands.
import { QuorateError, type Reply } from '@quorate/protocol'
import type { List } from '../api/collections.ts'
import { itemsOf, rangeWords } from './arguments.ts'
import type { CollectionCall, CollectionRunner, CollectionTarget } from './collection-call.ts'
import { CollectionHandle, PageSize } from './collection-handle.ts'
import type { ElementCodec } from './element-codec.ts'
import { bytesIn, countIn, listIn } from './replies.ts'

/** A page of an iteration begins with up to this many values of the previous page, which show whether the indexes have changed. */
const OVERLAP_MAX = 16

export class ListHandle<Value> extends CollectionHandle<Value> implements List<Value> {
  readonly #codec: ElementCodec

  constructor(target: CollectionTarget, runner: CollectionRunner, codec: ElementCodec) {
    super('list', target, runner)
    this.#codec = codec
  }

  withRunner(runner: CollectionRunner): ListHandle<Value> {
    return new ListHandle(CollectionHandle.targetOf(this), runner, this.#codec)
  }

  push(value: Value, options?: unknown): Promise<number> {
    return this.runner.run('list.push', options, () => this.additions('rpush', [this.#codec.encode(value)]))
  }

  pushMany(values: Iterable<Value>, options?: unknown): Promise<number> {
    return this.runner.run('list.pushMany', options, () =>
      this.additions(
        'rpush',
        itemsOf(values, "pushMany(['a', 'b'])").map((value) => this.#codec.encode(value)),
      ),
    )
  }

  unshift(value: Value, options?: unknown): Promise<number> {
    return this.runner.run('list.unshift', options, () =>
      this.additions('lpush', [this.#codec.encode(value)]),
    )
  }

  shift(options?: unknown): Promise<Value | undefined> {
    return this.runner.run('list.shift', options, () => this.#pop('lpop'))
  }

  pop(options?: unknown): Promise<Value | undefined> {
    return this.runner.run('list.pop', options, () => this.#pop('rpop'))
  }

  #pop(name: 'lpop' | 'rpop'): CollectionCall<Value | undefined> {
    const { format } = this.#codec
    const command = format === null ? this.command(name) : this.command('popvalue', [name, format])
    return this.call('pop', command, (reply) => (reply === null ? undefined : this.#popped(bytesIn(reply))))
  }

  #popped(bytes: Buffer): Value {
    try {
      return this.#valueIn(bytes)
    } catch {
      throw new QuorateError(
        'VALUE_INVALID',
        'unknown',
        'a value was removed from the list, but cannot be decoded with this codec',
        {
          hint: "the error's cause has the bytes of the value",
          cause: new Uint8Array(bytes),
        },
      )
    }
  }

  del(value: Value, options?: unknown): Promise<number> {
    return this.runner.run('list.del', options, () =>
      this.call('removal', this.command('lrem', ['0', this.#codec.encode(value)]), countIn),
    )
  }

  range(start: number, stop: number, options?: unknown): Promise<Value[]> {
    return this.runner.run('list.range', options, () =>
      this.call('read', this.command('lrange', rangeWords(start, stop)), (reply) =>
        listIn(reply).map(this.#valueIn),
      ),
    )
  }

  trim(start: number, stop: number, options?: unknown): Promise<void> {
    return this.runner.run('list.trim', options, () =>
      this.call('removal', this.command('ltrim', rangeWords(start, stop)), () => undefined),
    )
  }

  async *[Symbol.asyncIterator](): AsyncIterator<Value> {
    const size = new PageSize()
    let overlap: readonly Buffer[] = []
    const pageIn = (reply: Reply): { stored: Buffer[]; values: Value[] } => {
      const stored = listIn(reply).map(bytesIn)
      if (overlap.some((bytes, at) => stored[at]?.equals(bytes) !== true)) throw indexesChanged()
      return { stored, values: stored.slice(overlap.length).map(this.#valueIn) }
    }
    for (let index = 0; ;) {
      const { stored, values } = await size.fitting((count) =>
        this.page(this.command('lrange', rangeWords(index - overlap.length, index + count - 1)), pageIn),
      )
      yield* values
      if (values.length < size.count) return
      index += values.length
      size.adapt(stored)
      overlap = stored.slice(-Math.min(OVERLAP_MAX, size.count))
    }
  }

  readonly #valueIn = (reply: Reply): Value => this.#codec.decode(bytesIn(reply)) as Value
}

const indexesChanged = (): QuorateError =>
  new QuorateError(
    'CONFLICT',
    'not-done',
    'values were added or removed before the position of the iteration',
    {
      hint: 'read the list with range(0, -1), which shows one moment',
    },
  )
