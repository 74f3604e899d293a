// GETBIT and SETBIT. Bit 0 is the most significant bit of the first byte.
import { readModifyWrite } from '../keyspace/read-modify-write.ts'
import { type Commands, keyOf } from '../context.ts'
import type { Reply } from '../protocol/reply.ts'
import { parseInteger, toRedisString } from '../keyspace/values.ts'
import { CommandError } from './arguments.ts'

const EMPTY_BUFFER = Buffer.alloc(0)
/** The maximum length of a value in bits, in Quorate and in Redis respectively. */
export const BITS_MAX: number = 8 * 1_048_576
const REDIS_BITS_MAX = 2 ** 32

/** Returns 0 for offsets past the end of the string. */
export const bitAt = (text: Buffer, at: number): number => ((text[at >>> 3] ?? 0) >> (7 - (at & 7))) & 1

/** Sets or clears one bit. The buffer must already be long enough. */
function writeBit(text: Buffer, at: number, isSet: boolean): void {
  const mask = 0x80 >> (at & 7)
  const { [at >>> 3]: byte = 0 } = text
  text[at >>> 3] = isSet ? byte | mask : byte & ~mask
}

function parseBitOffset(given: Buffer | undefined, bitsMax = BITS_MAX): number {
  const bit = given === undefined ? null : parseInteger(given)
  if (bit === null || bit < 0 || bit >= bitsMax)
    throw new CommandError('ERR bit offset is not an integer or out of range')
  return bit
}

export const bitCommands: Commands = {
  getbit: {
    keyAt: 0,
    arguments: [2, 2],
    run: async ([key = EMPTY_BUFFER, offset], context) => {
      const bitOffset = parseBitOffset(offset, REDIS_BITS_MAX)
      const value = await context.cache.get(keyOf(context, key))
      return value === undefined ? 0 : bitAt(toRedisString(value), bitOffset)
    },
  },
  setbit: {
    keyAt: 0,
    arguments: [3, 3],
    run: ([key = EMPTY_BUFFER, offset, bit], context) => {
      const bitOffset = parseBitOffset(offset)
      const wanted = bit?.toString('latin1')
      if (wanted !== '0' && wanted !== '1')
        throw new CommandError('ERR bit is not an integer or out of range')
      return readModifyWrite<Reply>(context, key, (current) => {
        const before = current?.text ?? EMPTY_BUFFER
        const text = Buffer.alloc(Math.max(before.length, (bitOffset >>> 3) + 1))
        before.copy(text)
        writeBit(text, bitOffset, wanted === '1')
        return { next: { text }, result: bitAt(before, bitOffset) }
      })
    },
  },
}
