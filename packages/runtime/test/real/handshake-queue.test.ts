import { PassThrough } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { HandshakeQueue } from '../../src/real/handshake-queue.ts'

test('handshakes start in order for 10 ms of each turn, except those of clients that have left', async () => {
  let now = 0
  const ends: (() => void)[] = []
  const queue = new HandshakeQueue({ now: () => now, endOfTurn: (callback) => ends.push(callback) })
  const started: string[] = []
  const sockets = Array.from('abcdefgh', (hello) => {
    const socket = new PassThrough()
    queue.add(socket, Buffer.from(hello), () => {
      started.push(String(socket.read()))
      process.nextTick(() => (now += 4))
    })
    return socket
  })
  sockets[1]?.destroy()
  const turns: string[] = []
  while (ends.length > 0) {
    for (const end of ends.splice(0)) end()
    await nextTurn()
    turns.push(started.splice(0).join(''))
  }
  expect(turns).toEqual(['acd', 'efg', 'h'])
})
