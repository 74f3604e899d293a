// Log positions are the only numbers on the wire that need not be safe integers.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { decodePeerFrame, encodePeerFrame, type PeerFrame } from '../../src/index.ts'
import { peerFrame } from '../support/peer-arbitraries.ts'

const sampleOf = (type: PeerFrame['type']): Promise<PeerFrame[]> =>
  fc.sample(
    peerFrame.filter((frame) => frame.type === type),
    { numRuns: 1 },
  )
const frames = [...(await sampleOf('hello')), ...(await sampleOf('heartbeat'))]

function withPosition(frame: PeerFrame, position: number): PeerFrame {
  if (frame.type === 'hello') return { ...frame, recoveredLog: position, earlierRuns: [[1, 1, position]] }
  return frame.type === 'heartbeat' ? { ...frame, syncedLog: position } : frame
}

test.each(frames)('a $type carries each block boundary below 2^64 exactly', async (frame) => {
  const property = fc.property(fc.integer({ min: 0, max: 2 ** 52 - 1 }), (block) => {
    const sent = withPosition(frame, block * 4_096)
    expect(decodePeerFrame(encodePeerFrame(sent))).toEqual(sent)
  })
  await fc.assert(property, { examples: [[2 ** 41], [2 ** 52 - 1]] })
})

test.each(frames)('a $type with any other number beyond the safe integers is refused', (frame) => {
  const write = frame.type === 'hello' ? 'writeDoubleBE' : 'writeDoubleLE'
  const valid = Buffer.alloc(8)
  valid[write](2 ** 60 + 4_096)
  for (const position of [2 ** 53 + 2, 2 ** 64, -(2 ** 60), Infinity, NaN]) {
    expect(() => encodePeerFrame(withPosition(frame, position))).toThrow(String(position))
    const bytes = Buffer.from(encodePeerFrame(withPosition(frame, 2 ** 60 + 4_096)))
    bytes[write](position, bytes.indexOf(valid))
    expect(() => decodePeerFrame(bytes)).toThrow('expected a log position')
  }
})
