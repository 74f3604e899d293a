// Encodes and decodes the peer frames for cluster administration: the plan, forwarded operator requests and failure reports.
import { FieldReader } from '../bytes/field-reader.ts'
import { packFrame, unpackFrame } from '../bytes/msgpack-frame.ts'
import { peerFrameTypes } from '../frame-types.ts'
import { limits } from '../limits.ts'
import { decodeSlotMoves, encodeSlotMoves } from '../operator/slot-move.ts'
import type { PeerFrame } from '../peer-frame.ts'

type OperatorFrame = Extract<
  PeerFrame,
  { type: 'plan' | 'operate' | 'operated' | 'findings' | 'silences' | 'slotMoves' }
>

export function encodeOperator(frame: OperatorFrame): Uint8Array {
  switch (frame.type) {
    case 'plan':
      return packFrame(peerFrameTypes.plan, [frame.epoch, frame.text])
    case 'findings':
      return packFrame(peerFrameTypes.findings, [frame.quarantined, frame.silent])
    case 'silences':
      return packFrame(peerFrameTypes.silences, [frame.silences.flat()])
    case 'slotMoves':
      return packFrame(peerFrameTypes.slotMoves, [frame.epoch, encodeSlotMoves(frame.moves)])
    case 'operate':
    case 'operated':
      return packFrame(peerFrameTypes[frame.type], [frame.requestId, frame.json])
  }
}

export function decodeOperator(bytes: Uint8Array): OperatorFrame {
  if (bytes[0] === peerFrameTypes.findings) return decodeFindings(bytes)
  if (bytes[0] === peerFrameTypes.silences) return decodeSilences(bytes)
  const fields = new FieldReader(unpackFrame(bytes), 2)
  const number = fields.natural()
  if (bytes[0] === peerFrameTypes.plan)
    return { type: 'plan', epoch: number, text: fields.text(0, limits.operationBytes) }
  if (bytes[0] === peerFrameTypes.slotMoves)
    return { type: 'slotMoves', epoch: number, moves: decodeSlotMoves(fields.view()) }
  if (bytes[0] === peerFrameTypes.operate)
    return { type: 'operate', requestId: number, json: fields.text(0, limits.operationBytes) }
  return { type: 'operated', requestId: number, json: fields.text(0, limits.frameBytes) }
}

function decodeFindings(bytes: Uint8Array): OperatorFrame {
  const fields = new FieldReader(unpackFrame(bytes), 2)
  const groups = listOf(fields)
  const quarantined = groups.listed.map(() => groups.reader.u32())
  const nodes = listOf(fields)
  return { type: 'findings', quarantined, silent: nodes.listed.map(() => nodes.reader.identity()) }
}

function decodeSilences(bytes: Uint8Array): OperatorFrame {
  const { listed, reader } = listOf(new FieldReader(unpackFrame(bytes), 1))
  if (listed.length % 2 !== 0) reader.fail('a silent node is listed without a duration')
  const silences = listed.slice(listed.length / 2).map(() => [reader.identity(), reader.natural()] as const)
  return { type: 'silences', silences }
}

function listOf(fields: FieldReader): { readonly listed: readonly unknown[]; readonly reader: FieldReader } {
  const listed = fields.array()
  return { listed, reader: new FieldReader(listed, listed.length) }
}
