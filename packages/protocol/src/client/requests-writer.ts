// Builds a `requests` frame from drafts (pre-encoded commands and keys). This is the client's hot path. It produces the same bytes as
// `encodeClientFrame`.
import assert from 'node:assert/strict'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { checkedFrame } from '../frame/length.ts'
import { clientFrameTypes } from '../frame/types.ts'
import type { GroupId, SessionId } from '../identity.ts'
import { limits } from '../limits.ts'
import type { RelaxedRead } from './client-frame.ts'
import type { NearRead } from './near.ts'
import type { ProgramSection } from '../command/program.ts'
import type { ScanSection } from '../scan/scan.ts'
import { writeScanSection, scanSectionBytes } from '../scan/scan-codec.ts'
import { clearVisibleOnly } from '../section/clear-visible-only.ts'
import { SETTLES } from '../section/command-flags.ts'
import {
  type DraftLocation,
  FLAGS_OFFSET,
  NOT_AFTER_OFFSET,
  SEQUENCE_OFFSET,
} from '../section/draft-chunk.ts'
import {
  COMMANDS_HEADER_BYTES,
  SECTION_HEADER_BYTES,
  SECTION_VERSION,
  SECTION_VERSION_CLASSES,
  SECTION_VERSION_VISIBILITY,
  sectionKinds,
} from '../section/section-kind.ts'
import {
  HEADER_READ,
  NEAR_READ,
  PROGRAM,
  READ,
  RELAXED_READ,
  REMAINING_MS_BYTES,
  REQUESTS_HEADER_BYTES,
  scanTypeOf,
  TYPE_AND_ID_BYTES,
  WRITE,
  WRITE_BYTES,
  writeConsistency,
  writeNearHeader,
  writeRequestHead,
} from './client-frame-codec.ts'
import { writeProgramSection } from './program-codec.ts'
import { sequenceField } from '../section/command-layout.ts'

/**
 * The maximum size of a request, excluding its drafts (pre-encoded commands and keys). A request that opens a session has no drafts, and
 * fits entirely in this size.
 */
export const REQUEST_HEAD_BYTES_MAX: number = WRITE_BYTES + SECTION_HEADER_BYTES + COMMANDS_HEADER_BYTES
/** Returns the maximum size of an entire scan request. Scans do not use drafts. */
export const scanRequestBytes = (section: ScanSection): number =>
  TYPE_AND_ID_BYTES + REMAINING_MS_BYTES + scanSectionBytes(section)

/** An encoded command, or several that must be sent together, with the sequence number for this attempt. */
export interface SequencedDraft extends DraftLocation {
  readonly sequence: number
  /**
   * If the draft holds several commands, the offsets of all but the first. Their sequence numbers are `sequence + 1`, `sequence + 2`, and
   * so on.
   */
  readonly extraOffsets?: readonly number[]
  /** The highest `sectionVersionOf` the draft's commands. Default: 1. */
  readonly sectionVersion?: number
  /** The `Command.predecessor` of all the draft's commands. Default: 0, for none. */
  readonly predecessor?: number
}

const NEAR_READS_BYTES = 8
const NONE: readonly number[] = []

export interface CommandsHeader {
  readonly requestId: number
  readonly group: GroupId
  readonly session: SessionId
  readonly ackedUpTo: number
  /** The total size of all drafts. */
  readonly draftBytes: number
  /** Sets the `Command.settles` flag on every command. */
  readonly settles?: boolean
}

export class RequestsWriter {
  /** The `remainingMs` of the reads, scans and programs that are written next. It must be undefined for a writing program. */
  remainingMs: number | undefined = undefined
  /** False for a node below `PROTOCOL_VISIBILITY`, which gets the commands without `visibleOnly`. */
  hasVisibility = true
  readonly #writer: ByteWriter

  /** `requests` is the number of requests that will be written, and `bytes` is an upper bound of their size. */
  constructor(mapEpoch: number, requests: number, bytes: number) {
    this.#writer = new ByteWriter(REQUESTS_HEADER_BYTES + bytes + NEAR_READS_BYTES, 'sized')
    this.#writer.u8(clientFrameTypes.requests, 'frame type')
    this.#writer.natural(mapEpoch, 'mapEpoch')
    this.#writer.u32(requests, 'requests')
  }

  /** Writes a section of commands that all belong to one session. */
  commands<Sequenced extends SequencedDraft>(
    header: CommandsHeader,
    drafts: readonly Sequenced[],
    notAfter: (draft: Sequenced) => number,
  ): void {
    const writer = this.#writer
    const length = SECTION_HEADER_BYTES + COMMANDS_HEADER_BYTES + header.draftBytes
    if (length > limits.sectionBytes) assert.fail(`section too large: ${length} bytes`)
    let count = drafts.length
    let firstSequence = Number.MAX_SAFE_INTEGER
    let version = SECTION_VERSION
    for (const {
      sequence,
      extraOffsets = NONE,
      sectionVersion = SECTION_VERSION,
      predecessor = 0,
    } of drafts) {
      version = Math.max(version, sectionVersion, predecessor === 0 ? 0 : SECTION_VERSION_CLASSES)
      if (sequence < firstSequence) firstSequence = sequence
      count += extraOffsets.length
    }
    checkCount(count)
    this.#writeHead(header, length)
    writer.u8(sectionKinds.commands, 'section kind')
    writer.u8(version, 'section version')
    writer.u32(header.group, 'group')
    writer.u32(length, 'section length')
    writer.u16(count, 'section count')
    writer.u32(header.session.group, 'session group')
    writer.natural(header.session.version, 'session version')
    writer.natural(header.ackedUpTo, 'ackedUpTo')
    writer.natural(firstSequence, 'sequence')
    let at = writer.length
    const end = at + header.draftBytes
    this.#writeDrafts(drafts)
    for (const draft of drafts) {
      const { sequence, extraOffsets = NONE, predecessor = 0 } = draft
      const latest = notAfter(draft)
      if (header.settles === true) markDraft(writer, at, extraOffsets)
      writer.replaceU32(at + SEQUENCE_OFFSET, sequenceField(sequence, firstSequence, predecessor), 'sequence')
      writer.replaceNatural(at + NOT_AFTER_OFFSET, latest, 'notAfter')
      for (let index = 0; index < extraOffsets.length; index += 1) {
        const start = at + (extraOffsets[index] ?? 0)
        const field = sequenceField(sequence + index + 1, firstSequence, predecessor)
        writer.replaceU32(start + SEQUENCE_OFFSET, field, 'sequence')
        writer.replaceNatural(start + NOT_AFTER_OFFSET, latest, 'notAfter')
      }
      at += draft.length
    }
    assert.ok(at === end && writer.length === end, 'section length does not match its header')
    if (version === SECTION_VERSION_VISIBILITY && !this.hasVisibility)
      clearVisibleOnly(writer.written(end - length, end))
  }

