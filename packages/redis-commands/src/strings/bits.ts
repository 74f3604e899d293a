// GETBIT and SETBIT. Bit 0 is the most significant bit of the first byte.
import { limits } from '@quorate/protocol'
import { EMPTY_BUFFER } from '../arguments.ts'
import { type KeyCommands, keyOf } from '../command.ts'
import { CommandError } from '../errors.ts'
import { limitError } from '../limit-errors.ts'
import { parseInteger } from '../values.ts'
import { openString } from './access.ts'
import { editString, planOfWrite } from './edit.ts'

/** The maximum length of a value in bits, in Quorate and in Redis respectively. */
const BITS_MAX = 8 * limits.largeValueBytes
const REDIS_BITS_MAX = 2 ** 32

/** Returns 0 for offsets past the end of the string. */
export const bitAt = (text: Buffer, at: number): number => ((text[at >>> 3] ?? 0) >> (7 - (at & 7))) & 1

/** Parses an offset that Redis accepts, and counts it in units of `width` bits. */
export function parseBitOffset(given: Buffer | undefined, width = 1): number {
  const index = given === undefined ? null : parseInteger(given)
  if (index === null || index < 0 || index * width >= REDIS_BITS_MAX)
    throw new CommandError('ERR bit offset is not an integer or out of range')
  return index * width
}

/** Fails unless a value can hold the bit. */
export function checkWrittenBit(at: number): void {
  if (at >= BITS_MAX)
    throw new CommandError(
      limitError(
        'value_bytes',
        `ERR bit offset is out of range: a value has at most ${limits.largeValueBytes} bytes, so its last bit is ${BITS_MAX - 1}`,
      ),
    )
}

export const bitCommands: KeyCommands = {
  getbit: {
    isReadOnly: true,
    keyAt: 0,
    arguments: [2, 2],
    run: ([key = EMPTY_BUFFER, offset], context) => {
      const bitOffset = parseBitOffset(offset)
      const at = bitOffset >>> 3
      return bitAt(openString(context, keyOf(context, key)).subarray(at, at + 1), bitOffset & 7)
    },
  },
  setbit: {
    keyAt: 0,
    arguments: [3, 3],
    run: ([name = EMPTY_BUFFER, offset, bit], context) => {
      const bitOffset = parseBitOffset(offset)
      checkWrittenBit(bitOffset)
      const wanted = bit?.toString('latin1')
      if (wanted !== '0' && wanted !== '1')
        throw new CommandError('ERR bit is not an integer or out of range')
      const [at, mask] = [bitOffset >>> 3, 0x80 >> (bitOffset & 7)]
      const key = keyOf(context, name)
      let isChanged = false
      const text = editString(context, key, (length) => {
        isChanged = at >= length
        return planOfWrite(at, 1)
      })
      const byte = text.subarray(at, at + 1)[0] ?? 0
      text.write(at, Buffer.allocUnsafe(1).fill(wanted === '1' ? byte | mask : byte & ~mask))
      text.save()
      const before = Number((byte & mask) !== 0)
      if (isChanged || before !== Number(wanted)) context.draft.events?.add('setbit', key)
      return before
    },
  },
}
