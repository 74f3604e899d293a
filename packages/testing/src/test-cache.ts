// A client with its own node in memory, for the tests of applications (docs/guide/testing.md).
import {
  type Cache,
  type Client,
  connect,
  type ConnectOptions,
  type Duration,
  durationMs,
} from '@quorate/client'
import { type CommitSwitch, limits, type OutageSwitch, QuorateError } from '@quorate/protocol'
import { type CommitFailure, CommitFailures } from './commit-failures.ts'
import { type MemoryNode, startMemoryNode } from './memory-node.ts'
import { TestTime } from './test-time.ts'

const NETWORK_OPTIONS = ['runtime', 'tls', 'token'] as const
/** Longer than the pause before a watch, a lock or a failed invalidation tries again. */
const RECOVERY_MS = 1_000

/** The options of `connect`, except those for the network. */
export type TestCacheOptions = Omit<ConnectOptions<Duration>, 'runtime' | 'tls' | 'token'>

/**
 * A client that owns a node in memory. `close` also closes the node's other clients, and discards the node with its entries. While the
 * cache is away, the default `timeout` of `close` is 0.
 */
export interface TestCache extends Cache {
  /**
   * Advances the cache's time by up to ten years, without waiting for it. Entries expire and operations in flight time out, but locks stay
   * held and watches stay open. `Date` and the application's own timers do not move.
   * @throws QuorateError `ARGUMENT_INVALID`, `CLOSED`; always `not-done`.
   */
  advanceTime(duration: Duration): Promise<void>
  /**
   * Connects another client to the same node, to play a second process. The new client inherits no options.
   * @throws QuorateError `ARGUMENT_INVALID`, `CLOSED`, or without `lazy` `CANNOT_CONNECT` while the node is away; always `not-done`.
   */
  connect(options?: TestCacheOptions): Promise<Cache>
}

/** A test cache whose node can be away. It is a type of its own, so that an implementation or a mock of `TestCache` needs no outages. */
export interface InterruptibleTestCache extends TestCache {
  /**
   * Cuts all clients off from the node, which keeps its entries. Each client emits `away`, and its operations fail with `CANNOT_CONNECT`
   * without waiting for their `timeout`. No time passes. Does nothing if the node is already away.
   * @throws QuorateError `CLOSED`, `not-done`.
   */
  goAway(): Promise<void>
  /**
   * Ends the outage, and each client emits `back`. Then advances the time by a second, in which watches and locks reconnect, and failed
   * invalidations are repeated. Does nothing unless the node is away.
   * @throws QuorateError `CLOSED`, `not-done`.
   */
  comeBack(): Promise<void>
}

/** The result of `createTestCache`. Its clients have `settled`, as those of `connect` do. */
export interface TestClient extends InterruptibleTestCache, Pick<Client, 'settled'> {
  /** Connects another client to the same node, as `TestCache.connect` describes. */
  connect(options?: TestCacheOptions): Promise<Client>
  /**
   * Makes the next commit of a `transaction` fail, in any client or database of this test cache. After `conflict`, the function starts over.
   * With `unknown-applied` or `unknown-not-applied`, the call rejects at once with `TIMEOUT`, `unknown`, with or without its writes. Each
   * call fails one commit, in the order of the calls. A function without writes has no commit, and `transact` is not affected.
   * @throws QuorateError `ARGUMENT_INVALID`, `CLOSED`; always `not-done`.
   */
  failNextCommit(failure: CommitFailure): void
}

/**
 * Starts an empty node that uses no file and no port, and resolves with its client. Each call has its own entries and its own time.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export async function createTestCache(options?: TestCacheOptions): Promise<TestClient> {
  const time = new TestTime()
  const memoryNode = await startMemoryNode(time)
  const { node, clientNetwork } = memoryNode
  const others: Promise<Cache>[] = []
  const connected: OutageSwitch[] = []
  const commitFailures = new CommitFailures()
  let isClosed = false

  const assertOpen = (): void => {
    if (isClosed) throw new QuorateError('CLOSED', 'not-done', 'the test cache is closed')
  }
  const connectClient = async (given: TestCacheOptions = {}): Promise<Client> => {
    const client = await connectTo(memoryNode, checkedOptions(given))
    connected.push(client)
    client.interceptCommits((send) => commitFailures.commit(send))
    return client
  }

  const cache = await connectClient(options).catch(async (error: unknown) => {
    await node.stop()
    throw error
  })
  const closeClient = cache.close.bind(cache)
  // Extend the client itself instead of wrapping it, so that the code under test gets the same class as in production.
  return Object.assign<Client, Omit<TestClient, Exclude<keyof Client, 'close'>>>(cache, {
    advanceTime: async (duration) => {
      assertOpen()
      await time.advance(checkedAdvanceMs(duration))
    },
    goAway: async () => {
      assertOpen()
      // Operations that have already begun get their answers, so that a test does not depend on how far they have come.
      await time.advance(0)
      clientNetwork.cut()
      for (const client of connected) client.declareOutage()
      await time.advance(0)
    },
    comeBack: async () => {
      assertOpen()
      // A `goAway` that was not awaited comes first.
      await time.advance(0)
      if (!clientNetwork.isCut) return
      clientNetwork.restore()
      for (const client of connected) client.endDeclaredOutage()
      await time.advance(RECOVERY_MS)
    },
    failNextCommit: (failure) => {
      assertOpen()
      commitFailures.add(failure)
    },
    connect: async (given) => {
      assertOpen()
      const other = connectClient(given)
      others.push(other)
      return other
    },
    // No call can finish while the cache is away, and a test should not wait out a timeout for that.
    close: async (closeOptions = clientNetwork.isCut ? { timeout: 0 } : undefined) => {
      await closeClient(closeOptions)
      isClosed = true
      await Promise.allSettled(others.map(async (other) => (await other).close(closeOptions)))
      await node.stop()
    },
  })
}

type SwitchedClient = Client & OutageSwitch & CommitSwitch

async function connectTo(
  { node, clientRuntime, clientNetwork }: MemoryNode,
  options: TestCacheOptions,
): Promise<SwitchedClient> {
  if (clientNetwork.isCut && options.lazy !== true)
    throw new QuorateError('CANNOT_CONNECT', 'not-done', 'the test cache is away', {
      hint: 'pass lazy: true, or call comeBack first',
    })
  const client = (await connect(node.endpoint, { ...options, runtime: clientRuntime })) as SwitchedClient
  // Wait for the end of the turn, so that the caller can listen for `away` first.
  clientRuntime.timers.endOfTurn(() => {
    if (clientNetwork.isCut) client.declareOutage()
  })
  return client
}

function checkedOptions(options: ConnectOptions<Duration>): TestCacheOptions {
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw argumentInvalid('a test cache takes only an object of options, and no endpoints')
  const refused = NETWORK_OPTIONS.find((name) => options[name] !== undefined)
  if (refused === undefined) return options
  throw argumentInvalid(`a test cache has no network, so it does not take the option ${refused}`)
}

function checkedAdvanceMs(duration: Duration): number {
  const ms = durationMs(duration, 'the time to advance')
  if (ms >= 0 && ms <= limits.ttlMs) return Math.ceil(ms)
  throw argumentInvalid(`the time to advance must be from 0 to ${limits.ttlMs} ms, got ${duration}`)
}

function argumentInvalid(message: string): QuorateError {
  return new QuorateError('ARGUMENT_INVALID', 'not-done', message)
}
