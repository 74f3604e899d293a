// Emits a client's connection and shard map events to listeners and to `node:diagnostics_channel`.
import process from 'node:process'
import type { QuorateError } from '@quorate/protocol'
import type { ClientEvents, Listener } from '../api/cluster.ts'
import { warnOfUnknownEvent } from '../api/ignored-options.ts'
import { withoutContext } from './async-context.ts'
import { connectChannel, leaderChannel, topologyChannel } from './channels.ts'

/**
 * The listeners of one client. An exception from a listener is emitted as an `error` event, and affects neither the client nor other
 * listeners.
 */
export class Events {
  readonly #listeners = new Map<keyof ClientEvents, Set<(event: never) => void>>()
  #hasWarnedNotCached = false

  /** Adds a listener. Returns a function that removes it. */
  on<Type extends keyof ClientEvents>(type: Type, listener: Listener<Type>): () => void {
    warnOfUnknownEvent(type)
    // Wrap the listener, so that the same function can be added twice and each registration removed separately.
    const registered = (event: ClientEvents[Type]): void => listener(event)
    const listeners = this.#listeners.get(type) ?? new Set()
    this.#listeners.set(type, listeners)
    listeners.add(registered)
    return () => void listeners.delete(registered)
  }

  hasListener(type: keyof ClientEvents): boolean {
    return (this.#listeners.get(type)?.size ?? 0) > 0
  }

  /**
   * Emits the error of a loaded value that cannot be stored. The call itself succeeds, so without a listener nobody would learn that the
   * loader runs every time. The first such error therefore becomes a process warning.
   */
  emitNotCached(error: QuorateError): void {
    if (this.hasListener('error')) return this.emit('error', { error })
    if (this.#hasWarnedNotCached) return
    this.#hasWarnedNotCached = true
    const hint = error.hint === undefined ? '' : ` Hint: ${error.hint}.`
    process.emitWarning(error.message, {
      code: 'QUORATE_NOT_CACHED',
      detail: `The loader runs at each call.${hint} This client warns once; cache.on('error', listener) reports every such value.`,
    })
  }

  /** Emits an error that must not go unnoticed. Without a listener, it becomes a process warning with this code. */
  emitOrWarn(error: QuorateError, code: string): void {
    if (this.hasListener('error')) this.emit('error', { error })
    else process.emitWarning(error.message, { code, detail: error.hint })
  }

  emit<Type extends keyof ClientEvents>(type: Type, event: ClientEvents[Type]): void {
    // An error may belong to the call that is running. The other events come from sockets and timers that all calls share.
    if (type === 'error') this.#notify(type, event)
    else withoutContext(() => this.#notify(type, event))
  }

  #notify<Type extends keyof ClientEvents>(type: Type, event: ClientEvents[Type]): void {
    publish(type, event)
    const listeners = this.#listeners.get(type)
    if (listeners === undefined) return
    for (const listener of listeners) {
      try {
        ;(listener as Listener<Type>)(event)
      } catch (error) {
        // Drop exceptions from `error` listeners, because there is nowhere left to report them.
        if (type !== 'error') this.emit('error', { error })
      }
    }
  }
}

function publish(type: keyof ClientEvents, event: object): void {
  if (type === 'topology') topologyChannel.publish(event)
  else if (type === 'leader') leaderChannel.publish(event)
  else if (type === 'ready' || type === 'reconnecting') connectChannel.publish({ type, ...event })
}
