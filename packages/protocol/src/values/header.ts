// What a header read returns in the place of a value (packages/protocol/README.md, "Frames from client to node").
//
// `has` must obey tags, which stand in front of the value and are checked by the client. With the header, the client runs the code of
// `get`. A key scan or a program such as EXISTS would return no tags, and would lose batching and stale reads. The node still loads a cold
// value from disk.
import { isLargeValueHead } from './large-value.ts'
import { isPlaceholder } from './placeholder.ts'
import { decodeTaggedValue } from './tags.ts'
import type { Value } from './value.ts'

const EMPTY: Value = { type: 'bytes', bytes: new Uint8Array(0) }

/**
 * Removes the user's bytes from a stored value, and keeps all that decides whether a read finds the entry: its tags, a placeholder, and
 * the head of a large value. The result is a valid stored value, so a client treats it like the whole value. It may be a view of the
 * argument.
 */
export function valueHeaderOf(value: Value): Value {
  if (value.type === 'integer' || isPlaceholder(value.bytes) || isLargeValueHead(value.bytes)) return value
  const inner = decodeTaggedValue(value.bytes)?.value
  if (inner === undefined) return EMPTY
  if (inner.type === 'integer' || isPlaceholder(inner.bytes)) return value
  return { type: 'bytes', bytes: value.bytes.subarray(0, value.bytes.length - inner.bytes.length) }
}
