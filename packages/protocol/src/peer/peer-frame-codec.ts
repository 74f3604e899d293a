// The table of the frames from node to node. frame/types.ts gives their first bytes, and peer-frame.ts their meaning.
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import {
  binary,
  checked,
  converted,
  flag,
  flatList,
  identity,
  integer,
  type Layout,
  list,
  logPosition,
  natural,
  nullable,
  oneOf,
  positive,
  record,
  rest,
  text,
  tuple,
  u32,
  view,
} from '../bytes/msgpack-layout.ts'
import { decodeConfiguration, encodeConfiguration } from './configuration.ts'
import { address, answerJson, hello, message, name, requestJson, shardMap } from '../frame/fields.ts'
import type { FrameParts } from '../frame/parts.ts'
import { checkedFrame, frameTypeOf } from '../frame/length.ts'
import { frameCodecs, type FrameTable } from '../frame/table.ts'
import { peerFrameTypes } from '../frame/types.ts'
import { limits } from '../limits.ts'
import { decodeSlotMoves, encodeSlotMoves, type SlotMove } from '../operator/slot-move.ts'
import type { GroupMessage, NodeUtilization, PeerFrame } from './peer-frame.ts'
import { decodeBusAck, decodeBusMessages, encodeBusFrame } from './bus-codec.ts'
import { channels } from './channel.ts'
import { readGroupMessage, writeGroupMessage } from './group-message-codec.ts'
import {
  decodeHeartbeat,
  decodeHeartbeatAnswer,
  encodeHeartbeat,
  encodeHeartbeatAnswer,
} from './heartbeat-codec.ts'
import { decodeProbe, decodeProgress, encodeProbe, encodeProgress } from './progress-codec.ts'
import { decodeReadRound, encodeReadRound } from './read-round-codec.ts'
import { slotAnswer, slotRequest } from './slot-request-codec.ts'
import { snapshotRow } from './snapshot-row.ts'

/** `type u8 | count u32`. */
export const MESSAGES_HEADER_BYTES = 5

/** Large enough for a report that lists every slot twice. */
const REPORT_BYTES_MAX = 65_536 + limits.messageBytes
const HEX = /^[0-9a-f]+$/

const snapshotId = text(1, 255)
const stateHash = checked(text(1, 128), 'state hash is not lower-case hex', (hash) => HEX.test(hash))
const slotMoves = converted<readonly SlotMove[], Uint8Array>(view, encodeSlotMoves, decodeSlotMoves)
const percentages = record({ busyPercent: integer(0, 100), freeCpuPercent: u32 })
const percentagesAndWork = record({ busyPercent: integer(0, 100), freeCpuPercent: u32, work: nullable(u32) })
/** A node that does not know its utilization leaves all fields out. */
const utilization: Layout<NodeUtilization | null> = rest<NodeUtilization | null>({
  pack: (time) => {
    if (time === null) return []
    return time.work === undefined
      ? percentages.pack(time)
      : percentagesAndWork.pack({ ...time, work: time.work })
  },
  unpack: (packed, field) => {
    const length = Array.isArray(packed) ? packed.length : null
    return length === 0 ? null : (length === 3 ? percentagesAndWork : percentages).unpack(packed, field)
  },
})

