// The hot path of a client writes the same bytes from drafts as the codec does from objects.
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import {
  type ClientRequest,
  type Command,
  type DraftLocation,
  DraftChunk,
  type SequencedDraft,
  RequestsWriter,
  commandDraftBytes,
  encodeClientFrame,
  encodeSection,
  keyDraftBytes,
  keyOfDraft,
  limits,
  type RelaxedRead,
  sectionVersionOf,
} from '../../src/index.ts'
import { clientSection, group, key, natural } from '../support/arbitraries.ts'

const CHUNKS = 3

interface CommandDraft extends SequencedDraft {
  readonly notAfter: number
}

/** A draft has no mark. */
const unmarkedSection = clientSection.map((section) =>
  section.kind === 'commands'
    ? { ...section, commands: section.commands.map((command) => ({ ...command, settles: undefined })) }
    : section,
)

/** One request; each of its commands or keys is drafted in one of several chunks, in an order of their own. */
const request = fc.oneof(
  fc.record({
    type: fc.constant('write' as const),
    section: unmarkedSection,
    how: fc.constant(null),
    places: fc.iterator(fc.nat(CHUNKS - 1), { minLength: Infinity }),
  }),
  fc.record({
    type: fc.constant('read' as const),
    section: fc.record({ group, keys: fc.array(key, { minLength: 1, maxLength: 6 }) }),
    how: fc.constantFrom<(RelaxedRead | null)[]>(
      null,
      { consistency: 'lease' },
      { consistency: 'stale', maxAge: null },
      { consistency: 'stale', maxAge: 250 },
    ),
    places: fc.iterator(fc.nat(CHUNKS - 1), { minLength: Infinity }),
  }),
)

describe('RequestsWriter', () => {
  test('RequestsWriter produces the same bytes from drafts as the codec does from the same requests', async () => {
    const property = fc.property(
      natural,
      fc.array(request, { maxLength: 4 }),
      fc.boolean(),
      (mapEpoch, list, small) => {
        const chunks = Array.from({ length: CHUNKS }, () => new DraftChunk(small ? 1 : 4096))
        // Other drafts lie before.
        chunks[1]?.key(Uint8Array.of(1, 2, 3))
        const chunkAt = (places: Iterator<number>): DraftChunk =>
          chunks[Number(places.next().value)] ?? new DraftChunk(1)
        const writer = new RequestsWriter(mapEpoch, list.length, 0)
        const plain = list.map(({ type, section, how, places }, index): ClientRequest => {
          const requestId = index + 1
          if (type === 'read') {
            const drafts = section.keys.map((one) => keyDraft(chunkAt(places), one))
            writer.keys(requestId, section.group, drafts, how)
            return { type, requestId, section, ...(how === null ? {} : { how }) }
          }
          if (section.kind !== 'commands') writer.section(requestId, section.group, encodeSection(section))
          else {
            const drafts = section.commands.map((command) => commandDraft(chunkAt(places), command))
            const draftBytes = drafts.reduce((sum, { length }) => sum + length, 0)
            writer.commands({ requestId, ...section, draftBytes }, drafts, ({ notAfter }) => notAfter)
          }
          return { type, requestId, group: section.group, section: encodeSection(section) }
        })
        expect(writer.finish()).toEqual(encodeClientFrame({ type: 'requests', mapEpoch, requests: plain }))
      },
    )
    await fc.assert(property, { numRuns: runsOf(500) })
  })

  test('a frame may hold the same draft several times, each time with its own sequence number', () => {
    const draft = commandDraft(new DraftChunk(4096), set(7))
    const again = { ...draft, sequence: 9, notAfter: 11 }
    const writer = new RequestsWriter(1, 1, 0)
    const header = { group: 1, session: { group: 1, version: 2 }, ackedUpTo: 0 }
    writer.commands(
      { requestId: 1, ...header, draftBytes: 2 * draft.length },
      [again, draft],
      ({ notAfter }) => notAfter,
    )
    const commands = [{ ...set(9), notAfter: 11 }, set(7)]
    const section = encodeSection({ kind: 'commands', ...header, commands })
    const requests = [{ type: 'write', requestId: 1, group: 1, section }] as const
    expect(writer.finish()).toEqual(encodeClientFrame({ type: 'requests', mapEpoch: 1, requests }))
  })

  test('two commands in one draft get consecutive sequence numbers and the same notAfter', () => {
    const chunk = new DraftChunk(4096)
    const first = commandDraft(chunk, set(5))
    const { length } = commandDraft(chunk, set(6))
    const both = { ...first, extraOffsets: [first.length], length: first.length + length }
    const writer = new RequestsWriter(1, 1, 0)
    const header = { group: 1, session: { group: 1, version: 2 }, ackedUpTo: 0 }
    const draftBytes = first.length + both.length
    const drafts = [{ ...first, sequence: 4 }, both]
    writer.commands({ requestId: 1, ...header, draftBytes }, drafts, () => 7)
    const commands = [set(4), set(5), set(6)]
    const section = encodeSection({ kind: 'commands', ...header, commands })
    const requests = [{ type: 'write', requestId: 1, group: 1, section }] as const
    expect(writer.finish()).toEqual(encodeClientFrame({ type: 'requests', mapEpoch: 1, requests }))
    // The mark is that of the attempt: the drafts stay as they were.
    for (const settles of [true, false]) {
      const again = new RequestsWriter(1, 1, 0)
      again.commands({ requestId: 1, ...header, draftBytes, settles }, drafts, () => 7)
      const marked = encodeSection({
        kind: 'commands',
        ...header,
        commands: settles ? commands.map((command) => ({ ...command, settles })) : commands,
      })
      expect(again.finish()).toEqual(
        encodeClientFrame({ type: 'requests', mapEpoch: 1, requests: [{ ...requests[0], section: marked }] }),
      )
    }
  })

  test('RequestsWriter throws for an empty or oversized section, a wrong length or a cleared draft', () => {
    const writer = (): RequestsWriter => new RequestsWriter(1, 1, 0)
    const header = { requestId: 1, group: 1, session: { group: 1, version: 2 }, ackedUpTo: 0, draftBytes: 0 }
    expect(() => writer().keys(1, 1, [], null)).toThrow('count of a section out of range: 0')
    expect(() => writer().commands(header, [], () => 0)).toThrow('count of a section out of range: 0')
    const draft = commandDraft(new DraftChunk(4096), set(1))
    const many = Array.from({ length: limits.sectionCommands + 1 }, () => draft)
    expect(() => writer().keys(1, 1, many, null)).toThrow('count of a section out of range: 1001')
    expect(() => writer().commands({ ...header, draftBytes: limits.sectionBytes }, [draft], () => 0)).toThrow(
      'section too large',
    )
    // The header and the written bytes must agree.
    const wrong = { ...header, draftBytes: draft.length - 1 }
    expect(() => writer().commands(wrong, [draft], () => 0)).toThrow('length does not match its header')
    draft.chunk.clear()
    expect(() => writer().keys(1, 1, [draft], null)).toThrow('outside the written bytes')
  })
})

