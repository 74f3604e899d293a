// The memory of the messages that subscribers have not read.
import type { Socket } from 'node:net'
import { Writable } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import type { ChannelMessage } from '@quorate/protocol'
import { expect, onTestFinished, test, vi } from 'vitest'
import { PushQueue, PushWriter } from '../../src/pubsub/pushes.ts'
import { testRuntime } from '../support/test-runtime.ts'

const messageOf = (bytes: number): ChannelMessage => ({
  kind: 'channel',
  channel: Buffer.from('c'),
  payload: Buffer.alloc(bytes),
  key: null,
})

interface Reader {
  readonly queue: PushQueue
  readonly chunks: Buffer[]
  /** How often the queue has asked to close the connection. */
  grantSuspensions: number
}

function open(writer: PushWriter, pace: 'reads' | 'stuck'): Reader {
  const chunks: Buffer[] = []
  const socket = new Writable({
    write: (chunk: Buffer, _, done) => {
      chunks.push(chunk)
      if (pace === 'reads') done()
    },
  })
  const reader: Reader = {
    queue: new PushQueue(
      socket as Socket,
      writer,
      () => {
        reader.grantSuspensions += 1
        socket.destroy()
      },
      () => undefined,
    ),
    chunks,
    grantSuspensions: 0,
  }
  return reader
}

test('when the unread messages of a port exceed their limit, the subscribers furthest behind are disconnected', async () => {
  // The writer yields after a few milliseconds, so on a real clock the healthy subscriber could fall behind too.
  vi.useFakeTimers({ toFake: ['performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const writer = new PushWriter(testRuntime, 100_000)
  const readers = [open(writer, 'reads'), open(writer, 'stuck'), open(writer, 'stuck')] as const
  const [healthy, near, far] = readers
  for (let round = 0; round < 10; round += 1) {
    far.queue.add(messageOf(8_000), null, 2)
    near.queue.add(messageOf(1_000), null, 2)
    healthy.queue.add(messageOf(9_000), null, 2)
    expect(writer.bytes).toBeLessThanOrEqual(100_000)
    await turn()
  }
  expect(readers.map(({ grantSuspensions: closings }) => closings)).toEqual([0, 0, 1])
  expect(far.queue.add(messageOf(1), null, 2)).toBe(false)
  near.queue.end()
  await expect.poll(() => writer.bytes).toBe(0)
  expect(healthy.chunks).toHaveLength(10)
})

test('a message counts once towards the memory limit, however many subscribers share it', () => {
  const writer = new PushWriter(testRuntime, 100_000)
  const readers = Array.from({ length: 100 }, () => open(writer, 'stuck'))
  const message = messageOf(50_000)
  expect(readers.every(({ queue }) => queue.add(message, null, 3))).toBe(true)
  for (const { queue } of readers.slice(1)) queue.end()
  expect(writer.bytes).toBeGreaterThan(50_000)
  readers[0]?.queue.end()
  expect(writer.bytes).toBe(0)
})

test('a short unread message does not keep a larger buffer alive', () => {
  const { queue, chunks } = open(new PushWriter(testRuntime), 'stuck')
  queue.add(messageOf(1), null, 2)
  queue.write()
  expect(chunks.map(({ length, buffer }) => buffer.byteLength - length)).toEqual([0])
})
