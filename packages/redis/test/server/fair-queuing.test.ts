// The port starts each command when fair queuing allows it.
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Cache } from '@quorate/client'
import type { CommandFlow } from '@quorate/protocol'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openRedisServer } from '../../src/server/server.ts'

test('a Redis command waits for its turn in the fair queue, and a closed connection leaves that queue', async () => {
  const flow = {
    heldMs: 7,
    useToken: vi.fn<CommandFlow['useToken']>(),
    mayBegin: vi.fn<CommandFlow['mayBegin']>(() => false),
    begin: vi.fn<CommandFlow['begin']>(() => 3),
    end: vi.fn<CommandFlow['end']>(),
    close: vi.fn<CommandFlow['close']>(),
  }
  const resumes: (() => void)[] = []
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    connect: () => Promise.resolve({ close: () => Promise.resolve() } as Cache),
    openMessages: () => expect.unreachable(),
    openShare: (_address, resume) => (resumes.push(resume), flow),
    allowsAnonymous: () => false,
    ownAddress: '',
    endpointOf: () => ({ host: '127.0.0.1', port: 0 }),
    failed: () => undefined,
  })
  onTestFinished(() => server.close())
  const socket = connect(Number(server.address.split(':').at(-1)), '127.0.0.1').setEncoding('latin1')
  socket.write('AUTH secret\r\nECHO hello\r\n')
  // The command of an unauthenticated client does not count.
  expect(await once(socket, 'data')).toEqual(['+OK\r\n'])
  await vi.waitUntil(() => flow.mayBegin.mock.calls.length > 0)
  expect(flow.useToken).toHaveBeenLastCalledWith('secret')
  expect(flow.begin).not.toHaveBeenCalled()
  expect(server.clients()).toMatchObject([{ heldMs: 7, done: 1 }])
  flow.mayBegin.mockReturnValue(true)
  for (const resume of resumes) resume()
  expect(await once(socket, 'data')).toEqual(['$5\r\nhello\r\n'])
  expect(flow.end.mock.calls).toEqual([[flow.begin.mock.calls[0]?.[0], 3]])
  socket.destroy()
  await vi.waitUntil(() => flow.close.mock.calls.length === 1)
})
