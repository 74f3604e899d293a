// The watches of the store in memory. It keeps every change, so a cursor is a place in that list, and there is never a gap.
import type { WatchEvent, WatchOptions, WatchTarget } from '@quorate/client'
import type { GoneEvent, SetEvent } from '../../src/shared/check/watch/stream.ts'

type Change = GoneEvent | (Omit<SetEvent, 'hasTtl'> & { readonly ttl?: number })

export class MemoryWatches {
  isUsed = false
  readonly #log: { readonly change: Change; readonly isRenewal: boolean }[] = []
  readonly #sleepers: (() => void)[] = []

  emit(change: Change, isRenewal = false): void {
    this.#log.push({ change, isRenewal })
    this.#wake()
  }

  watch(target: WatchTarget, options: WatchOptions): AsyncIterable<WatchEvent> {
    this.isUsed = true
    options.signal?.addEventListener('abort', this.#wake)
    const start = options.current === true ? [0, this.#log.length] : [this.#log.length, -1]
    const [from = 0, scanEnd = -1] = options.cursor?.split('/').map(Number) ?? start
    return Object.assign(this.#events(target, options, from, scanEnd), { ready: Promise.resolve() })
  }

  /** The entries of `current` are the last changes of their keys before `scanEnd`, so that a cursor also works among them. */
  async *#events(
    target: WatchTarget,
    options: WatchOptions,
    from: number,
    scanEnd: number,
  ): AsyncGenerator<WatchEvent> {
    for (let at = from; ; at += 1) {
      if (at === scanEnd) yield { type: 'current' }
      if (at === this.#log.length && options.signal?.aborted !== true)
        await new Promise<void>((resolve) => void this.#sleepers.push(resolve))
      const { change, isRenewal } = this.#log[at] ?? {}
      if (change === undefined) return
      const { key } = change
      const isDelivered =
        at < scanEnd
          ? change.type === 'set' &&
            !this.#log.slice(at + 1, scanEnd).some((later) => later.change.key === key)
          : options.renewals === true || !isRenewal
      if (isDelivered && (target.key === undefined ? key.startsWith(target.prefix) : key === target.key))
        yield { ...change, cursor: `${at + 1}/${scanEnd}` }
    }
  }

  readonly #wake = (): void => {
    for (const wake of this.#sleepers.splice(0)) wake()
  }
}
