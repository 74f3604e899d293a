// Connections of one port without a network, a cluster or timers. The test answers each program itself.
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Cache } from '@quorate/client'
import {
  defaultCommandSettings,
  encodeLimitError,
  encodeProgramReply,
  type ErrorReply,
  type ProgramResult,
  type RawClient,
  type Reply,
} from '@quorate/protocol'
import { expect, onTestFinished } from 'vitest'
import type { Store } from '../../src/state/store.ts'
import { PushWriter } from '../../src/pubsub/pushes.ts'
import { ClientPool } from '../../src/state/client-pool.ts'
import { RespConnection, type ConnectionDeps } from '../../src/server/connection.ts'
import { CommandStats } from '../../src/state/command-stats.ts'
import { createSharedState } from '../../src/server/shared-state.ts'
import { mockLeader } from './mock-leader.ts'
import { unthrottledFlow } from './unthrottled-flow.ts'
import { testRuntime } from './test-runtime.ts'

export const replied = (...replies: Reply[]): ProgramResult => ({
  type: 'program',
  status: 'replied',
  reply: encodeProgramReply({ type: 'ran', replies, messages: [] }),
})

export const tooLarge = (error: ErrorReply): ProgramResult => ({
  type: 'program',
  status: 'tooLarge',
  reply: encodeLimitError(error),
})

export const commandOf = (...words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`

/** Lets the connections do all that they can without the test. They use no timers but `after`. */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < 30; turn += 1) await nextTurn()
}

/** A batch waits only one turn for the previous one. */
function after(ms: number, run: () => void) {
  if (ms > 20) return testRuntime.timers.after(ms, run)
  const immediate = setImmediate(run)
  return { cancel: () => clearImmediate(immediate) }
}

export function scriptedPort(
  cache: Partial<Store & RawClient>,
  { commandBytesMax = 6_000_000, allowsAnonymous = true, settings = defaultCommandSettings } = {},
) {
  const runtime = { ...testRuntime, timers: { ...testRuntime.timers, after }, idleMs: () => 0 }
  const shared = createSharedState(commandBytesMax, { runtime })
  const timers: (() => void)[] = []
  const exceeded: string[] = []
  /** The bytes that each evicted client held. */
  const evicted: number[] = []
  const { runProgram = () => expect.unreachable() } = cache
  const client = { close: async () => undefined, ...cache, ...mockLeader(runProgram) }
  const commandStats = new CommandStats()
  const deps = {
    ...shared,
    commandStats,
    clientPool: new ClientPool(runtime.timers, async () => client as unknown as Cache),
    allowsAnonymous: () => allowsAnonymous,
    serverInfoFor: (token: string | null) => ({
      isCluster: false,
      isIsolated: () => false,
      writesAllKeys: () => false,
      commandStats,
      slowLog: shared.slowLog.viewFor(
        token,
        () => token === 'reader' || token === 'root',
        () => token === 'writer' || token === 'root',
      ),
    }),
    settings: () => settings,
    refusal: () => null,
    now: () => 7_000,
    after: (_: number, run: () => void) => void timers.push(run),
    pushWriter: new PushWriter(runtime),
    openShare: unthrottledFlow,
    missing: () => undefined,
    exceeded: ({ limit }: { limit: string }) => void exceeded.push(limit),
    evicted: (_: string, bytes: number) => void evicted.push(bytes),
    failed: (error: unknown) => expect.unreachable(String(error)),
  } as unknown as ConnectionDeps
  /** A client that does not read takes the first write, and completes it only when the test calls `read`. */
  const connect = ({ reads = true } = {}) => {
    let received = ''
    const unread: (() => void)[] = []
    const socket = new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _, written) => {
        received += chunk.toString('latin1')
        if (reads) written()
        else unread.push(written)
      },
    })
    Object.assign(socket, { setNoDelay: () => socket, remoteAddress: 'app', remotePort: 1 })
    const connection = new RespConnection(socket as Socket, 1, deps)
    onTestFinished(() => void socket.destroy())
    /** Resolves with what the port has sent since the last call. */
    const send = async (...input: readonly string[]): Promise<string> => {
      for (const bytes of input) socket.push(Buffer.from(bytes, 'latin1'))
      await settle()
      const text = received
      received = ''
      return text
    }
    const read = (writes = Infinity): void => {
      for (let left = writes; left > 0 && unread.length > 0; left -= 1) unread.shift()?.()
    }
    return { connection, socket, send, read }
  }
  const expireTimers = async (): Promise<void> => {
    for (const run of timers.splice(0)) run()
    await settle()
  }
  return { connect, deps, exceeded, evicted, expireTimers }
}
