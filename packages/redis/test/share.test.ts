// The port lets each command begin when the share of its connection allows it.
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Cache } from '@quorate/client'
import type { CommandShare } from '@quorate/protocol'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openRedisDoor } from '../src/door.ts'

test('a command waits for the share, which knows the token and ends with the connection', async () => {
  const share = {
    heldMs: 7,
    useToken: vi.fn<CommandShare['useToken']>(),
    mayBegin: vi.fn<CommandShare['mayBegin']>(() => false),
    begin: vi.fn<CommandShare['begin']>(() => 3),
    end: vi.fn<CommandShare['end']>(),
    close: vi.fn<CommandShare['close']>(),
  }
  const resumes: (() => void)[] = []
  const door = await openRedisDoor({
    host: '127.0.0.1',
    port: 0,
    connect: () => Promise.resolve({ close: () => Promise.resolve() } as Cache),
    openMessages: () => expect.unreachable(),
    openShare: (_address, resume) => (resumes.push(resume), share),
    admitsAnybody: () => false,
    ownAddress: '',
    placeOf: () => ({ host: '127.0.0.1', port: 0 }),
    failed: () => undefined,
  })
  onTestFinished(() => door.close())
  const socket = connect(Number(door.address.split(':').at(-1)), '127.0.0.1').setEncoding('latin1')
  socket.write('AUTH secret\r\nECHO hello\r\n')
  // A stranger's command does not count.
  expect(await once(socket, 'data')).toEqual(['+OK\r\n'])
  await vi.waitUntil(() => share.mayBegin.mock.calls.length > 0)
  expect(share.useToken).toHaveBeenLastCalledWith('secret')
  expect(share.begin).not.toHaveBeenCalled()
  expect(door.clients()).toMatchObject([{ heldMs: 7, done: 1 }])
  share.mayBegin.mockReturnValue(true)
  for (const resume of resumes) resume()
  expect(await once(socket, 'data')).toEqual(['$5\r\nhello\r\n'])
  expect(share.end.mock.calls).toEqual([[share.begin.mock.calls[0]?.[0], 3]])
  socket.destroy()
  await vi.waitUntil(() => share.close.mock.calls.length === 1)
})
