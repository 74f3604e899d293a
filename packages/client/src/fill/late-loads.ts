// Reports the values that are not stored because the client was late. Their calls succeed, so nothing else would tell the application.
import { QuorateError, quotedPrefix } from '@quorate/protocol'
import { nameByStoredKey } from '../api/named-error.ts'
import { FILL_REPORT_PAUSE_MS } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import type { ClientRuntime } from '../runtime.ts'
import { QUEUE_HINT } from './timeout-errors.ts'

type Cause = 'queue' | 'lease'

const CAUSES: Readonly<Record<Cause, { readonly message: string; readonly hint: string }>> = {
  queue: {
    message: 'its call waited too long behind the other misses of this client',
    hint: QUEUE_HINT,
  },
  lease: {
    message: 'its lease expired before the write',
    hint: 'a busy process or a slow cluster has delayed the renewals, or the loader has outlasted the option lease: set a longer lease',
  },
}

export class LateLoads {
  readonly #clock: ClientRuntime['clock']
  /** When the last error was emitted, in monotonic ms. */
  #reportedAt: number | null = null

  constructor(clock: ClientRuntime['clock']) {
    this.#clock = clock
  }

  /** Emits `error`, unless it has just done so. Without a listener, only the first report becomes a process warning. */
  report({ key, events }: { readonly key: Uint8Array; readonly events: Events }, cause: Cause): void {
    const now = this.#clock.monotonicMs()
    const pauseMs = events.hasListener('error') ? FILL_REPORT_PAUSE_MS : Infinity
    if (this.#reportedAt !== null && now - this.#reportedAt < pauseMs) return
    this.#reportedAt = now
    const { message, hint } = CAUSES[cause]
    const text = `the value for ${quotedPrefix(key)}, and perhaps others, was not cached: ${message}`
    const error = new QuorateError('TIMEOUT', 'not-done', text, { hint })
    events.emitOrWarn(nameByStoredKey(error, 'getOrSet', key), 'QUORATE_NOT_CACHED')
  }
}
