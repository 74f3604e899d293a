// What the four types of collections share: their commands' key, `size`, `clear`, and the reading of pages.
import { nativeCommand, type ProgramCommand, QuorateError, type Reply } from '@quorate/protocol'
import type { CollectionOf } from '../api/collections.ts'
import type { CollectionCall, CollectionRunner, CollectionTarget } from './collection-call.ts'
import { bytesIn, countIn, listIn } from './replies.ts'

export type Words = readonly (string | Buffer)[]

const sizeCommands = { sortedSet: 'zcard', list: 'llen', hash: 'hlen', stringSet: 'scard' } as const

/** An iteration begins with this many elements in a page, and then aims at `PAGE_BYTES` (512 KiB). */
const PAGE_COUNT_FIRST = 100
const PAGE_COUNT_MAX = 1_000
const PAGE_BYTES = 524_288

export abstract class CollectionHandle<Element> implements CollectionOf<Element> {
  readonly #type: keyof typeof sizeCommands
  readonly #target: CollectionTarget
  readonly #runner: CollectionRunner

  constructor(type: keyof typeof sizeCommands, target: CollectionTarget, runner: CollectionRunner) {
    this.#type = type
    this.#target = target
    this.#runner = runner
  }

  static targetOf(handle: CollectionHandle<unknown>): CollectionTarget {
    return handle.#target
  }

  /** Returns the same collection, whose calls go to another runner. */
  abstract withRunner(runner: CollectionRunner): CollectionHandle<Element>

  abstract [Symbol.asyncIterator](): AsyncIterator<Element>

  size(options?: unknown): Promise<number> {
    return this.#runner.run(`${this.#type}.size`, options, () =>
      this.call('read', this.sizeCommand(), countIn),
    )
  }

  /** Counting first makes the call fail for a key of another type. */
  clear(options?: unknown): Promise<number> {
    return this.#runner.run(`${this.#type}.clear`, options, () => ({
      kind: 'removal',
      commands: [this.sizeCommand(), this.command('del')],
      resultOf: countIn,
    }))
  }

  protected get runner(): CollectionRunner {
    return this.#runner
  }

  protected command(name: string, args: Words = []): ProgramCommand {
    return nativeCommand([name, this.#target.key, ...args])
  }

  protected sizeCommand(): ProgramCommand {
    return this.command(sizeCommands[this.#type])
  }

  protected call<Result>(
    kind: CollectionCall<Result>['kind'],
    command: ProgramCommand,
    resultOf: (reply: Reply) => Result,
  ): CollectionCall<Result> {
    const { ttl } = this.#target
    if (kind !== 'addition' || ttl === 0) return { kind, commands: [command], resultOf }
    return { kind, commands: [command, this.command('pexpire', [String(ttl)])], resultOf }
  }

  /** Redis refuses a command without members. Counting in its place keeps the call's order, and its check of the key's type. */
  protected additions(name: string, args: Words): CollectionCall<number> {
    if (args.length > 0) return this.call('addition', this.command(name, args), countIn)
    return this.call('removal', this.sizeCommand(), this.#type === 'list' ? countIn : () => 0)
  }

  /** Reads one page of an iteration. */
  protected page<Page>(command: ProgramCommand, resultOf: (reply: Reply) => Page): Promise<Page> {
    return this.#runner.run(`${this.#type}.page`, undefined, () => this.call('read', command, resultOf))
  }

  /** Yields the pages of `HSCAN` or `SSCAN`, which limit the size of a page themselves. */
  protected async *scan<Page>(
    name: string,
    resultOf: (found: readonly Reply[]) => Page,
  ): AsyncGenerator<Page> {
    const pageIn = (reply: Reply): [string, Page] => {
      const [next, found] = listIn(reply)
      return [bytesIn(next).toString(), resultOf(listIn(found))]
    }
    let cursor = '0'
    do {
      const command = this.command(name, [cursor, 'count', String(PAGE_COUNT_MAX)])
      const [next, page] = await this.page(command, pageIn)
      cursor = next
      yield page
    } while (cursor !== '0')
  }
}

/** The number of elements for the next page of a list or a sorted set, whose elements may be of any size. */
export class PageSize {
  count: number = PAGE_COUNT_FIRST

  /** Returns what `read` resolves with, and tries again with fewer elements while the page is too large. */
  async fitting<Page>(read: (count: number) => Promise<Page>): Promise<Page> {
    for (;;)
      try {
        return await read(this.count)
      } catch (error) {
        if (this.count === 1 || !(error instanceof QuorateError) || error.code !== 'VALUE_TOO_LARGE')
          throw error
        this.count = Math.ceil(this.count / 10)
      }
  }

  adapt(elements: readonly (Buffer | string)[]): void {
    const bytes = elements.reduce((sum, { length }) => sum + length, 1)
    this.count = Math.max(1, Math.min(Math.floor((elements.length * PAGE_BYTES) / bytes), PAGE_COUNT_MAX))
  }
}
