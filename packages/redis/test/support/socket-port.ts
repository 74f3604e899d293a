// A port on a real socket, in front of a leader in memory whose programs a test can hold.
import { once } from 'node:events'
import net from 'node:net'
import type { Cache } from '@quorate/client'
import {
  decodeProgram,
  encodeProgramReply,
  type Program,
  type ProgramResult,
  QuorateError,
} from '@quorate/protocol'
import { expect, onTestFinished } from 'vitest'
import { MemoryHost } from '../../../redis-commands/test/memory-host.ts'
import { openRedisServer, type RedisServerOptions } from '../../src/server/server.ts'
import { mockLeader } from './mock-leader.ts'
import { unthrottledFlow } from './unthrottled-flow.ts'
import { testRuntime } from './test-runtime.ts'
import { createSharedState } from '../../src/server/shared-state.ts'

export const until = <Value>(read: () => Value) => expect.poll(read, { interval: 5, timeout: 20_000 })

export async function openSocketPort(options: Partial<RedisServerOptions> = {}) {
  const host = new MemoryHost()
  host.database = 16
  const leader = {
    /** The names of the commands of all writing programs. */
    writes: [] as string[],
    /** The number of read-only programs. */
    reads: 0,
    /** No program runs before this promise resolves. */
    held: Promise.resolve(),
  }
  const runProgram = async (program: Program): Promise<ProgramResult> => {
    if (program.isAborted?.(false) === true) throw new QuorateError('ABORTED', 'not-done', 'aborted')
    if (program.isReadOnly) leader.reads += 1
    else leader.writes.push(...decodeProgram(program.body).commands.map(({ argv }) => String(argv[0])))
    await leader.held
    host.isReadOnly = program.isReadOnly
    return {
      type: 'program',
      status: 'replied',
      reply: encodeProgramReply(host.runBytes(program.body).reply),
    }
  }
  /** The port's ends of the connections. */
  const accepted: net.Socket[] = []
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    connect: async () => ({ close: async () => undefined, ...mockLeader(runProgram) }) as unknown as Cache,
    openMessages: () => expect.unreachable(),
    openShare: unthrottledFlow,
    ownAddress: '',
    endpointOf: () => ({ host: '127.0.0.1', port: 0 }),
    bound: (listener) => void listener.on('connection', (socket) => accepted.push(socket)),
    failed: (error) => expect.unreachable(String(error)),
    shared: createSharedState(undefined, { runtime: testRuntime }),
    ...options,
  })
  onTestFinished(() => server.close())
  /** Resolves with both ends of a connection that the port has accepted. */
  const connect = async () => {
    const socket = net.connect(Number(server.address.split(':')[1]), '127.0.0.1').on('error', () => undefined)
    onTestFinished(() => void socket.destroy())
    const ask = async (command: string): Promise<string> => {
      socket.write(`${command}\r\n`)
      const [reply] = await once(socket.resume(), 'data')
      socket.pause()
      return String(reply)
    }
    await ask('select 0')
    const atPort = accepted.find(({ remotePort }) => remotePort === socket.localPort) ?? expect.unreachable()
    return { socket, atPort, ask }
  }
  /** Holds all programs until the returned function is called. */
  const hold = (): (() => void) => {
    const { promise, resolve } = withResolvers()
    leader.held = promise
    return resolve
  }
  return { server, accepted, leader, connect, hold }
}

function withResolvers() {
  const resolvers: (() => void)[] = []
  const promise = new Promise<void>((resolve) => void resolvers.push(resolve))
  return { promise, resolve: (): void => resolvers[0]?.() }
}
