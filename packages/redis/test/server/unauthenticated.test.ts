// A client that has not said who it is.
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { defaultCommandSettings } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { RespConnection, type ConnectionDeps } from '../../src/server/connection.ts'
import { CommandStats } from '../../src/state/command-stats.ts'
import { createSharedState } from '../../src/server/shared-state.ts'
import { PushWriter } from '../../src/pubsub/pushes.ts'
import { unthrottledFlow } from '../support/unthrottled-flow.ts'
import { testRuntime } from '../support/test-runtime.ts'

/** Makes a socket on which a client has sent `bytes`. */
function socketWith(bytes: string): { readonly socket: Socket; readonly answered: Promise<string> } {
  let answer: (text: string) => void = () => {}
  const answered = new Promise<string>((resolve) => {
    answer = resolve
  })
  const stream = new Duplex({
    read: () => {},
    write: (chunk: Buffer, _encoding, done) => {
      answer(chunk.toString())
      done()
    },
  })
  stream.push(bytes)
  const [setNoDelay, setTimeout] = [() => stream, () => stream]
  return {
    socket: Object.assign(stream, { setNoDelay, setTimeout, remoteAddress: 'app' }) as unknown as Socket,
    answered,
  }
}

test('an unauthenticated command gets NOAUTH at once, without a request to the node', async () => {
  const { socket, answered } = socketWith('*1\r\n$4\r\nPING\r\n')
  let requests = 0
  const clientPool = {
    acquire: () => {
      requests += 1
      throw new Error('a node that does not answer')
    },
    release: () => {},
  }
  const pushWriter = new PushWriter(testRuntime)
  const deps = {
    clientPool,
    pushWriter,
    ...createSharedState(),
    commandStats: new CommandStats(),
    openShare: unthrottledFlow,
    allowsAnonymous: () => false,
    settings: () => defaultCommandSettings,
    now: () => 0,
    failed: () => {},
  }
  const connection = new RespConnection(socket, 1, deps as unknown as ConnectionDeps)
  expect(await answered).toBe('-NOAUTH Authentication required.\r\n')
  expect(requests).toBe(0)
  socket.destroy()
  await connection.stop()
})
