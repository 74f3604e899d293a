// The requests that a backup or restore sends to shards through the client, and the refusals that end the command.
import { setTimeout as wait } from 'node:timers/promises'
import {
  type CopyReply,
  type ErrorCode,
  type CopyAttempt,
  QuorateError,
  type RawClient,
  type ShardMap,
} from '@quorate/protocol'
import type { ClientOptions } from '../connection/client-options.ts'
import type { CliCache, CliContext } from '../context.ts'

export interface ClusterRpc {
  /** Returns the newest shard map. */
  readonly map: () => ShardMap
  readonly request: RawClient['requestCopy']
  readonly sleep: (ms: number) => Promise<void>
  /** Returns monotonic time in ms. */
  readonly now: () => number
}

/** A backup or restore fails if a shard is unavailable for this long. */
const SHARD_TIMEOUT_MS = 30_000
/** The delay before refused requests are retried. */
export const RETRY_DELAY_MS = 200

export function withClusterRpc<Result>(
  { signal }: Pick<CliContext, 'signal'>,
  { timeout }: Pick<ClientOptions, 'timeout'>,
  cache: Pick<CliCache, 'shardMap'>,
  work: (cluster: ClusterRpc, timeoutMs: number) => Promise<Result>,
): Promise<Result> {
  const cluster: ClusterRpc = {
    map: () => cache.shardMap(),
    // Every client that `connect` returns is also a `RawClient`.
    request: (attempt) => (cache as CliCache & RawClient).requestCopy({ ...attempt, signal }),
    sleep: (ms) => wait(ms, undefined, { signal }),
    now: () => performance.now(),
  }
  return work(cluster, Math.max(SHARD_TIMEOUT_MS, timeout))
}

/** These errors are not retried, because another node would fail too or the user must act first. */
const fatalCodes: ReadonlySet<ErrorCode> = new Set([
  'NOT_ALLOWED',
  'MIXED_VERSIONS',
  'ABORTED',
  'BAD_FRAME',
  'PROTOCOL_VERSION',
])

/** Sends requests, and remembers why the last one was refused. */
export class ShardRequests {
  readonly #cluster: ClusterRpc
  /** The most recent error other than NOT_LEADER. */
  #lastError: QuorateError | null = null

  constructor(cluster: ClusterRpc) {
    this.#cluster = cluster
  }

  /** Builds the fatal error, combining `what` with the last reason that a node gave. */
  failure(what: string): QuorateError {
    const { code = 'NO_LEADER', message = 'the shard has no leader' } = this.#lastError ?? {}
    return new QuorateError(code, 'not-done', `${what}: ${message}`, {
      hint: 'run "quorate doctor" to diagnose the cluster',
    })
  }

  get reason(): string {
    return this.#lastError?.message ?? 'another node leads the shard'
  }

  /**
   * Resolves with a refusal only if the request can be retried.
   * @throws QuorateError if retrying cannot help.
   */
  async send(attempt: CopyAttempt): Promise<CopyReply> {
    const reply = await this.#cluster.request(attempt)
    const error = reply.type === 'refused' ? new QuorateError(reply.code, 'not-done', reply.message) : null
    if (error !== null && fatalCodes.has(error.code)) throw error
    if (error?.code !== 'NOT_LEADER') this.#lastError = error
    return reply
  }
}
