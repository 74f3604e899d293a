// The bodies of the two programs that read and release a reply that is kept in rows (docs/internals/programs.md, "Replies"). They
// begin with a zero byte, which is no format of the package `redis-commands`.
import { COLLECTION_ID_BYTES } from '../values/collection.ts'

const actions = ['read', 'release'] as const

export interface StoredReplyRequest {
  readonly action: (typeof actions)[number]
  /** The id in the keys of the reply's rows. */
  readonly id: Uint8Array
}

export const encodeStoredReplyRequest = ({ action, id }: StoredReplyRequest): Uint8Array =>
  Uint8Array.of(0, actions.indexOf(action), ...id)

/** Returns null for the body of any other program. */
export function decodeStoredReplyRequest(body: Uint8Array): StoredReplyRequest | null {
  const action = actions[body[1] ?? -1]
  if (body.length !== 2 + COLLECTION_ID_BYTES || body[0] !== 0 || action === undefined) return null
  return { action, id: body.subarray(2) }
}
