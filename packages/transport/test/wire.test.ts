// The buffers that a sender shares with its socket, or with the other end of a direct channel (rule 55).
import { Duplex } from 'node:stream'
import { expect, test } from 'vitest'
import { DirectEnd } from '../src/direct/channel.ts'
import { Wire } from '../src/websocket/wire.ts'

test('a socket gets long parts uncopied, but its backlog keeps no larger buffer alive', () => {
  const written: ArrayBufferLike[] = []
  let resume: (() => void) | undefined
  const socket = new Duplex({
    writev: (chunks, done) => {
      for (const { chunk } of chunks) written.push((chunk as Buffer).buffer)
      resume = done
    },
  })
  const parts = [new Uint8Array(20_000), new Uint8Array(100_000).subarray(0, 5_000)]
  const wire = new Wire(socket)
  wire.sendParts(parts, 25_000)
  wire.sendParts(parts, 25_000)
  resume?.()
  expect(parts.map(({ buffer }) => written.filter((one) => one === buffer).length)).toEqual([2, 1])
})

test("short frames that join a socket's backlog keep no slab of Node's pool alive", () => {
  const written: Buffer[] = []
  let resume: (() => void) | undefined
  const socket = new Duplex({
    writev: (chunks, done) => {
      for (const { chunk } of chunks) written.push(chunk as Buffer)
      resume = done
    },
  })
  const wire = new Wire(socket)
  for (let frames = 0; frames < 2; frames += 1) wire.send(new Uint8Array(100))
  resume?.()
  expect(written.map(({ buffer }) => buffer.byteLength >= Buffer.poolSize)).toEqual([true, false])
})

test('in one thread, a node gets the large frame of a client, and a client gets a copy', async () => {
  const ends = DirectEnd.pair()
  const frame = new Uint8Array(20_000)
  const received = ends.map((end) => new Promise<Uint8Array>((resolve) => end.open(resolve)))
  for (const end of ends) end.send(frame)
  expect((await Promise.all(received)).map(({ buffer }) => buffer === frame.buffer)).toEqual([false, true])
})
