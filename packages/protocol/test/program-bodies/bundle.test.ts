// The codecs of bundles and their replies.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  BadFrameError,
  bundleLimits,
  bundleReplyOverhead,
  decodeBundle,
  decodeBundleReply,
  encodeBundle,
  encodeBundleReply,
  programStatuses,
} from '../../src/index.ts'
import { bytes, key } from '../support/arbitraries.ts'
import { comparable } from '../support/comparable.ts'

const program = fc.record({ key, body: bytes(40), followsPrevious: fc.boolean(), isSkipped: fc.boolean() })
const bundle = fc.array(program, { minLength: 1 })
const results = fc.array(
  fc.option(
    fc.record({
      type: fc.constant('program'),
      status: fc.constantFrom(...programStatuses),
      reply: bytes(40),
    }),
  ),
)
const small = { key: Uint8Array.of(1), body: Uint8Array.of(7), followsPrevious: false }

it('a bundle survives a round trip, and keeps its length when its programs are skipped', async () => {
  const property = fc.property(bundle, (programs) => {
    const body = encodeBundle(programs)
    expect(comparable(decodeBundle(body))).toEqual(comparable(programs))
    expect(encodeBundle(programs.map((one) => ({ ...one, isSkipped: true })))).toHaveLength(body.length)
  })
  await fc.assert(property)
})

it("a bundle's reply survives a round trip, within the overhead that the leader reserves", async () => {
  const property = fc.property(results, (given) => {
    const reply = encodeBundleReply(given)
    expect(comparable(decodeBundleReply(reply))).toEqual(comparable(given))
    const replyBytes = given.reduce((sum, one) => sum + (one?.reply.length ?? 0), 0)
    expect(reply.length).toBeLessThanOrEqual(bundleReplyOverhead(given.length) + replyBytes)
  })
  await fc.assert(property)
})

it('the stored bytes of a reply and the bytes of a bundle stay as they are', () => {
  const body = encodeBundle([small, { ...small, followsPrevious: true, isSkipped: true }])
  const reply = encodeBundleReply([null, { type: 'program', status: 'replied', reply: Uint8Array.of(7) }])
  expect([body, reply].map((one) => Buffer.from(one).toString('hex'))).toEqual([
    '020200000100010100000007030100010100000007',
    '020200ff000100000007',
  ])
})

it('a bundle or a reply that is cut short or has a surplus byte is refused', async () => {
  const property = fc.property(bundle, results, fc.nat(), (programs, given, cut) => {
    const damaged = (whole: Uint8Array): Uint8Array[] => [
      whole.subarray(0, 1 + (cut % (whole.length - 1))),
      Buffer.concat([whole, Uint8Array.of(0)]),
    ]
    expect(damaged(encodeBundle(programs)).map(decodeBundle)).toEqual([null, null])
    for (const reply of damaged(encodeBundleReply(given)))
      expect(() => decodeBundleReply(reply)).toThrow(BadFrameError)
  })
  await fc.assert(property)
})

it('a bundle has from 1 to 512 programs, and no unknown flag', () => {
  const countOf = (length: number) => decodeBundle(encodeBundle(Array.from({ length }, () => small)))?.length
  expect([0, 1, 512, bundleLimits.programs + 1].map(countOf)).toEqual([undefined, 1, 512, undefined])
  expect(decodeBundle(encodeBundle([small]).fill(4, 3, 4))).toBeNull()
})

it('the body and the reply of an ordinary program are not taken for those of a bundle', () => {
  expect(decodeBundle(encodeBundle([small]).fill(1, 0, 1))).toBeNull()
  expect(decodeBundleReply(encodeBundleReply([]).fill(1, 0, 1))).toBeNull()
})
