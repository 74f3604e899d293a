// Checks the arguments of `update`, and starts it with the settings of its cache.
import { onlyClassOf } from '@quorate/protocol'
import type { Duration } from './api/duration.ts'
import { keyBytes, keyName } from './api/key.ts'
import { checkedTimeout, type Key, type UpdateOptions } from './api/options.ts'
import type { Updated } from './api/results.ts'
import { ttlOf } from './api/ttl.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import { type Update, updateKey } from './compound/update.ts'
import { countNever } from './fill/count-once.ts'
import type { KeyAccess } from './key-access.ts'
import type { TaggedWrites } from './tagged-writes.ts'
import { ConflictGuard } from './compound/conflict-guard.ts'
import type { Codec } from './values/codec.ts'
import { withStoredForm } from './values/stringify.ts'

export class UpdateCalls {
  readonly #options: QuorateCacheOptions
  readonly #access: KeyAccess
  readonly #tagged: TaggedWrites
  /** The codec as reads use it, with the options `bytes` and `frozen`. */
  readonly #reader: Codec

  constructor(options: QuorateCacheOptions, access: KeyAccess, tagged: TaggedWrites, reader: Codec) {
    this.#options = options
    this.#access = access
    this.#tagged = tagged
    this.#reader = reader
  }

  update<V>(key: Key, change: Update<V>['change'], options: UpdateOptions<Duration>): Promise<Updated<V>> {
    const { scopes, transactions, codec, calls } = this.#options
    const { attempts, evict } = options
    this.#tagged.refuseUntagged('update')
    // Validate all options before `change` runs.
    const checked = { ttl: ttlOf(options) || undefined, attempts, evict, ...onlyClassOf(options) }
    const timeoutMs = checkedTimeout(options.timeout, this.#options.timeoutMs)
    const bytes = keyBytes(key)
    ConflictGuard.checkWrite(transactions, bytes)
    const update = {
      client: transactions,
      name: keyName(bytes),
      access: countNever(this.#access.of<V>(bytes, options), calls.links.corrections),
      change: withStoredForm(change, codec, this.#reader),
      options: checked,
      queue: transactions.queue,
    }
    return scopes.run({ timeoutMs, signal: options.signal }, (scope) => updateKey(update, scope))
  }
}
