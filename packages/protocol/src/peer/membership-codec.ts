// Encodes and decodes the peer frames about group membership and load, which are sent outside Raft.
import { FieldReader } from '../bytes/field-reader.ts'
import { packFrame, unpackFrame } from '../bytes/msgpack-frame.ts'
import { peerFrameTypes } from '../frame-types.ts'
import { limits } from '../limits.ts'
import type { PeerFrame } from '../peer-frame.ts'

/** Large enough for a report that lists every slot twice. */
const REPORT_BYTES_MAX = 65_536 + limits.messageBytes

type Frame<Type extends PeerFrame['type']> = Extract<PeerFrame, { type: Type }>

export function encodeExcluded({ group, to, configurationIndex }: Frame<'excluded'>): Uint8Array {
  return packFrame(peerFrameTypes.excluded, [group, to, configurationIndex])
}

export function decodeExcluded(bytes: Uint8Array): Frame<'excluded'> {
  const fields = new FieldReader(unpackFrame(bytes), 3)
  const group = fields.u32()
  const to = fields.positive()
  return { type: 'excluded', group, to, configurationIndex: fields.natural() }
}

export function encodeMetaReport({ command }: Frame<'metaReport'>): Uint8Array {
  return packFrame(peerFrameTypes.metaReport, [command])
}

/** Decodes a report, except for the meta command inside it, which the node decodes. */
export function decodeMetaReport(bytes: Uint8Array): Frame<'metaReport'> {
  const fields = new FieldReader(unpackFrame(bytes), 1)
  const command = fields.copy()
  if (command.length > REPORT_BYTES_MAX) fields.fail('meta command too long')
  return { type: 'metaReport', command }
}

export function encodeLoad({ leads, time }: Frame<'load'>): Uint8Array {
  return packFrame(
    peerFrameTypes.load,
    time === null ? [leads] : [leads, time.busyPercent, time.freeCpuPercent],
  )
}

export function decodeLoad(bytes: Uint8Array): Frame<'load'> {
  const given = unpackFrame(bytes)
  const hasTime = Array.isArray(given) && given.length > 1
  const fields = new FieldReader(given, hasTime ? 3 : 1)
  const leads = fields.u32()
  const time = hasTime ? { busyPercent: fields.natural(100), freeCpuPercent: fields.u32() } : null
  return { type: 'load', leads, time }
}
