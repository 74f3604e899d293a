import { type Codec, resolveCodec } from '@quorate/client'
import { KEEPS_TAG_HEADER, READS_SLICES } from '@quorate/protocol'

/** A codec that reads and writes an entry as it is stored, with its tags and even if it is invalidated, as a restore does. */
export const storedBytes: Codec = Object.assign(
  { [KEEPS_TAG_HEADER]: true, [READS_SLICES]: true },
  resolveCodec('raw'),
)
