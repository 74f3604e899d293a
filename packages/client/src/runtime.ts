// The part of the runtime that a client needs.
import type { Runtime } from '@quorate/runtime'

/** Clock, timers, randomness and network; a client has no disk. */
export type ClientRuntime = Pick<Runtime, 'clock' | 'timers' | 'random' | 'network' | 'counterStart'>
