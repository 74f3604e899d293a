import { Socket } from 'node:net'
import { afterEach, expect, test, vi } from 'vitest'
import { realNetworks } from '../../src/lifecycle/real-networks.ts'

afterEach(() => void vi.restoreAllMocks())

test.each([
  ['clients', 0],
  ['peers', 1],
] as const)(
  'within one thread, a frame on the network for %s makes %i writes to a socket',
  async (kind, writes) => {
    const network = realNetworks({ name: 'n1', dataDirectory: 'unused' })[kind]
    const [opened, frame, closed] = [vi.fn<() => void>(), vi.fn<() => void>(), vi.fn<() => void>()]
    const listener = await network.listen('127.0.0.1:0', () => ({ frame, closed }))
    const connection = network.dial(listener.address, { opened, frame, closed })
    await expect.poll(() => opened.mock.calls.length, { timeout: 10_000 }).toBe(1)
    const write = vi.spyOn(Socket.prototype, 'write')
    connection.send(Uint8Array.of(1))
    expect(write).toHaveBeenCalledTimes(writes)
    await expect.poll(() => frame.mock.calls.length, { timeout: 10_000 }).toBe(1)
    connection.close()
    await listener.close()
  },
)
