// Converts the arguments of `set` to its command.
import { classOption, classOrKept, type KeyCommandBody } from '@quorate/protocol'
import type { Codec } from '../values/codec.ts'
import { encodeUserValue } from '../values/value.ts'
import { conditionOf } from './condition.ts'
import type { Duration } from './duration.ts'
import { checkedFlag, type SetOptions } from './options.ts'
import { ttlOf } from './ttl.ts'

export type SetBody = Extract<KeyCommandBody, { op: 'set' }>

/** Returns the write with a copy of its value, for a write that starts later. The caller or the codec may reuse the array meanwhile. */
export const withOwnValue = <Write extends Pick<SetBody, 'value'>>(write: Write): Write =>
  write.value.type === 'bytes'
    ? { ...write, value: { type: 'bytes', bytes: new Uint8Array(write.value.bytes) } }
    : write

/** @throws QuorateError `ARGUMENT_INVALID`, `VALUE_INVALID` or `VALUE_TOO_LARGE`; `not-done`. */
export function setBody(value: unknown, codec: Codec, options: SetOptions<Duration>): SetBody {
  const condition = conditionOf(options)
  const encoded = encodeUserValue(value, codec)
  const evict = checkedFlag(options.evict ?? true, 'evict') ? undefined : false
  return {
    op: 'set',
    value: encoded,
    condition,
    ttl: ttlOf(options),
    evict,
    entryClass: condition.type === 'always' ? classOption(options) : classOrKept(options, encoded),
  }
}
