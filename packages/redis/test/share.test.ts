// The port lets each command begin when the share of its connection allows it.
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { Cache } from '@quorate/client'
import type { CommandShare, CommandSize } from '@quorate/protocol'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openRedisDoor, type RedisDoor } from '../src/door.ts'
import { wholeShare } from './whole-share.ts'

/** Opens a port without a cluster, and connects to it. The client is never alone. */
async function open(share: Partial<CommandShare>): Promise<{ door: RedisDoor; socket: Socket }> {
  const door = await openRedisDoor({
    host: '127.0.0.1',
    port: 0,
    connect: () => Promise.resolve({ close: () => Promise.resolve() } as Cache),
    openMessages: () => expect.unreachable(),
    openShare: () => ({ ...wholeShare(), asksAlone: () => false, ...share }),
    admitsAnybody: () => false,
    ownAddress: '',
    placeOf: () => ({ host: '127.0.0.1', port: 0 }),
    failed: () => undefined,
  })
  onTestFinished(() => door.close())
  return { door, socket: connect(Number(door.address.split(':').at(-1)), '127.0.0.1').setEncoding('latin1') }
}

test('a command waits for the share, which knows the token and ends with the connection', async () => {
  const waiting: { readonly size: CommandSize; readonly begin: () => void }[] = []
  const [useToken, close] = [vi.fn<(token: string | null) => void>(), vi.fn<() => void>()]
  const { door, socket } = await open({
    heldMs: 7,
    useToken,
    close,
    carryOut: (size, run) => new Promise((resolve) => waiting.push({ size, begin: () => resolve(run()) })),
  })
  socket.write('AUTH secret\r\nECHO hello\r\n')
  // A stranger's command does not count.
  expect(await once(socket, 'data')).toEqual(['+OK\r\n'])
  expect(useToken).toHaveBeenLastCalledWith('secret')
  expect(waiting).toMatchObject([{ size: { kind: null, words: 2, bytes: 'ECHOhello+OK\r\n'.length } }])
  expect(door.clients()).toMatchObject([{ heldMs: 7 }])
  waiting[0]?.begin()
  expect(await once(socket, 'data')).toEqual(['$5\r\nhello\r\n'])
  socket.destroy()
  await vi.waitUntil(() => close.mock.calls.length === 1)
})

test('each command that goes to the cluster is timed, as the window grows only with timed commands', async () => {
  const kinds: (string | null)[] = []
  const { socket } = await open({
    carryOut: ({ kind }, run) => {
      kinds.push(kind)
      return run()
    },
  })
  socket.end('AUTH secret\r\nGET a\r\nMGET a b\r\nNONSENSE a\r\nMULTI\r\nGET a\r\nEXEC\r\n').resume()
  await once(socket, 'close')
  expect(kinds).toEqual(['get', 'mget', null, null, null, 'exec'])
})
