// Connects to a cluster and builds the client.
import { limits, quotedKey, quotedPrefix, QUOTES_WHOLE_KEYS } from '@quorate/protocol'
import { runtimeRefusal } from '@quorate/runtime'
import { ClusterAdmin } from '../admin/cluster-admin.ts'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { Client } from '../api/cache.ts'
import type { Duration } from '../api/duration.ts'
import { checkSettings } from '../api/option-rules.ts'
import { type ConnectOptions, checkedTimeout } from '../api/options.ts'
import { checkedConsistency } from '../api/read-options.ts'
import { checkedRetryInvalidations, checkedTagScope } from '../api/tags.ts'
import type { QuorateCacheOptions } from '../cache-options.ts'
import { PendingWork } from '../calls/pending-work.ts'
import { Closing } from '../closing.ts'
import { DeadlineScopes } from '../compound/deadline-scope.ts'
import { CallDispatcher } from '../dispatch/call-dispatcher.ts'
import { LargeValues } from '../dispatch/large-values.ts'
import { NearCacheReader } from '../dispatch/near-cache-reader.ts'
import { UserOperations } from '../dispatch/user-operations.ts'
import { Waiters } from '../fill/waiters.ts'
import { Locks } from '../locks/locks.ts'
import { NearCache } from '../near/near-cache.ts'
import { Events } from '../observe/events.ts'
import { QuorateCache } from '../quorate-cache.ts'
import { AfterRemovals } from '../removals/after-removals.ts'
import { RemovalRetries, type RemovalRetriesDeps } from '../removals/removal-retries.ts'
import { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { InvalidationRetries } from '../tags/invalidation-retries.ts'
import { TagScope } from '../tags/tag-scope.ts'
import { stallTolerantTimers } from '../time/stall-tolerant-timers.ts'
import { valueSettings } from '../values/settings.ts'
import { WatchRegistry } from '../watch/watch-registry.ts'
import { findCluster } from './bootstrap.ts'
import { createDefaultRuntime, processName } from './default-runtime.ts'
import { fromEnvironment } from './environment.ts'
import { parseTarget, type ConnectTarget } from './target.ts'
import { Transactions } from '../transactions/transactions.ts'

/**
 * Connects to the cluster at `QUORATE_ENDPOINTS`, by default to `quorate dev`. Token, TLS and timeout come from the same variables as for
 * the command line, unless `options` has them (docs/guide/client.md, "Environment").
 */
export function connect(options?: ConnectOptions<Duration>): Promise<Client>
/** Connects to `target`, or as the environment says if `target` is undefined. */
export function connect(
  target: string | readonly string[] | undefined,
  options?: ConnectOptions<Duration>,
): Promise<Client>
/**
 * Connects to a cluster. `target` is `quorate://host:port,host:port`, or a list of `host:port`; use `quorates://` for TLS. One reachable
 * node is enough, as the client learns the others from it. Resolves when the client is ready, or at once with `lazy`. Call `close` when you
 * are done.
 * @throws QuorateError `ARGUMENT_INVALID`, `CANNOT_CONNECT`, `PROTOCOL_VERSION`; always `not-done`.
 * @throws Error on a runtime older than Node 26, Deno 2.9 or Bun 1.5.
 */
export function connect(
  target: string | readonly string[],
  options?: ConnectOptions<Duration>,
): Promise<Client>
export async function connect(
  first?: string | readonly string[] | ConnectOptions<Duration>,
  second: ConnectOptions<Duration> = {},
): Promise<Client> {
  const refusal = runtimeRefusal(process.versions)
  // This is no QuorateError, which callers might take for an outage.
  if (refusal !== null) throw new Error(refusal)
  if (first === undefined) return connectTo(...fromEnvironment(process.env, second))
  if (!isOptions(first)) return connectTo(parseTarget(first), second)
  // Ignoring an address would connect the program to another cluster than it names.
  const misplaced = ADDRESS_OPTIONS.find((name) => name in first)
  if (misplaced !== undefined)
    throw argumentInvalid(
      `connect has no option "${misplaced}": pass the address as a string, as in connect('quorate://host:7400')`,
    )
  return connectTo(...fromEnvironment(process.env, first))
}

/** The names under which other clients take an address. */
const ADDRESS_OPTIONS = ['url', 'uri', 'host', 'hosts', 'port', 'socket', 'endpoint', 'endpoints', 'target']

/** A `URL`, a promise or a set is a mistaken target, and must not pass for options. */
const isOptions = (argument: unknown): argument is ConnectOptions<Duration> =>
  Object.prototype.toString.call(argument) === '[object Object]'

async function connectTo(
  { addresses, ...wanted }: ConnectTarget,
  options: ConnectOptions<Duration>,
): Promise<Client> {
  checkSettings(options, 'connect')
  const topology = new Topology(addresses)
  const timeoutMs = checkedTimeout(options.timeout, limits.operationTimeoutMsDefault)
  const events = new Events()
  const values = valueSettings(options)
  const consistency = checkedConsistency(options.consistency, 'linearizable')
  const tagScope = checkedTagScope(options.tagScope)
  const retryInvalidations = checkedRetryInvalidations(options.retryInvalidations, true)
  const nearBytes = checkedNearBytes(options)
  const given = runtimeFor(options, wanted, addresses)
  const { clock, random, network, counterStart } = given
  const runtime = { clock, random, network, counterStart, timers: stallTolerantTimers(given) }
  const near = nearBytes === 0 ? null : new NearCache(nearBytes, clock)
  const quoteKey = QUOTES_WHOLE_KEYS in values.codec ? quotedKey : quotedPrefix
  const calls = new CallDispatcher(runtime, topology, events, timeoutMs, near, quoteKey)
  const found = findCluster({ runtime, calls, topology, events, timeoutMs })
  if (options.lazy === true) found.catch(() => undefined)
  else
    await found.catch(async (error: unknown) => {
      await calls.close()
      throw error
    })
  const order = calls.order.queues
  const memory = near === null ? null : new NearCacheReader(near, runtime, order)
  const work = new PendingWork()
  const operations = new UserOperations({
    runtime,
    calls,
    work,
    large: new LargeValues(calls, runtime.timers),
    topology,
    events,
    timeoutMs,
    memory,
    observer: options.observer,
  })
  // A custom runtime may represent another machine, as in a simulation, so do not use this process's name for it.
  const holder = options.runtime === undefined ? processName : (): string => ''
  const tracking = trackingOf({ runtime, topology, order, events, operations, work, timeoutMs })
  const { scopes, retries, closing } = tracking
  const { links } = calls
  return new QuorateCache({
    runtime,
    calls,
    topology,
    ...tracking,
    clientOperations: operations,
    database: undefined,
    events,
    work,
    isAdapter: false,
    locks: new Locks({ runtime, topology, links, events, work, timeoutMs, holder }),
    transactions: new Transactions({ runtime, scopes, corrections: links.corrections, timeoutMs }),
    watches: new WatchRegistry({ runtime, topology, links, operations, events }),
    admin: new ClusterAdmin({ runtime, links, topology, scopes, closing, timeoutMs }, operations),
    ...values,
    consistency,
    isNear: true,
    isFrozen: false,
    memory,
    tagScope: new TagScope(tagScope, { runtime, operations, topology, memory, retries }),
    retryInvalidations,
    tags: undefined,
    timeoutMs,
  })
}

/** Builds the parts that know the client's unfinished calls and repeats. */
function trackingOf(
  deps: RemovalRetriesDeps &
    Pick<QuorateCacheOptions, 'runtime' | 'work' | 'timeoutMs'> & { operations: UserOperations },
): Pick<QuorateCacheOptions, 'scopes' | 'waiters' | 'retries' | 'removals' | 'operations' | 'closing'> {
  const scopes = new DeadlineScopes(deps.runtime, deps.work)
  const waiters = new Waiters(deps.runtime, deps.work)
  const retries = new InvalidationRetries({ ...deps, scopes })
  const removals = new RemovalRetries(deps)
  const operations = new AfterRemovals({ ...deps, scopes, removals })
  const closing = new Closing({ ...deps, waiters, retries, removals })
  return { scopes, waiters, retries, removals, operations, closing }
}

function runtimeFor(
  { runtime, tls, token }: ConnectOptions<Duration>,
  wanted: Omit<ConnectTarget, 'addresses'>,
  addresses: readonly string[],
): ClientRuntime {
  if (tls === false && wanted.isSecure)
    throw argumentInvalid('quorates:// endpoints require TLS, but tls is false')
  const access = {
    tls: tls === undefined || tls === false ? (wanted.isSecure ? {} : null) : tls,
    token: token ?? wanted.token,
    isTrusted: tls === false,
  }
  if (runtime === undefined) return createDefaultRuntime(access, addresses)
  if (access.tls === null && access.token === null) return runtime
  throw argumentInvalid('tls and token cannot be combined with a custom runtime')
}

function checkedNearBytes({ nearCacheBytes: bytes = 0 }: ConnectOptions<Duration>): number {
  if (Number.isSafeInteger(bytes) && bytes >= 0) return bytes
  throw argumentInvalid(`nearCacheBytes must be a non-negative integer, got ${String(bytes)}`)
}
