// The checksum of LevelDB's files, compared with its definition.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { crc32c } from '../../../src/state/leveldb/crc32c.ts'

describe('CRC-32C', () => {
  it('crc32c matches the test vectors of RFC 3720', () => {
    expect(crc32c(Buffer.from('123456789'))).toBe(0xe306_9283)
    expect(crc32c(new Uint8Array(32))).toBe(0x8a91_36aa)
    expect(crc32c(new Uint8Array(32).fill(0xff))).toBe(0x62a8_ab43)
    expect(crc32c(new Uint8Array(0))).toBe(0)
  })

  it('crc32c does not depend on the offset of the bytes in their buffer', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), fc.nat({ max: 16 }), (bytes, from) => {
        const memory = new Uint8Array(from + bytes.length + 16).fill(0xa5)
        memory.set(bytes, from)
        expect(crc32c(memory.subarray(from, from + bytes.length))).toBe(bitByBit(bytes))
      }),
    )
  })
})

function bitByBit(bytes: Uint8Array): number {
  let crc = 0xffff_ffff
  for (const byte of bytes) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit += 1) crc = (crc & 1) === 0 ? crc >>> 1 : (crc >>> 1) ^ 0x82f6_3b78
  }
  return ~crc >>> 0
}
