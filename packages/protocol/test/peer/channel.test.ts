import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  BadFrameError,
  channelOf,
  channels,
  decodePeerFrame,
  encodePeerFrame,
  type PeerFrame,
  isAllowedOnChannel,
} from '../../src/index.ts'
import { groupMessage, peerFrame } from '../support/peer-arbitraries.ts'

const places: Record<PeerFrame['type'], readonly string[]> = {
  hello: [],
  welcome: [],
  unwelcome: [],
  progress: [],
  readRound: ['control'],
  readRoundAnswer: [],
  probe: ['control', 'append', 'bulk'],
  messages: ['control', 'append'],
  heartbeat: ['control'],
  heartbeatAnswer: ['control'],
  map: ['control'],
  join: ['control'],
  snapshotAnswer: ['control'],
  stateHash: ['control'],
  excluded: ['control'],
  metaReport: ['control'],
  load: ['control'],
  plan: ['control'],
  operate: ['control'],
  operated: ['control'],
  findings: ['control'],
  space: ['control'],
  addressHint: ['control'],
  silences: ['control'],
  slotMoves: ['control'],
  slotRequest: ['control'],
  slotAnswer: ['control', 'bulk'],
  snapshotChunk: ['bulk'],
  bus: ['bulk'],
  busAck: ['bulk'],
}

test('each peer frame is allowed on exactly one channel, except probes (all channels) and greetings (none)', async () => {
  await fc.assert(
    fc.property(peerFrame, (frame) => {
      const on = channels.filter((channel) => isAllowedOnChannel(frame, channel))
      const messages = frame.type === 'messages' ? frame.messages : []
      const answersRows = frame.type === 'slotAnswer' && 'entries' in frame.answer
      const admits = (channel: string) =>
        frame.type === 'slotAnswer'
          ? channel === (answersRows ? 'bulk' : 'control')
          : messages.every((message) => channelOf(message) === channel)
      expect(on).toEqual(places[frame.type].filter(admits))
    }),
    { numRuns: 500 },
  )
})

test('messages share a frame only if they use the same channel, and only appends use the append channel', async () => {
  await fc.assert(
    fc.property(fc.array(groupMessage, { minLength: 1, maxLength: 5 }), (messages) => {
      for (const channel of channels) {
        const own = messages.filter((message) => channelOf(message) === channel)
        const all = own.length === messages.length
        expect(isAllowedOnChannel({ type: 'messages', messages }, channel)).toBe(all)
        expect(
          own.every(({ message }) => (message.type === 'appendRequest') === (channel === 'append')),
        ).toBe(true)
      }
    }),
  )
})

test('a progress frame with more bytes done than received is neither encoded nor decoded', () => {
  const bytes = encodePeerFrame({ type: 'progress', received: 7, done: 7 })
  expect(decodePeerFrame(bytes)).toEqual({ type: 'progress', received: 7, done: 7 })
  new DataView(bytes.buffer, bytes.byteOffset).setFloat64(9, 8, true)
  expect(() => decodePeerFrame(bytes)).toThrow(BadFrameError)
  expect(() => encodePeerFrame({ type: 'progress', received: 1, done: 2 })).toThrow(
    /more bytes done than received/,
  )
})
