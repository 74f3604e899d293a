// One connection of the port, without a network. Its client of Quorate is real, and talks to a fake cluster in virtual time.
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { type Cache, connect } from '@quorate/client'
import { defaultCommandSettings } from '@quorate/protocol'
import { isPinnedDatabase } from '@quorate/redis-commands'
import { createSeededRandom } from '@quorate/runtime'
import { expect } from 'vitest'
import type { FakeCluster } from '../../../client/test/support/fake-cluster.ts'
import { ClientPool } from '../../src/state/client-pool.ts'
import { redisCodec } from '../../src/keyspace/codec.ts'
import { RespConnection, type ConnectionDeps } from '../../src/server/connection.ts'
import { CommandStats } from '../../src/state/command-stats.ts'
import { SlotHistory } from '../../src/cluster/slot-history.ts'
import { createSharedState } from '../../src/server/shared-state.ts'
import { emptyStats, type ServerInfo } from '../../src/state/server-info.ts'
import { PushWriter } from '../../src/pubsub/pushes.ts'
import { unthrottledFlow } from './unthrottled-flow.ts'

export const TIMEOUT_MS = 900

export interface FakePortOptions extends Partial<ConnectionDeps> {
  /**
   * The port that the connection belongs to. Without it, the connection has the databases of the cluster port, whose database 0 is the
   * native keyspace, and serves all slots as the plain port does.
   */
  readonly port?: 'plain' | 'cluster'
  /** The stored database that the connection begins in. From 16 on, it implies the plain port. */
  readonly database?: number
  readonly hotKeyCounts?: ServerInfo['hotKeyCounts']
  readonly countReads?: ServerInfo['countReads']
  readonly isIsolated?: () => boolean
  /** False by default, so that a flush deletes key by key: the fake cluster runs no programs. */
  readonly writesAllKeys?: ServerInfo['writesAllKeys']
  /** The client of another connection. The two connections then share batches, as those of one port and token do. */
  readonly cache?: Cache
}

export async function connectFake(
  cluster: Pick<FakeCluster, 'time' | 'runtime' | 'addresses'>,
  {
    database,
    port = isPinnedDatabase(database ?? 0) ? 'plain' : undefined,
    isIsolated = () => false,
    cache: shared,
    largestDatabaseBytes = null,
    ...deps
  }: FakePortOptions = {},
) {
  const { time, runtime, addresses } = cluster
  const options = { runtime, codec: redisCodec, timeout: TIMEOUT_MS, retryInvalidations: false }
  const cache = shared ?? (await time.until(connect(addresses, options)))
  /** The first line of each reply, or its text if it has one. */
  const replies: string[] = []
  const writes: string[] = []
  const socket = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, written) => {
      writes.push(String(chunk))
      for (const line of String(chunk).split('\r\n')) if (!/^(?:\$\d+)?$/.test(line)) replies.push(line)
      written()
    },
  })
  const { commandStats = new CommandStats() } = deps
  const settings = { ...defaultCommandSettings, isCluster: port !== 'plain' }
  const portRuntime = {
    clock: time.clock,
    timers: time.timers,
    random: createSeededRandom(1),
    now: () => time.nowMs,
    idleMs: () => time.nowMs,
  }
  const connection = new RespConnection(
    Object.assign(socket, {
      setNoDelay: () => socket,
      setTimeout: () => socket,
      remoteAddress: 'app',
    }) as unknown as Socket,
    1,
    {
      clientPool: new ClientPool(time.timers, async () => cache),
      allowsAnonymous: () => true,
      serverInfoFor: () => ({
        isCluster: port === 'cluster',
        isIsolated,
        hasLevel: () => true,
        numbers: () => ({ ...emptyStats, keys: 7, largestDatabaseBytes }),
        activity: () => ({ connected: 1 }),
        commandStats,
        writesAllKeys: deps.writesAllKeys ?? (() => false),
        hotKeyCounts: deps.hotKeyCounts,
        countReads: deps.countReads,
        connectionsMax: () => Infinity,
        policyOf: () => 'noeviction' as const,
        peakOf: (bytes: number) => bytes,
        clients: async () => [],
      }),
      slotHistory: new SlotHistory(),
      topologyOf: () => ({ bytesMax: 0 }),
      exceeded: () => undefined,
      missing: () => undefined,
      ...createSharedState(undefined, { runtime: portRuntime }),
      commandStats,
      settings: () => settings,
      refusal: () => null,
      after: (ms: number, run: () => void) => void time.timers.after(ms, run),
      pushWriter: new PushWriter(portRuntime),
      openShare: unthrottledFlow,
      failed: (error: unknown) => expect.unreachable(String(error)),
      ...deps,
      // A shared state of the test has real timers.
      runtime: portRuntime,
      endOfTurn: (run: () => void) => time.timers.endOfTurn(run),
      now: 'runtime' in deps || deps.now === undefined ? () => time.nowMs : deps.now,
    } as unknown as ConnectionDeps,
  )
  if (database !== undefined) connection.client.database = database
  let sent = 0
  const send = (commands: readonly string[]): void => {
    sent += commands.length
    socket.push(commands.map((command) => `${command}\r\n`).join(''))
  }
  /** Resolves with the replies to all commands since the last call. */
  const answers = async (): Promise<string[]> => {
    // In steps, because virtual time would leap to its end while the connection waits for the next turn of the event loop.
    const isDone = (): boolean => connection.report.done === sent
    for (let step = 0; step < 1_000 && !isDone(); step += 1) await time.run(100, isDone)
    await time.run(0)
    return replies.splice(0)
  }
  return { cache, connection, client: connection.client, socket, writes, send, answers }
}
