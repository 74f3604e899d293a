// Encodes and decodes the pub/sub frames between nodes.
import assert from 'node:assert/strict'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { checkedFrame } from '../frame/length.ts'
import { peerFrameTypes } from '../frame/types.ts'
import { limits } from '../limits.ts'
import { KEYSPACE_EVENTS_MAX } from '../pubsub/keyspace-events.ts'
import {
  type BusMessage,
  type BusFrame,
  type PortMessage,
  type PubSubChannel,
  TOPIC_BYTES_MAX,
  type TopicKind,
  topicKinds,
} from '../pubsub/bus-message.ts'
import { unreachable } from '../unreachable.ts'

const busMessageTypes = {
  message: 1,
  topic: 2,
  events: 3,
  current: 4,
  request: 5,
  response: 6,
  late: 7,
  lost: 8,
  inquiry: 9,
  skipped: 10,
} as const
/** `type u8, stream pos, sequence, count u32`. */
const HEADER_BYTES = 21
const ALL_CHANNELS = 0xff_ff_ff_ff

export function encodeBusFrame(frame: BusFrame): Uint8Array {
  const writer = new ByteWriter(HEADER_BYTES)
  writer.u8(peerFrameTypes[frame.type], 'frame type')
  writer.positive(frame.stream, 'stream')
  if (frame.type === 'busAck') writer.natural(frame.sequence, 'sequence')
  else {
    writer.positive(frame.sequence, 'sequence')
    writer.u32(frame.busMessages.length, 'messages')
    for (const busMessage of frame.busMessages) writeBusMessage(writer, busMessage)
  }
  return checkedFrame(writer.finish())
}

export function decodeBusMessages(bytes: Uint8Array): BusFrame {
  const reader = new ByteReader(bytes, 1)
  const [stream, sequence] = [reader.positive(), reader.positive()]
  const busMessages: BusMessage[] = []
  for (let left = reader.u32(); left > 0; left -= 1) busMessages.push(readBusMessage(reader))
  reader.end()
  return { type: 'bus', stream, sequence, busMessages }
}

export function decodeBusAck(bytes: Uint8Array): BusFrame {
  const reader = new ByteReader(bytes, 1)
  const [stream, sequence] = [reader.positive(), reader.natural()]
  reader.end()
  return { type: 'busAck', stream, sequence }
}

function writeBusMessage(writer: ByteWriter, busMessage: BusMessage): void {
  writer.u8(busMessageTypes[busMessage.type], 'message type')
  switch (busMessage.type) {
    case 'message':
    case 'late': {
      const { key, payload } = busMessage.message
      writeChannel(writer, busMessage.message)
      writeName(writer, key ?? new Uint8Array(0), limits.storedKeyBytes)
      assert.ok(payload.length <= limits.publishedBytes, 'pub/sub payload too large')
      writer.u32(payload.length, 'payload')
      return writer.raw(payload)
    }
    case 'topic':
      writer.u8(topicKinds.indexOf(busMessage.kind), 'kind')
      writeName(writer, busMessage.name, TOPIC_BYTES_MAX)
      return writer.u32(busMessage.count, 'subscribers')
    case 'events':
      writer.natural(busMessage.stamp, 'stamp')
      return writer.u16(busMessage.events, 'events')
    case 'current':
      return writer.positive(busMessage.stream, 'stream')
    case 'request':
    case 'response':
      assert.ok(busMessage.payload.length <= limits.publishedBytes, 'payload of a port too large')
      writer.positive(busMessage.id, 'id')
      writer.u32(busMessage.payload.length, 'payload')
      return writer.raw(busMessage.payload)
    case 'lost':
      return undefined
    case 'inquiry':
      writer.natural(busMessage.subscriptions, 'subscriptions')
      return writer.natural(busMessage.heartbeat, 'heartbeat')
    case 'skipped':
      writer.natural(busMessage.subscriptions, 'subscriptions')
      writer.u32(busMessage.channels?.length ?? ALL_CHANNELS, 'channels')
      for (const channel of busMessage.channels ?? []) writeChannel(writer, channel)
      return undefined
    default:
      return unreachable(busMessage)
  }
}

function readBusMessage(reader: ByteReader): BusMessage {
  switch (reader.u8()) {
    case busMessageTypes.message:
      return readMessage(reader, 'message')
    case busMessageTypes.late:
      return readMessage(reader, 'late')
    case busMessageTypes.topic: {
      const kind = readKind(reader)
      const name = readBytes(reader, reader.u16(), TOPIC_BYTES_MAX)
      return { type: 'topic', kind, name, count: reader.u32() }
    }
    case busMessageTypes.events: {
      const [stamp, events] = [reader.natural(), reader.u16()]
      if (stamp > limits.logTimeMsMax || events > KEYSPACE_EVENTS_MAX)
        reader.fail('keyspace event flags or stamp out of range')
      return { type: 'events', stamp, events }
    }
    case busMessageTypes.current:
      return { type: 'current', stream: reader.positive() }
    case busMessageTypes.request:
      return readPortMessage(reader, 'request')
    case busMessageTypes.response:
      return readPortMessage(reader, 'response')
    case busMessageTypes.lost:
      return { type: 'lost' }
    case busMessageTypes.inquiry:
      return { type: 'inquiry', subscriptions: reader.natural(), heartbeat: reader.natural() }
    case busMessageTypes.skipped:
      return { type: 'skipped', subscriptions: reader.natural(), channels: readChannels(reader) }
    default:
      return reader.fail('unknown cluster bus message type')
  }
}

function readMessage(reader: ByteReader, type: 'message' | 'late'): BusMessage {
  const { kind, channel } = readChannel(reader)
  const key = readBytes(reader, reader.u16(), limits.storedKeyBytes)
  const payload = readBytes(reader, reader.u32(), limits.publishedBytes)
  return { type, message: { kind, channel, payload, key: key.length === 0 ? null : key } }
}

function readChannel(reader: ByteReader): PubSubChannel {
  const kind = readKind(reader)
  if (kind === 'pattern') return reader.fail('cannot publish to a pattern')
  return { kind, channel: readBytes(reader, reader.u16(), TOPIC_BYTES_MAX) }
}

function readChannels(reader: ByteReader): PubSubChannel[] | null {
  const count = reader.u32()
  if (count === ALL_CHANNELS) return null
  const channels: PubSubChannel[] = []
  while (channels.length < count) channels.push(readChannel(reader))
  return channels
}

function writeChannel(writer: ByteWriter, { kind, channel }: PubSubChannel): void {
  writer.u8(topicKinds.indexOf(kind), 'kind')
  writeName(writer, channel, TOPIC_BYTES_MAX)
}

function readPortMessage(reader: ByteReader, type: PortMessage['type']): PortMessage {
  const id = reader.positive()
  return { type, id, payload: readBytes(reader, reader.u32(), limits.publishedBytes) }
}

function writeName(writer: ByteWriter, name: Uint8Array, bytesMax: number): void {
  assert.ok(name.length <= bytesMax, 'channel name or key too long')
  writer.u16(name.length, 'name')
  writer.raw(name)
}

const readKind = (reader: ByteReader): TopicKind =>
  topicKinds[reader.u8()] ?? reader.fail('unknown subscription kind')

const readBytes = (reader: ByteReader, length: number, bytesMax: number): Uint8Array =>
  length > bytesMax ? reader.fail('channel name, key or payload too long') : reader.copy(length)
