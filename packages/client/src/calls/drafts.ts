// Manages the memory for drafts: the keys and values of operations, already encoded in wire format.
import {
  type CommandBody,
  type DraftLocation,
  DraftChunk,
  type GroupId,
  commandDraftBytes,
  keyDraftBytes,
  type RawWrite,
  releasedMemory,
  sectionVersionOf,
} from '@quorate/protocol'
import { DRAFT_CHUNK_BYTES_MAX, DRAFT_CHUNK_BYTES_MIN } from '../limits.ts'
import type { OperationBody } from './operation-body.ts'

/** The empty draft, used by finished calls and by calls that carry no user command. Copying from it fails an assertion. */
export const NO_DRAFT: DraftLocation & Pick<DraftOwner, 'extraOffsets'> = {
  chunk: new DraftChunk(0),
  offset: 0,
  length: 0,
  extraOffsets: [],
}

/** The location of a call's draft (its encoded commands) within a chunk. */
export interface DraftOwner {
  chunk: DraftChunk
  offset: number
  length: number
  /**
   * Offsets of the second and later commands in the draft. They are kept after the draft is released, because their count determines how
   * many answers belong to the call, even if the answers arrive after the call has ended.
   */
  extraOffsets: readonly number[]
  /** The lowest version of a section that can hold the draft's commands. */
  sectionVersion: number
}

/**
 * Stores the drafts (encoded commands) of each group contiguously in one chunk, in start order, so that building a request takes a single
 * copy. A chunk is reused once all its drafts are released, which happens after nearly every event loop turn.
 */
export class Drafts {
  readonly #chunks = new Map<GroupId, DraftChunk>()

  /** Encodes the key and value into a chunk, so the caller may modify its arrays afterwards. `group` only selects the chunk. */
  write(owner: DraftOwner, group: GroupId, key: Uint8Array, body: OperationBody): void {
    if (body.op === 'get' && body.snapshot !== undefined)
      return this.writeKeys(owner, group, body.snapshot.keys)
    const before = 'before' in body ? body.before.commands : null
    const extraOffsets = before === null ? NO_DRAFT.extraOffsets : endsOf(key, before)
    const last = before === null ? 0 : (extraOffsets.at(-1) ?? 0)
    const length = last + (body.op === 'get' ? keyDraftBytes(key) : commandDraftBytes(key, body))
    const chunk = this.#chunkFor(group, length)
    const offset = chunk.length
    if (before !== null) for (const command of before) append(owner, chunk, key, command)
    if (body.op === 'get') chunk.key(key)
    else append(owner, chunk, key, body)
    chunk.live += 1
    owner.chunk = chunk
    owner.offset = offset
    owner.length = length
    owner.extraOffsets = extraOffsets
  }

  /** Like `write`, for a read of several keys. */
  writeKeys(owner: DraftOwner, group: GroupId, keys: readonly Uint8Array[]): void {
    let length = 0
    const chunk = this.#place(
      owner,
      group,
      keys.map((key) => (length += keyDraftBytes(key))),
    )
    for (const key of keys) chunk.key(key)
  }

  /** Like `write`, for commands on several keys. */
  writeCommands(owner: DraftOwner, group: GroupId, writes: readonly RawWrite[]): void {
    let length = 0
    const chunk = this.#place(
      owner,
      group,
      writes.map(({ key, command }) => (length += commandDraftBytes(key, command))),
    )
    for (const { key, command } of writes) append(owner, chunk, key, command)
  }

  /** `ends` has the end offset of each key or command, which the caller must append to the returned chunk. */
  #place(owner: DraftOwner, group: GroupId, ends: number[]): DraftChunk {
    owner.length = ends.pop() ?? 0
    owner.extraOffsets = ends
    owner.chunk = this.#chunkFor(group, owner.length)
    owner.offset = owner.chunk.length
    owner.chunk.live += 1
    return owner.chunk
  }

  /** Frees the draft. The owner must not be sent again afterwards. */
  release(owner: DraftOwner): void {
    releasedMemory.poison?.(owner.chunk.writer.written(owner.offset, owner.offset + owner.length))
    owner.chunk.live -= 1
    owner.chunk = NO_DRAFT.chunk
    owner.offset = NO_DRAFT.offset
    owner.length = NO_DRAFT.length
  }

  /** Moves the draft of a waiting call into its own chunk. Otherwise one stuck operation would pin a whole shared chunk. */
  isolate(owner: DraftOwner): void {
    const { chunk, length } = owner
    if (chunk === NO_DRAFT.chunk || chunk.capacity === length) return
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

function append(owner: DraftOwner, chunk: DraftChunk, key: Uint8Array, command: CommandBody): void {
  chunk.command(key, command)
  owner.sectionVersion = Math.max(owner.sectionVersion, sectionVersionOf(command))
}

/** Returns the end offset of each command when the commands are encoded back to back. */
function endsOf(key: Uint8Array, commands: readonly CommandBody[]): number[] {
  let end = 0
  return commands.map((command) => (end += commandDraftBytes(key, command)))
}
