// The memory in which operations keep their keys and values, encoded as they travel.
import {
  type CommandBody,
  type Draft,
  DraftChunk,
  type GroupId,
  commandDraftBytes,
  keyDraftBytes,
} from '@quorate/protocol'
import { DRAFT_CHUNK_BYTES_MAX, DRAFT_CHUNK_BYTES_MIN } from '../limits.ts'
import type { OperationBody } from './operation-body.ts'

/** The empty draft, of calls that send no command of a user and of calls that are over. Copying from it fails an assertion. */
export const NO_DRAFT: Draft & Pick<DraftOwner, 'extraOffsets'> = {
  chunk: new DraftChunk(0),
  offset: 0,
  length: 0,
  extraOffsets: [],
}

/** The place of a call's draft in a chunk. */
export interface DraftOwner {
  chunk: DraftChunk
  offset: number
  length: number
  /**
   * Offsets of the commands after the first in the draft. They stay when the draft is released: they tell how many answers
   * belong to the call, also if they come after its end.
   */
  extraOffsets: readonly number[]
}

/**
 * Drafts of one group lie behind each other in one chunk, in the order in which the operations began, so a section is a single copy. A
 * chunk is used again from its beginning once nothing in it is needed, which is after nearly every turn.
 */
export class Drafts {
  readonly #chunks = new Map<GroupId, DraftChunk>()

  /** Encodes key and value into memory of its own: the caller may change its arrays afterwards. `group` only chooses the chunk. */
  write(owner: DraftOwner, group: GroupId, key: Uint8Array, body: OperationBody): void {
    const before = 'before' in body ? body.before.commands : null
    const extraOffsets = before === null ? NO_DRAFT.extraOffsets : endsOf(key, before)
    const last = before === null ? 0 : (extraOffsets.at(-1) ?? 0)
    const length = last + (body.op === 'get' ? keyDraftBytes(key) : commandDraftBytes(key, body))
    const chunk = this.#chunkFor(group, length)
    const offset = chunk.length
    if (before !== null) for (const command of before) chunk.command(key, command)
    if (body.op === 'get') chunk.key(key)
    else chunk.command(key, body)
    chunk.live += 1
    owner.chunk = chunk
    owner.offset = offset
    owner.length = length
    owner.extraOffsets = extraOffsets
  }

  /** Frees the draft: nothing is sent for the owner any more. */
  release(owner: DraftOwner): void {
    owner.chunk.live -= 1
    owner.chunk = NO_DRAFT.chunk
    owner.offset = NO_DRAFT.offset
    owner.length = NO_DRAFT.length
  }

  /** Moves the draft of an owner that has to wait into a chunk of its own: one stuck operation would keep a whole shared chunk in use. */
  isolate(owner: DraftOwner): void {
    const { chunk, length } = owner
    if (length === 0 || chunk.capacity === length) return
    const alone = new DraftChunk(length)
    alone.copy(owner)
    alone.live = 1
    chunk.live -= 1
    owner.chunk = alone
    owner.offset = 0
  }

  #chunkFor(group: GroupId, bytes: number): DraftChunk {
    const known = this.#chunks.get(group)
    if (known?.live === 0) known.clear()
    if (known?.fits(bytes) === true) return known
    if (bytes > DRAFT_CHUNK_BYTES_MAX) return new DraftChunk(bytes)
    const capacity = Math.min(
      Math.max((known?.capacity ?? 0) * 2, DRAFT_CHUNK_BYTES_MIN, bytes),
      DRAFT_CHUNK_BYTES_MAX,
    )
    const chunk = new DraftChunk(capacity)
    this.#chunks.set(group, chunk)
    return chunk
  }
}

/** Returns where each command ends if their drafts follow each other. */
function endsOf(key: Uint8Array, commands: readonly CommandBody[]): number[] {
  let end = 0
  return commands.map((command) => (end += commandDraftBytes(key, command)))
}
