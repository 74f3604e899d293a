import type { ShardMap } from '@quorate/protocol'
import type { Refusal } from '../refusal.ts'
import type { SlotRecord } from './slot-record.ts'

/** The state that determines slot ownership: the map, whose epoch has not been raised yet, and the record of slot moves. */
export interface SlotFields {
  readonly map: ShardMap
  readonly slots: SlotRecord
}

export type SlotResult = SlotFields | { readonly refused: Refusal }
