import { FRAGMENT_BYTES, largeProgramLimits } from '@quorate/protocol'
import { LargeTransferMemory } from '../../src/server/native/large-transfers.ts'

export const largeTransferMemory = (
  largeProgramBytes: number = largeProgramLimits.bodyBytes,
  fragmentBytes: number = FRAGMENT_BYTES,
): LargeTransferMemory => new LargeTransferMemory({ largeProgramBytes, fragmentBytes })