  /** Writes an already encoded section. This is used for every kind of section except commands. */
  section(requestId: number, group: GroupId, section: Uint8Array): void {
    this.#writeHead({ requestId, group }, section.length)
    this.#writer.raw(section)
  }

  /** Writes a read request for the `count` keys in `drafts`. The read is linearizable if `how` is null. */
  keys(
    requestId: number,
    group: GroupId,
    drafts: readonly DraftLocation[],
    how: RelaxedRead | null,
    count: number = drafts.length,
  ): void {
    checkCount(count)
    writeRequestHead(this.#writer, how === null ? READ : RELAXED_READ, requestId, this.remainingMs)
    if (how !== null) writeConsistency(this.#writer, how)
    this.#writer.u32(group, 'group')
    this.#writer.u16(count, 'keys')
    this.#writeDrafts(drafts)
  }

  /** Like `keys`, but asks only for the headers of the values. */
  headerKeys(
    requestId: number,
    group: GroupId,
    drafts: readonly DraftLocation[],
    how: RelaxedRead | null,
  ): void {
    checkCount(drafts.length)
    writeRequestHead(this.#writer, HEADER_READ, requestId, this.remainingMs)
    writeConsistency(this.#writer, how)
    this.#writer.u32(group, 'group')
    this.#writer.u16(drafts.length, 'keys')
    this.#writeDrafts(drafts)
  }

  /** Like `keys`, but for a client with a near cache. */
  nearKeys(
    { requestId, group }: { readonly requestId: number; readonly group: GroupId },
    drafts: readonly DraftLocation[],
    how: RelaxedRead | null,
    { versions, wantsTracking }: NearRead,
  ): void {
    checkCount(drafts.length)
    assert.equal(versions.length, drafts.length, 'expected one version per key')
    writeRequestHead(this.#writer, NEAR_READ, requestId, this.remainingMs)
    writeNearHeader(this.#writer, how, wantsTracking)
    this.#writer.u32(group, 'group')
    this.#writer.u16(drafts.length, 'keys')
    this.#writeDrafts(drafts)
    for (const version of versions) this.#writer.natural(version, 'known version')
  }

  scan(requestId: number, section: ScanSection): void {
    writeRequestHead(this.#writer, scanTypeOf(section), requestId, this.remainingMs)
    writeScanSection(this.#writer, section)
  }

  program(requestId: number, section: ProgramSection): void {
    writeRequestHead(this.#writer, PROGRAM, requestId, this.remainingMs)
    writeProgramSection(this.#writer, section)
  }

  /** Returns the frame. The writer must not be used afterwards. Asserts that the frame is not above `limits.frameBytes`. */
  finish(nearReads = 0): Uint8Array {
    if (nearReads > 0) this.#writer.positive(nearReads, 'nearReads')
    return checkedFrame(this.#writer.finish())
  }

  #writeHead(
    { requestId, group }: { readonly requestId: number; readonly group: GroupId },
    length: number,
  ): void {
    this.#writer.u8(WRITE, 'request type')
    this.#writer.natural(requestId, 'requestId')
    this.#writer.u32(group, 'group')
    this.#writer.u32(length, 'section length')
  }

  /** Copies drafts that are adjacent in the same chunk in one operation. Usually all drafts are adjacent. */
  #writeDrafts(drafts: readonly DraftLocation[]): void {
    let chunk: DraftLocation['chunk'] | null = null
    let start = 0
    let end = 0
    for (const draft of drafts) {
      if (draft.chunk === chunk && draft.offset === end) {
        end += draft.length
        continue
      }
      if (chunk !== null) this.#writer.copy(chunk.writer, start, end)
      ;({ chunk, offset: start } = draft)
      end = start + draft.length
    }
    if (chunk !== null) this.#writer.copy(chunk.writer, start, end)
  }
}

/** Sets the `SETTLES` flag on the command at offset `at` and on the other commands in its draft. */
function markDraft(writer: ByteWriter, at: number, extraOffsets: readonly number[]): void {
  writer.setBits(at + FLAGS_OFFSET, SETTLES)
  for (const offset of extraOffsets) writer.setBits(at + offset + FLAGS_OFFSET, SETTLES)
}

function checkCount(count: number): void {
  if (count === 0 || count > limits.sectionCommands)
    assert.fail(`command or key count of a section out of range: ${count}`)
}
