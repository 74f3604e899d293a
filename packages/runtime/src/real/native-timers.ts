/**
 * The real timer and clock functions, captured when this module is loaded. If a user's tests install fake timers, connections and deadlines
 * must keep running on real time. The functions come from Node's built-in modules, which test runners do not patch, so this works even if
 * the runner was loaded first.
 */
import { performance } from 'node:perf_hooks'
import timers from 'node:timers'

export const setTimeout: typeof timers.setTimeout = timers.setTimeout
export const clearTimeout: typeof timers.clearTimeout = timers.clearTimeout
export const setImmediate: typeof timers.setImmediate = timers.setImmediate
export const now: () => number = performance.now.bind(performance)
export const wallNow: () => number = Date.now
