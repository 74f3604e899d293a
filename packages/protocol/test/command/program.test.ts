// The codecs of programs, and the keys of collections.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  clientRequestBytes,
  decodeAnswer,
  decodeClientFrame,
  decodeSection,
  encodeAnswer,
  encodeClientFrame,
  encodeSection,
  isCollectionKey,
  limits,
  ownerKey,
  pageKey,
  pinnedDatabases,
  programStatuses,
  slotOf,
  validateSection,
} from '../../src/index.ts'
import { bytes, group, key, natural, value } from '../support/arbitraries.ts'

const attempt = fc.option(
  fc.record({
    session: fc.record({ group, version: natural }),
    sequence: natural,
    ackedUpTo: natural,
    notAfter: natural,
    settles: fc.boolean(),
  }),
)
const result = fc.record({
  type: fc.constant('program'),
  status: fc.constantFrom(...programStatuses),
  reply: bytes(100),
})
const stored = { key, expiresAt: natural, pinned: fc.boolean() }
const effect = fc.oneof(
  fc.record({ op: fc.constant('put'), ...stored, value }),
  fc.record({ op: fc.constant('put'), ...stored, value, isCounted: fc.constant(true) }),
  fc.record({
    op: fc.constant('splice'),
    ...stored,
    ranges: fc
      .array(fc.record({ removed: fc.nat(1_000), inserted: bytes(20) }), { minLength: 1, maxLength: 3 })
      .map((ranges) => ranges.map((range, at) => ({ offset: 1_000 * at, ...range }))),
  }),
  fc.record({ op: fc.constant('expire'), key, expiresAt: natural }),
  fc.record({ op: fc.constantFrom('delete', 'flush'), key }),
)
const logged = fc
  .record({
    attempt,
    slot: fc.nat(limits.slots - 1),
    result: fc.option(result),
    effects: fc.array(effect, { maxLength: 3 }),
  })
  .map((one) => (one.result === null ? { ...one, effects: [] } : one))

it('an effects section survives encoding and decoding, and is refused from a client', async () => {
  const sections = fc.record({
    kind: fc.constant('effects'),
    group,
    base: natural,
    programs: fc.array(logged, { minLength: 1, maxLength: 3 }),
  })
  await fc.assert(
    fc.property(sections, (section) => {
      const encoded = encodeSection(section)
      expect(decodeSection(encoded).section).toEqual(section)
      expect(() => validateSection(encoded, { origin: 'client' })).toThrow('a client must not send')
    }),
  )
})

it('a program and its answer survive encoding and decoding', async () => {
  const sections = fc.record({ group, attempt, key, body: bytes(50) })
  await fc.assert(
    fc.property(sections, result, (section, given) => {
      const request = { type: 'program', requestId: 1, section }
      const frame = encodeClientFrame({ type: 'requests', mapEpoch: 0, requests: [request] })
      expect(frame.length).toBe(13 + clientRequestBytes(request))
      expect(decodeClientFrame(frame).requests).toEqual([request])
      const answer = { type: 'applied', position: { epoch: 1, version: 2, t: 3 }, result: given }
      expect(decodeAnswer(encodeAnswer(answer))).toEqual(answer)
    }),
  )
})

it('a program of the previous release decodes, although it has the flag 1', () => {
  const section = { group: 1, attempt: null, key: new Uint8Array([107]), body: new Uint8Array([1]) }
  const requests = [{ type: 'program', requestId: 1, section }]
  const frame = encodeClientFrame({ type: 'requests', mapEpoch: 0, requests })
  // The flags precede an attempt of 1 byte, a key of 3 and a body of 5.
  expect(frame[frame.length - 10]).toBe(0)
  frame[frame.length - 10] = 1
  expect(decodeClientFrame(frame).requests).toEqual(requests)
})

it('a program that reports its versions, and its answer, survive encoding and decoding', async () => {
  const sections = fc.record({ group, attempt, key, body: bytes(50) })
  await fc.assert(
    fc.property(
      sections,
      result,
      fc.record({ after: natural, upTo: natural }),
      (section, given, versions) => {
        const requests = [{ type: 'program', requestId: 1, section: { ...section, reportsVersions: true } }]
        expect(
          decodeClientFrame(encodeClientFrame({ type: 'requests', mapEpoch: 0, requests })).requests,
        ).toEqual(requests)
        const answer = {
          type: 'applied',
          position: { epoch: 1, version: 2, t: 3 },
          result: { ...given, versions },
        }
        expect(decodeAnswer(encodeAnswer(answer))).toEqual(answer)
      },
    ),
  )
})

it('the pages and owner records of every slot hash to that slot, whatever their id', () => {
  const id = Buffer.from('}{x}{}}{')
  const wrong = Array.from({ length: limits.slots }, (_, slot) => slot).filter((slot) =>
    [ownerKey(slot, id), pageKey(slot, id, 0x7d)].some(
      (one) => slotOf(one) !== slot || !isCollectionKey(one),
    ),
  )
  expect(wrong).toEqual([])
})

it('each pinned database has a slot of its own, which a hash tag in a key does not change', () => {
  const slots = pinnedDatabases.map(({ prefix }) => slotOf(Buffer.concat([prefix, Buffer.from('{tag}key')])))
  expect(slots).toEqual(pinnedDatabases.map(({ slot }) => slot))
  expect(new Set(slots).size).toBe(16)
})
