// Tells the model of one call about the other calls of the program.
import { currentWindow } from './execution.ts'
import type { RecordedCall, Span, UserFunction } from './program.ts'

interface Invalidation extends Span {
  readonly client: string
  readonly names: (tag: string) => boolean
  readonly isSoft: boolean
  /** Whether it has resolved before the current step can have begun. */
  readonly hasResolved: boolean
}

export class Surroundings {
  /** The calls of `close` of the call's client. */
  readonly closes: readonly RecordedCall[]
  /** Whether `close({ timeout: 0 })` may have ended the call or its background work. */
  readonly mayBeAborted: boolean
  readonly #call: RecordedCall
  readonly #calls: readonly RecordedCall[]

  constructor(call: RecordedCall, calls: readonly RecordedCall[]) {
    this.#call = call
    this.#calls = calls
    this.closes = calls.filter(({ client, method }) => client === call.client && method === 'close')
    this.mayBeAborted = this.closes.some(
      ({ from, to, options }) => options.timeout === 0 && from < call.quietAt && call.from < to,
    )
  }

  isClosing(): boolean {
    return this.closes.some(({ from }) => from < currentWindow().to)
  }

  /** Whether the program flushes the call's database. */
  hasFlush(): boolean {
    const isFlush = ({ method, keyspace }: RecordedCall): boolean =>
      method === 'FLUSHDB' || (method === 'clear' && !keyspace)
    return (
      this.#call.inDatabase === true && this.#calls.some((call) => call.inDatabase === true && isFlush(call))
    )
  }

  /** Whether another call may use one of the keys during this call. Calls without keys, such as `clear` and ticks, use all. */
  hasRival(keys: readonly string[]): boolean {
    const call = this.#call
    // A call on a collection has no background work.
    const endOf = ({ on, events, to, quietAt }: RecordedCall): number =>
      on && events[0]?.name === 'resolved' ? to : quietAt
    return this.#calls.some(
      (other) =>
        other !== call &&
        other.from < call.to &&
        endOf(other) > call.from &&
        keys.some((key) => other.keys.length === 0 || other.keys.includes(key)),
    )
  }

  /** Returns the invalidations of the call's scope that can have begun before the current step. */
  invalidations(): Invalidation[] {
    const window = currentWindow()
    return this.#calls.flatMap(
      ({ client, method, operand, options, keyspace, inDatabase, events, from, to }) => {
        // A flush of the client's own keys deletes the state of all tags, which may end any tagged entry.
        const isFlush = method === 'FLUSHDB' && inDatabase !== true
        const isOfScope =
          method.startsWith('invalidate') && keyspace?.tagScope === this.#call.keyspace?.tagScope
        if (from > window.to || !(isFlush || isOfScope)) return []
        // The client repeats an invalidation that has failed.
        const endsAt = events[0]?.name === 'resolved' ? to : Infinity
        const names = (tag: string): boolean => (operand as string[] | undefined)?.includes(tag) ?? true
        return {
          client,
          names,
          from,
          to: endsAt,
          isSoft: options.stale === true,
          hasResolved: !isFlush && endsAt < window.from,
        }
      },
    )
  }

  /** Returns the call of `moment` that has resolved with the text. If several have, nothing was invalidated between them. */
  moment(text: string): Span {
    return this.#calls.findLast(({ events, to }) => to < this.#call.from && events[0]?.value === text) as Span
  }

  /** Whether the key is loaded with a stale window, and also with other options. Such calls may not find each other's lease. */
  hasOtherStaleWindow(): boolean {
    const kindOf = ({ options, keyspace }: RecordedCall): string =>
      String([
        options.staleWhileRevalidate,
        options.staleIfError,
        options.tags,
        keyspace?.tags,
        keyspace?.tagScope,
      ])
    const loads = this.#calls.filter(
      ({ method, keys }) => method === 'getOrSet' && keys[0] === this.#call.keys[0],
    )
    const hasWindow = loads.some(
      ({ options }) => (options.staleWhileRevalidate ?? options.staleIfError) !== undefined,
    )
    return hasWindow && loads.some((other) => kindOf(other) !== kindOf(this.#call))
  }

  /** Returns the loaders that other calls of the client have started for the key during this call. */
  laterLoaders(): UserFunction[] {
    const call = this.#call
    const isOfKey = ({ method, client, inDatabase, keys }: RecordedCall): boolean =>
      method === 'getOrSet' &&
      client === call.client &&
      inDatabase === call.inDatabase &&
      keys[0] === call.keys[0]
    return this.#calls
      .filter((other) => other !== call && isOfKey(other))
      .filter(({ events }) =>
        events.some(({ name, at }) => name === 'entered' && at > call.from && at < call.to),
      )
      .map(({ fn = {} }) => fn)
  }
}
