// Chooses the key for a read that only asks whether a shard answers.
import { keyOfDraft, limits } from '@quorate/protocol'
import { PageCall } from '../scan/page-call.ts'
import { BundledCall } from '../calls/bundled-call.ts'
import type { Call } from '../calls/call.ts'
import { KeysCall } from '../calls/keys-call.ts'
import { ProgramCall } from '../calls/program-call.ts'

/** The key to probe with if the call has none. It need not belong to the shard, because any answer will do. */
const ANY_KEY = Uint8Array.of(0)

/** Returns a key that the client's token may use, because any node would refuse another key. */
export function probeKeyOf(call: Call): Uint8Array {
  if (call instanceof ProgramCall) return probeKeyFrom(call.program.key)
  if (call instanceof BundledCall) return probeKeyFrom(call.operation.keys[0])
  if (call instanceof KeysCall) return probeKeyFrom(call.key)
  if (call instanceof PageCall) return probeKeyFrom(call.prefix)
  return call.length === 0 ? ANY_KEY : probeKeyFrom(keyOfDraft(call, call.op === 'get' ? 'read' : 'write'))
}

/** Copies a key or a prefix. It shortens a long key, so that a probe stays small on a slow link. */
export const probeKeyFrom = (key: Uint8Array): Uint8Array =>
  key.length === 0 ? ANY_KEY : Uint8Array.from(key.subarray(0, limits.shortKeyBytes))