test('a draft reports its true length, and keyOfDraft returns a copy of its key', async () => {
  const property = fc.property(clientSection, key, (section, readKey) => {
    const chunk = new DraftChunk(4096)
    const drafts =
      section.kind === 'commands' ? section.commands.map((command) => commandDraft(chunk, command)) : []
    const read = keyDraft(chunk, readKey)
    const keys = drafts.map((draft) => keyOfDraft(draft, 'write'))
    const last = keyOfDraft(read, 'read')
    expect(chunk.length).toBe(read.offset + read.length)
    chunk.clear()
    chunk.key(new Uint8Array(limits.shortKeyBytes))
    expect(keys).toEqual(
      section.kind === 'commands' ? section.commands.map((command) => new Uint8Array(command.key)) : [],
    )
    expect(last).toEqual(new Uint8Array(readKey))
  })
  await fc.assert(property)
})

function commandDraft(chunk: DraftChunk, command: Command): CommandDraft {
  const offset = chunk.length
  chunk.command(command.key, command)
  const length = commandDraftBytes(command.key, command)
  const { sequence, notAfter, predecessor } = command
  return { chunk, offset, length, sequence, notAfter, predecessor, sectionVersion: sectionVersionOf(command) }
}

function keyDraft(chunk: DraftChunk, bytes: Uint8Array): DraftLocation {
  const offset = chunk.length
  chunk.key(bytes)
  return { chunk, offset, length: keyDraftBytes(bytes) }
}

function set(sequence: number): Command {
  const value = { type: 'integer', integer: 5 } as const
  return {
    op: 'set',
    sequence,
    notAfter: 7,
    key: Uint8Array.of(1),
    value,
    condition: { type: 'always' },
    ttl: 0,
  }
}

test('a node of the previous release gets the commands without visibleOnly', () => {
  const [name, plain] = [Buffer.from('key'), { op: 'incr', by: 1, evict: false } as const]
  const frameOf = (command: typeof plain & { visibleOnly?: true }, hasVisibility: boolean): Uint8Array => {
    const chunk = new DraftChunk(commandDraftBytes(name, command))
    chunk.command(name, command)
    const writer = Object.assign(new RequestsWriter(1, 1, 200), { hasVisibility })
    const header = {
      requestId: 1,
      group: 1,
      session: { group: 1, version: 1 },
      ackedUpTo: 0,
      draftBytes: chunk.length,
    }
    const draft = {
      chunk,
      offset: 0,
      length: chunk.length,
      sequence: 1,
      sectionVersion: sectionVersionOf(command),
    }
    writer.commands(header, [draft], () => 1)
    return writer.finish()
  }
  expect(frameOf({ ...plain, visibleOnly: true }, false)).toEqual(frameOf(plain, false))
  expect(frameOf({ ...plain, visibleOnly: true }, true)).not.toEqual(frameOf(plain, true))
})
