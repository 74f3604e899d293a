/**
 * This process's functions for time, as they were when this module was loaded. A test runner that replaces them would stop connections
 * and deadlines, since it does not move its own time on for them. They come from Node's modules, which test runners leave alone even if
 * they were loaded first.
 */
import { performance } from 'node:perf_hooks'
import timers from 'node:timers'

export const setTimeout: typeof timers.setTimeout = timers.setTimeout
export const clearTimeout: typeof timers.clearTimeout = timers.clearTimeout
export const setImmediate: typeof timers.setImmediate = timers.setImmediate
export const now: () => number = performance.now.bind(performance)
export const wallNow: () => number = Date.now
