// Returns what a write holds in its session and its shard's window.
import type { Call } from './call.ts'

export function releaseSequence(call: Call): void {
  call.session?.finish(call.sequence, call.commands)
  call.session = null
}

/** Releases an answered or abandoned call's sequence number and its place in the window. The shard may then discard the answer. */
export function leaveWindow(call: Call): void {
  releaseSequence(call)
  call.window?.release(call)
}
