// Turns a long reply of a leader straight into RESP, in time slices. Decoding a million members first would make a million Buffers, and
// hold up the node for a second.
import {
  type AggregateKind,
  bufferOf,
  decodeProgramReply,
  type ProgramReply,
  type PublishedMessage,
  ReplyCursor,
  type VersionRange,
} from '@quorate/protocol'
import type { ClientState } from '../context.ts'
import { ChunkWriter } from '../protocol/chunk-writer.ts'
import { type CommandReply, encodeReply, type RespVersion, TranscodedReply } from '../protocol/reply.ts'
import type { PreparedCommand } from './prepare.ts'

export interface ProgramReplies {
  readonly type: 'ran'
  readonly replies: readonly CommandReply[]
  readonly messages: readonly PublishedMessage[]
  /** See `ProgramResult.versions`. */
  readonly versions?: VersionRange | undefined
}

/** A shorter reply is decoded, which takes a few milliseconds at most. */
export const TRANSCODED_BYTES_MIN = 262_144

/** A step ends after this many values or bytes. */
const STEP_VALUES = 1_024
const STEP_BYTES = 1_048_576

const [ARRAY, SET, MAP, DOUBLE] = [0x2a, 0x7e, 0x25, 0x2c]

/** Strings and numbers are decoded as usual. The result holds views of `bytes`. */
export async function transcodeProgramReply(
  bytes: Uint8Array,
  commands: readonly Pick<PreparedCommand, 'needsDecoding'>[],
  { version, slice }: Pick<ClientState, 'version' | 'slice'>,
): Promise<ProgramReplies | ProgramReply> {
  const cursor = new ReplyCursor(bytes)
  if (cursor.replyCount === null) return decodeProgramReply(bytes)
  const transcoder = new Transcoder(cursor, bufferOf(bytes), version)
  const replies: CommandReply[] = []
  for (let at = 0; at < cursor.replyCount; at += 1) {
    const kind = cursor.peek()
    if (kind === 'bulk' || kind === 'double' || kind === 'other' || commands[at]?.needsDecoding === true)
      replies.push(cursor.value())
    else {
      while (!transcoder.step()) await slice.yieldIfOver()
      replies.push(transcoder.take())
    }
    if (slice.isOver()) await slice.yieldIfOver()
  }
  return { type: 'ran', replies, messages: cursor.messages() }
}

interface OpenAggregate {
  /** The number of values that are still to come. */
  left: number
  /** True if each pair becomes an array of its own. */
  readonly nestsPairs: boolean
}

class Transcoder {
  readonly #cursor: ReplyCursor
  readonly #source: Buffer
  readonly #version: RespVersion
  readonly #output = new ChunkWriter()
  /** The innermost aggregate is the last. Invariant: between two values, each has values left. */
  readonly #open: OpenAggregate[] = []
  #contentBytes = 0

  constructor(cursor: ReplyCursor, source: Buffer, version: RespVersion) {
    this.#cursor = cursor
    this.#source = source
    this.#version = version
  }

  /** Continues the reply at the cursor. Returns true at its end. */
  step(): boolean {
    const endsAt = this.#contentBytes + STEP_BYTES
    for (let values = 0; values < STEP_VALUES && this.#contentBytes < endsAt; values += 1) {
      const parent = this.#open.at(-1)
      if (parent !== undefined) {
        if (parent.nestsPairs && parent.left % 2 === 0) this.#output.header(ARRAY, 2)
        parent.left -= 1
        if (parent.left === 0) this.#open.pop()
      }
      this.#writeValue()
      if (this.#open.length === 0) return true
    }
    return false
  }

  take(): TranscodedReply {
    const reply = new TranscodedReply(this.#output.take(), this.#contentBytes)
    this.#contentBytes = 0
    return reply
  }

  #writeValue(): void {
    const cursor = this.#cursor
    const output = this.#output
    const kind = cursor.peek()
    if (kind === 'other') {
      const encoded = encodeReply(cursor.value(), this.#version)
      output.bytes(encoded, 0, encoded.length)
      this.#contentBytes += 1
      return
    }
    const length = cursor.header()
    if (kind !== 'bulk' && kind !== 'double') return this.#begin(kind, length)
    this.#contentBytes += length
    if (kind === 'bulk' || this.#version === 2) return output.bulk(this.#source, cursor.skip(length), length)
    output.byte(DOUBLE)
    output.bytes(this.#source, cursor.skip(length), length)
    output.endLine()
  }

  #begin(kind: AggregateKind, count: number): void {
    const isResp3 = this.#version === 3
    const nestsPairs = kind === (isResp3 ? 'pairs' : 'nestedMap')
    if (isResp3 && (kind === 'map' || kind === 'nestedMap')) this.#output.header(MAP, count / 2)
    else this.#output.header(isResp3 && kind === 'set' ? SET : ARRAY, nestsPairs ? count / 2 : count)
    if (count > 0) this.#open.push({ left: count, nestsPairs })
  }
}
