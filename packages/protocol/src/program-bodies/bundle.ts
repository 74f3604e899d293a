// A *bundle* is a program whose body holds other programs, of any slots of one shard. They share one request, one name and one stored reply
// (docs/internals/programs.md, "Bundles").
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { type ProgramResult, programStatuses } from '../command/program.ts'
import { readKey, writeKey } from '../section/key-codec.ts'

export interface BundledProgram {
  readonly key: Uint8Array
  readonly body: Uint8Array
  /** If true, the program runs only if all commands of the previous program have run. */
  readonly followsPrevious: boolean
  /** If true, the program does not run. It keeps its place, so that a reply to an earlier attempt still fits the bundle. */
  readonly isSkipped?: boolean
}

/** The results of the first programs, with null for each that did not run. The leader has not come to the others. */
export type BundleResults = readonly (ProgramResult | null)[]

export const bundleLimits = {
  programs: 512,
  /** No further program runs after this size of replies (256 KiB). */
  replyBytes: 262_144,
  /** A writing program whose reply would take the bundle's reply beyond this size (1 MiB) does not run. */
  replyBytesMax: 1_048_576,
} as const

/** The first byte of a bundle and of its reply. That of any other program and its reply is 1. */
const FORMAT = 2
const [FOLLOWS_PREVIOUS, IS_SKIPPED] = [1, 2]
const NOT_RUN = 0xff
const HEADER_BYTES = 3

/** Returns an upper bound on the size of a bundle's reply, without the replies of its programs. */
export const bundleReplyOverhead = (programs: number): number => HEADER_BYTES + 5 * programs

/** `format u8 | count u16 | count × (flags u8 | key | length u32 | body)`. */
export function encodeBundle(programs: readonly BundledProgram[]): Uint8Array {
  const writer = new ByteWriter(0)
  writer.u8(FORMAT, 'format')
  writer.u16(programs.length, 'programs')
  for (const { key, body, followsPrevious, isSkipped = false } of programs) {
    writer.u8((followsPrevious ? FOLLOWS_PREVIOUS : 0) | (isSkipped ? IS_SKIPPED : 0), 'flags')
    writeKey(writer, key)
    writer.u32(body.length, 'body length')
    writer.raw(body)
  }
  return writer.finish()
}

/** Returns views of the body, or null if it is no valid bundle. */
export function decodeBundle(body: Uint8Array): Required<BundledProgram>[] | null {
  if (body[0] !== FORMAT) return null
  try {
    const reader = new ByteReader(body, 1)
    const count = reader.u16()
    if (count === 0 || count > bundleLimits.programs) reader.fail('program count out of range')
    const programs: Required<BundledProgram>[] = []
    while (programs.length < count) {
      const flags = reader.flags(FOLLOWS_PREVIOUS | IS_SKIPPED)
      programs.push({
        key: readKey(reader),
        body: reader.view(reader.u32()),
        followsPrevious: (flags & FOLLOWS_PREVIOUS) !== 0,
        isSkipped: (flags & IS_SKIPPED) !== 0,
      })
    }
    reader.end()
    return programs
  } catch (error) {
    if (error instanceof BadFrameError) return null
    throw error
  }
}

/** `format u8 | count u16 | count × (status u8 | [length u32 | reply])`. */
export function encodeBundleReply(results: BundleResults): Uint8Array {
  const writer = new ByteWriter(0)
  writer.u8(FORMAT, 'format')
  writer.u16(results.length, 'results')
  for (const result of results) {
    writer.u8(result === null ? NOT_RUN : programStatuses.indexOf(result.status), 'program status')
    if (result === null) continue
    writer.u32(result.reply.length, 'reply length')
    writer.raw(result.reply)
  }
  return writer.finish()
}

/**
 * Returns views of the reply, or null if it is not the reply to a bundle. Each result gets its own number of `workUs`.
 * @throws BadFrameError
 */
export function decodeBundleReply(reply: Uint8Array, workUs?: ProgramResult['workUs']): BundleResults | null {
  if (reply[0] !== FORMAT) return null
  const reader = new ByteReader(reply, 1)
  const results: (ProgramResult | null)[] = []
  for (let left = reader.u16(); left > 0; left -= 1) {
    const code = reader.u8()
    const status = code === NOT_RUN ? null : (programStatuses[code] ?? reader.fail('unknown program status'))
    const us = workUs?.[results.length]
    if (status === null) results.push(null)
    else if (us === undefined) results.push({ type: 'program', status, reply: reader.view(reader.u32()) })
    else results.push({ type: 'program', status, reply: reader.view(reader.u32()), workUs: [us] })
  }
  reader.end()
  return results
}