const table: FrameTable<PeerFrame> = {
  messages: { encode: encodeMessages, decode: decodeMessages },
  heartbeat: { encode: encodeHeartbeat, decode: decodeHeartbeat },
  heartbeatAnswer: { encode: encodeHeartbeatAnswer, decode: decodeHeartbeatAnswer },
  readRound: { encode: encodeReadRound, decode: decodeReadRound },
  readRoundAnswer: { encode: encodeReadRound, decode: decodeReadRound },
  probe: { encode: encodeProbe, decode: decodeProbe },
  progress: { encode: encodeProgress, decode: decodeProgress },
  bus: { encode: encodeBusFrame, decode: decodeBusMessages },
  busAck: { encode: encodeBusFrame, decode: decodeBusAck },

  hello: hello(
    record({
      protocolMin: positive,
      protocolMax: positive,
      features: u32,
      clusterId: nullable(identity),
      dirId: identity,
      boot: natural,
      runId: natural,
      earlierRuns: list(tuple(natural, natural, logPosition), 0, limits.earlierRuns),
      name,
      peerAddress: address,
      clientAddress: address,
      to: nullable(identity),
      mapEpoch: natural,
      recoveredLog: logPosition,
      channel: oneOf(channels),
      link: positive,
    }),
  ),
  welcome: record({
    dirId: identity,
    boot: natural,
    clusterId: nullable(identity),
    protocol: positive,
    mapEpoch: natural,
  }),
  unwelcome: record({
    code: oneOf([
      'WRONG_CLUSTER',
      'WRONG_NODE',
      'RESTORED',
      'BANNED',
      'REMOVED',
      'PROTOCOL_VERSION',
      'BAD_FRAME',
    ]),
    message,
  }),
  join: record({ name, dirId: identity, peerAddress: address, clientAddress: address }),
  addressHint: record({ dirId: identity, peerAddress: address }),
  map: record({ map: shardMap() }),

  snapshotChunk: record({
    group: u32,
    from: positive,
    to: positive,
    term: natural,
    snapshot: record({
      id: snapshotId,
      index: natural,
      term: natural,
      configuration: converted(view, encodeConfiguration, decodeConfiguration),
      configurationIndex: natural,
      machine: binary(),
      rowCount: natural,
    }),
    chunk: natural,
    last: flag,
    rows: list(snapshotRow),
  }),
  snapshotAnswer: record({
    group: u32,
    from: positive,
    to: positive,
    snapshot: snapshotId,
    nextChunk: natural,
    outcome: oneOf(['more', 'installed', 'refused']),
  }),
  stateHash: record({ group: u32, from: positive, index: natural, hash: stateHash }),
  excluded: record({ group: u32, to: positive, configurationIndex: natural }),
  metaReport: record({ command: binary(0, REPORT_BYTES_MAX) }),
  load: record({ leads: u32, time: utilization }),

  plan: record({ epoch: natural, text: text(0, limits.operationBytes) }),
  operate: record({ requestId: natural, json: requestJson }),
  operated: record({ requestId: natural, json: answerJson }),
  findings: record({ quarantined: list(u32), silent: list(identity) }),
  silences: record({ silences: flatList(2, tuple(identity, natural)) }),
  space: record({
    freeBytes: natural,
    reserveBytes: natural,
    sizes: flatList(2, tuple(u32, natural)),
    declining: flatList(2, tuple(u32, natural)),
  }),
  slotMoves: record({ epoch: natural, moves: slotMoves }),
  slotRequest: record({ requestId: natural, group: u32, request: rest(slotRequest) }),
  slotAnswer: record({ requestId: natural, answer: rest(slotAnswer) }),
}

const { encoders, decoders } = frameCodecs<PeerFrame>(table, peerFrameTypes, [
  'map',
  'snapshotChunk',
  'slotAnswer',
])

/**
 * Encodes a frame into a new buffer. Asserts that the frame fits in `limits.frameBytes`; use `groupMessageBytesMax` and
 * `snapshotRowBytesMax` to split data across frames beforehand.
 */
export function encodePeerFrame(frame: PeerFrame): Uint8Array {
  return encoders[frame.type](frame)
}

/**
 * Decodes a peer's frame. The result is safe to retain, if a frame of at least `SHARED_BYTES_MIN` never changes. Command payloads are
 * validated separately, by `validateSections`.
 * @throws BadFrameError unless `bytes` is exactly one well-formed frame
 */
export function decodePeerFrame(bytes: Uint8Array): PeerFrame {
  const decode = decoders.get(frameTypeOf(bytes))
  if (decode === undefined) throw new BadFrameError('unknown peer frame type')
  return decode(bytes)
}

/** Encodes a `messages` frame for `sendFrame`. Large payloads are not copied, so the frames for all followers share them. */
export function encodeMessagesInParts(messages: readonly GroupMessage[]): FrameParts {
  return writeMessages(messages).finishInParts()
}

function encodeMessages({ messages }: Extract<PeerFrame, { type: 'messages' }>): Uint8Array {
  return checkedFrame(writeMessages(messages).finish())
}

function writeMessages(messages: readonly GroupMessage[]): ByteWriter {
  const writer = new ByteWriter(MESSAGES_HEADER_BYTES)
  writer.u8(peerFrameTypes.messages, 'frame type')
  writer.u32(messages.length, 'messages')
  for (const each of messages) writeGroupMessage(writer, each)
  return writer
}

function decodeMessages(bytes: Uint8Array): PeerFrame {
  const reader = new ByteReader(bytes, 1)
  const messages: GroupMessage[] = []
  for (let left = reader.u32(); left > 0; left -= 1) messages.push(readGroupMessage(reader))
  reader.end()
  return { type: 'messages', messages }
}
