// The wire format of the ceiling, a reference system without consensus. Its processes trust each other, so messages are not validated.
import { Packr, unpack } from 'msgpackr'
import type { ClientOptions, ServerOptions } from 'ws'

const packr = new Packr({ useRecords: false })

/** An operation's id, its key and, for a write, its value. A read that a follower must confirm has `true` instead of a value. */
export type CeilingOperation = readonly [number, string, (Uint8Array | true)?]

/** A follower acknowledges the batch with this number at once, without writing it. That confirms the reads that the leader holds. */
export const CONFIRMATION = 0

export const socketOptions: ClientOptions & ServerOptions = {
  perMessageDeflate: false,
  skipUTF8Validation: true,
}

export function pack(message: unknown): Buffer {
  return packr.pack(message)
}

export function unpackOperations(data: Uint8Array): CeilingOperation[] {
  return unpack(data) as CeilingOperation[]
}

/** Decodes a response, which lists the ids of the completed operations. */
export function unpackIds(data: Uint8Array): number[] {
  return unpack(data) as number[]
}

/** Decodes a response to a client that sends confirmed reads. The id of such a read is followed by its value. */
export function unpackIdsAndValues(data: Uint8Array): (number | Uint8Array)[] {
  return unpack(data) as (number | Uint8Array)[]
}

/**
 * Decodes a batch sent to a follower: its number and its operations. The operations are packed only once, for both the leader's log and the
 * followers.
 */
export function unpackBatch(data: Uint8Array): readonly [number, Uint8Array] {
  return unpack(data) as [number, Uint8Array]
}

/** Decodes a follower's acknowledgement: the number of a batch that it has written and synced. */
export function unpackNumber(data: Uint8Array): number {
  return unpack(data) as number
}
