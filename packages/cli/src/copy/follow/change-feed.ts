// Collects the names of the keys that change at the source, from `CLIENT TRACKING ... BCAST` at each primary.
//
// Tracking needs no setting at the source, unlike keyspace notifications, and managed servers allow it, unlike PSYNC. It names no database,
// and says nothing of consumer groups or of SWAPDB, which `source-activity.ts` finds instead.
import type { CallOptions } from '@quorate/inspection'
import { KeySet } from '@quorate/protocol'
import { HintedError } from '../../exit-code.ts'
import { disjointPrefixes, isSelected, type PrefixSelection } from '../key-selection.ts'
import { RedisSocket } from '../redis-socket.ts'
import { formatAddress, type RedisUrl } from '../redis-url.ts'
import { KeyError, type RespReply, textOf, textsOf } from '../resp.ts'
import { isTemporaryKey } from '../temporary-key.ts'
import { isTransient, SocketError } from '../transient-failures.ts'
import { BoundedKeys } from './bounded-keys.ts'

const CHANNEL = '__redis__:invalidate'

export class TrackingFeed {
  /** The keys of `changed` that were reported more than once. Emptying the feed begins a new set. */
  repeated: Set<string> = new KeySet()
  readonly #selection: PrefixSelection
  readonly #sockets: RedisSocket[] = []
  readonly #loss = new AbortController()
  /** Each with the time of its first report, on the clock of `performance.now`. */
  readonly #changed = new BoundedKeys<number>()
  #wasFlushed = false

  constructor(selection: PrefixSelection) {
    this.#selection = selection
  }

  /** Aborted once the feed has ended, after which changes go unnoticed. */
  get signal(): AbortSignal {
    return this.#loss.signal
  }

  /** The keys that have changed since they were last taken, oldest first. */
  get changed(): ReadonlyMap<string, number> {
    return this.#changed.entries
  }

  /** True if keys have changed that `changed` does not name. */
  get isIncomplete(): boolean {
    return this.#wasFlushed || this.#changed.hasOverflowed
  }

  /** In RESP2, invalidations go to a subscriber. The connection redirects to itself, so no second one can get lost unnoticed. */
  async listen(url: RedisUrl, call: CallOptions): Promise<void> {
    const socket = await RedisSocket.open(url, call)
    this.#sockets.push(socket)
    const prefixes = disjointPrefixes(this.#selection).flatMap((one) => (one === '' ? [] : ['PREFIX', one]))
    try {
      const id = textOf(await socket.send(['CLIENT', 'ID']))
      await socket.send(['CLIENT', 'TRACKING', 'ON', 'REDIRECT', id, 'BCAST', ...prefixes])
      await socket.subscribe(CHANNEL, { message: (keys) => this.#receive(keys), closed: () => this.close() })
    } catch (error) {
      throw error instanceof KeyError ? refusal(url, error) : error
    }
  }

  /** Call it before reading the keys, so that a change during the read is reported anew. */
  take(): string[] {
    const keys = [...this.changed.keys()]
    for (const key of keys) this.#changed.delete(key)
    this.repeated = new KeySet()
    return keys
  }

  /** Call it before a pass over all keys. */
  clear(): void {
    this.#changed.clear()
    this.repeated = new KeySet()
    this.#wasFlushed = false
  }

  /** Resolves once a primary of Redis has reported every write that it had answered before this call. */
  async catchUp(): Promise<void> {
    await Promise.all(this.#sockets.map((socket) => socket.pipeline([['PING']])))
  }

  close(): void {
    this.#loss.abort()
    for (const socket of this.#sockets.splice(0)) socket.close()
  }

  #receive(keys: RespReply): void {
    if (keys === null) this.#wasFlushed = true
    else
      for (const key of textsOf(keys))
        if (this.changed.has(key)) this.repeated.add(key)
        else if (isSelected(this.#selection, key) && !isTemporaryKey(key))
          this.#changed.add(key, performance.now())
  }
}

function refusal(url: RedisUrl, error: KeyError): Error {
  const message = `${formatAddress(url)} does not report its changes: ${error.message}`
  if (isTransient(error, false)) return new SocketError(message)
  const rights = `give the user +client|id +client|tracking +subscribe +ping &${CHANNEL} with ACL SETUSER; or `
  return new HintedError(
    message,
    `${error.code === 'NOPERM' ? rights : '--follow needs CLIENT TRACKING; '}copy without --follow, stop the writers, and run with --mirror`,
  )
}
