// A table whose rows are cached with tags, and pages that are built from them.
import type { Cache, GetOrSetOptions } from '../../src/index.ts'

type Entries = Pick<Cache, 'getOrSet' | 'invalidate'>

export class Shop {
  /** How often the loader of each page has run. */
  readonly renders = new Map<string, number>()
  readonly #prices = new Map<number, number>()

  price(id: number): number {
    return this.#prices.get(id) ?? 1
  }

  row(cache: Entries, id: number, options: GetOrSetOptions = {}): Promise<number> {
    return cache.getOrSet(`row:${id}`, () => this.price(id), {
      ttl: 600_000,
      tags: [`row:${id}`],
      ...options,
    })
  }

  page<V>(cache: Entries, key: string, render: () => Promise<V>, options: GetOrSetOptions = {}): Promise<V> {
    const loader = (): Promise<V> => {
      this.renders.set(key, (this.renders.get(key) ?? 0) + 1)
      return render()
    }
    return cache.getOrSet(key, loader, { ttl: 600_000, ...options })
  }

  /** Loads a page with the sum of the rows' prices. */
  total(cache: Entries, key: string, ids: readonly number[], options?: GetOrSetOptions): Promise<number> {
    const sum = async (): Promise<number> =>
      (await Promise.all(ids.map((id) => this.row(cache, id)))).reduce((all, one) => all + one, 0)
    return this.page(cache, key, sum, options)
  }

  /** Raises the row's price by 1, and invalidates its tag. */
  raise(cache: Entries, id: number, options?: Parameters<Cache['invalidate']>[1]): Promise<void> {
    this.#prices.set(id, this.price(id) + 1)
    return cache.invalidate(`row:${id}`, options)
  }
}

export const range = (length: number, from = 0): number[] => Array.from({ length }, (_, at) => from + at)
