// GETBIT and SETBIT. Bit 0 is the most significant bit of the first byte.
import { limits } from '@quorate/protocol'
import { EMPTY_BUFFER } from '../arguments.ts'
import { type KeyCommands, keyOf } from '../command.ts'
import { CommandError } from '../errors.ts'
import { parseInteger } from '../values.ts'
import { openString, readString, replaceString } from './access.ts'

/** The maximum length of a value in bits, in Quorate and in Redis respectively. */
export const BITS_MAX: number = 8 * limits.largeValueBytes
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

export const bitCommands: KeyCommands = {
  getbit: {
    isReadOnly: true,
    keyAt: 0,
    arguments: [2, 2],
    run: ([key = EMPTY_BUFFER, offset], context) => {
      const bitOffset = parseBitOffset(offset, REDIS_BITS_MAX)
      const at = bitOffset >>> 3
      return bitAt(openString(context, keyOf(context, key)).subarray(at, at + 1), bitOffset & 7)
    },
  },
  setbit: {
    keyAt: 0,
    arguments: [3, 3],
    run: ([name = EMPTY_BUFFER, offset, bit], context) => {
      const bitOffset = parseBitOffset(offset)
      const wanted = bit?.toString('latin1')
      if (wanted !== '0' && wanted !== '1')
        throw new CommandError('ERR bit is not an integer or out of range')
      const key = keyOf(context, name)
      const before = readString(context, key) ?? EMPTY_BUFFER
      const text = Buffer.alloc(Math.max(before.length, (bitOffset >>> 3) + 1))
      before.copy(text)
      writeBit(text, bitOffset, wanted === '1')
      replaceString(context, key, text)
      return bitAt(before, bitOffset)
    },
  },
}
