// A log entry that exceeds a frame reaches a peer in fragments, in order with the other appends of its group.
import {
  channels,
  encodePeerFrame,
  type GroupMessage,
  limits,
  type PeerFrame,
  peerFrameTypes,
} from '@quorate/protocol'
import { expect, it } from 'vitest'
import { LargeAppends } from '../../../src/replication/links/large-appends.ts'
import { fragmentsOf } from '../../support/fragments.ts'
import { A, append, helloOf, LinkWorld, RawPeer, vote } from '../../support/link-world.ts'

const MIB = 1_048_576

function emptyAppend(group: number, previousIndex: number): GroupMessage {
  const message = {
    type: 'appendRequest',
    term: 1,
    previousIndex,
    previousTerm: 1,
    commitIndex: 0,
    entries: [],
  } as const
  return { group, from: 1, to: 2, message, payloads: [] }
}

async function linked(fragmentBytes?: number) {
  const world = new LinkWorld()
  await world.listen()
  const link = world.link(fragmentBytes)
  await world.ready(link)
  const messages = () => world.received.flatMap((frame) => (frame.type === 'messages' ? frame.messages : []))
  return {
    world,
    messages,
    send: (...all: GroupMessage[]) => link.send({ type: 'messages', messages: all }),
    /** Returns `group:bytes` for each append that has arrived. */
    arrived: () => messages().map(({ group, payloads }) => `${group}:${payloads[0]?.payload.length ?? 0}`),
  }
}

const small = 100

it('an entry above the frame limit arrives unchanged', async () => {
  const { world, send, messages } = await linked()
  const payload = Buffer.alloc(limits.frameBytes + 1, 'an entry of a large program')
  const large: GroupMessage = {
    ...append(1, payload.length),
    payloads: [{ type: 'commands', stamp: 5, payload }],
  }
  send(large)
  await world.time.run(100)
  const [received] = messages()
  expect([received?.message, received?.payloads[0]?.stamp, world.lost]).toEqual([large.message, 5, []])
  expect(payload.equals(received?.payloads[0]?.payload ?? Buffer.alloc(0))).toBe(true)
})

it("other groups overtake an entry in fragments, but its own group's appends do not, and it is sent once", async () => {
  const { world, send, arrived } = await linked(small)
  send(
    append(1, 10, 1),
    append(1, 1_000, 2),
    emptyAppend(1, 2),
    append(1, 1_000, 2),
    append(1, 30, 3),
    append(2, 20),
  )
  await world.time.run(100)
  expect(arrived()).toEqual(['1:10', '2:20', '1:1000', '1:30'])
})

/** Large appends on a channel whose credit the test controls. */
function stalled() {
  const { time } = new LinkWorld()
  const channel = {
    bufferedBytes: 0,
    unacknowledgedBytes: 0,
    fragments: 0,
    sendBytes: () => void (channel.fragments += 1),
  }
  const waiting = new Set<number>()
  const appends = new LargeAppends({
    channel,
    timers: time.timers,
    fragmentBytes: 100,
    isWaiting: (group) => waiting.has(group),
    release: () => {},
  })
  return { time, channel, waiting, appends }
}

it('fragments wait for credit, and for earlier appends of their group that wait for credit', async () => {
  const { time, channel, waiting, appends } = stalled()
  channel.unacknowledgedBytes = limits.appendCreditBytes + 1
  appends.passes(append(1, 1_000))
  await time.run(100)
  channel.unacknowledgedBytes = 0
  waiting.add(1)
  await time.run(100)
  expect(channel.fragments).toBe(0)
  waiting.clear()
  await time.run(100)
  expect(channel.fragments).toBe(10)
})

it('a group whose entry finds no room sends nothing until another entry has left', async () => {
  const { time, appends } = stalled()
  for (const [group, bytes] of [
    [1, 200],
    [2, 56 * MIB],
    [3, 56 * MIB],
  ] as const)
    appends.passes(append(group, bytes))
  expect([3, 4].map((group) => appends.passes(emptyAppend(group, 1)))).toEqual([false, true])
  await time.run(100, () => appends.passes(emptyAppend(1, 1)))
  expect(appends.passes(emptyAppend(3, 1))).toBe(true)
  appends.close()
})

const framesOf = (head: PeerFrame) =>
  fragmentsOf(peerFrameTypes.fragment, encodePeerFrame(head), new Uint8Array(30), 10)
const valid = framesOf({ type: 'messages', messages: [append(1, 0)] })

it.each([
  ['on the control connection', 'control', valid, 'BAD_FRAME'],
  ['of a vote', 'append', framesOf({ type: 'messages', messages: [vote(1)] }), 'BAD_FRAME'],
  ['with a gap', 'append', valid.toSpliced(1, 1), null],
])('fragments %s end the link', async (_, used, frames, refusal) => {
  const world = new LinkWorld()
  await world.listen()
  const peers = channels.map((channel) => new RawPeer(world.hub).send(helloOf(A, 1, { channel })))
  await world.time.run(20)
  for (const frame of frames) peers[channels.findIndex((channel) => channel === used)]?.bytes(frame)
  await world.time.run(20)
  expect(peers.map((peer) => [peer.closed, peer.refusal])).toEqual(channels.map(() => [true, refusal]))
  expect(world.received).toEqual([])
})

it('a fragment before the hello closes the connection', async () => {
  const world = new LinkWorld()
  await world.listen()
  const peer = new RawPeer(world.hub)
  for (const frame of valid) peer.bytes(frame)
  await world.time.run(20)
  expect([peer.closed, peer.refusal]).toEqual([true, 'BAD_FRAME'])
})
