// The limits that a draft enforces while its program runs.
import type { ChannelMessage, LargeProgramLimits } from '@quorate/protocol'
import { TooLarge, TransactionAbort } from './errors.ts'
import { limitError, programLimitError } from './limit-errors.ts'

/**
 * The limit on one program's writes (256 MiB). A SETRANGE of 40 bytes can create a value of 1 MiB, and the host sees the effects
 * only after the run.
 */
const WRITTEN_BYTES_MAX = 268_435_456
/** 16 MiB for the messages of one transaction, including the overhead of each. */
export const PUBLISHED_BYTES_MAX = 16_777_216
const MESSAGE_BYTES = 128
/**
 * A large program may use this many times its limit of entries in keys, because missing and listed keys take memory too. A queue deletes
 * about five missing keys with each job.
 */
const USED_KEYS_PER_ENTRY = 4

export const publishedBytesOf = ({ channel, payload }: ChannelMessage): number =>
  channel.length + payload.length + MESSAGE_BYTES

export function checkWrittenBytes(bytes: number): void {
  if (bytes > WRITTEN_BYTES_MAX)
    throw new TransactionAbort(
      limitError('written_bytes', `ERR a transaction can hold at most ${WRITTEN_BYTES_MAX} bytes of values`),
    )
}

/** In an ordinary program, the limit of work bounds these keys. */
export function checkUsedKeys(keys: number, large: LargeProgramLimits | undefined): void {
  const keysMax = USED_KEYS_PER_ENTRY * (large?.keys ?? Infinity)
  if (keys > keysMax)
    throw new TooLarge(
      limitError(
        'keys',
        `ERR the command, script or transaction uses more than ${keysMax} keys, including missing and listed ones; nothing was done`,
      ),
    )
}

/**
 * The host sees the writes only after the run, and they would extend the limit of work of an endless loop until then. `addedBytes` leaves
 * out the values that were read, because the log holds only their changed parts.
 */
export function checkLargeWrites(entries: number, addedBytes: number, large: LargeProgramLimits): void {
  if (entries > large.keys) throw new TooLarge(programLimitError('keys', 0, large))
  if (addedBytes > large.entryBytes) throw new TooLarge(programLimitError('written_bytes', addedBytes, large))
}
