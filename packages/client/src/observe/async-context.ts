// Keeps traced work in the right async context, from which a tracer takes the parent of a span (docs/guide/observing.md).
//
// Node runs a socket's or a timer's callback in the context that created it. The calls of a client share their sockets, timers and
// lookups, so such a callback would otherwise start its operations as children of an unrelated call.
import { AsyncResource } from 'node:async_hooks'
import { callChannel, commandChannel } from './channels.ts'

/** The context in which this module was loaded, which belongs to no call. */
const outside = new AsyncResource('quorate')

const isTracing = (): boolean => commandChannel.hasSubscribers || callChannel.hasSubscribers

/** Returns a function that runs `work` in the current context, whoever calls it. Without a tracer, it returns `work` itself. */
export function inCurrentContext<Args extends unknown[], T>(
  work: (...args: Args) => T,
): (...args: Args) => T {
  if (!isTracing()) return work
  const current = new AsyncResource('quorate')
  return (...args) => current.runInAsyncScope(work, undefined, ...args)
}

/** Runs work that belongs to no call, or to many. Without a tracer, the context stays as it is. */
export function withoutContext<T>(work: () => T): T {
  return isTracing() ? outside.runInAsyncScope(work) : work()
}
