// Finds the leader of each shard and sends requests to it.
import {
  type CopyAnswer,
  type ShardCopyRequest,
  type ErrorCode,
  type GroupId,
  QuorateError,
  type ShardMap,
} from '@quorate/protocol'

export interface ClusterRpc {
  /** Returns the newest shard map. */
  readonly map: () => ShardMap
  /** Sends a request to the node at `address`. A missing response is also returned as a refusal. */
  readonly request: (address: string, query: ShardCopyRequest) => Promise<CopyAnswer>
  readonly sleep: (ms: number) => Promise<void>
  /** Returns monotonic time in ms. */
  readonly now: () => number
}

/** The delay before refused requests are retried. */
export const RETRY_DELAY_MS = 200

/** These errors are not retried, because another node would fail too or the user must act first. */
const fatalCodes: ReadonlySet<ErrorCode> = new Set([
  'NOT_ALLOWED',
  'MIXED_VERSIONS',
  'ABORTED',
  'BAD_FRAME',
  'PROTOCOL_VERSION',
])
/**
 * These errors mean that the node is still the leader but is overloaded or out of space. Timeouts are not included, because another node
 * may have taken over.
 */
const busyCodes: ReadonlySet<ErrorCode> = new Set(['OVERLOADED', 'DISK_FULL'])

export class ShardLeaders {
  readonly #cluster: ClusterRpc
  /** The last known leader address of each shard. */
  readonly #addresses = new Map<GroupId, string>()
  #nextReplica = 0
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

  /** Returns the address for the next request: the shard's leader if known, or else its replicas in round-robin order. */
  addressOf(group: GroupId): string | null {
    const known = this.#addresses.get(group)
    if (known !== undefined) return known
    const { groups, nodes } = this.#cluster.map()
    const hosts = groups.find((one) => one.group === group)?.replicas ?? []
    this.#nextReplica += 1
    const host = hosts[this.#nextReplica % Math.max(1, hosts.length)]?.node
    return nodes.find(({ dirId }) => dirId === host)?.clientAddress ?? null
  }

  /**
   * Returns null if the request was refused but can be retried.
   * @throws QuorateError if retrying cannot help.
   */
  async request(group: GroupId, address: string, query: ShardCopyRequest): Promise<CopyAnswer | null> {
    const answer = await this.#cluster.request(address, query)
    if (answer.type !== 'refused') {
      this.#addresses.set(group, address)
      this.#lastError = null
      return answer
    }
    const { code, message, leader } = answer
    const error = new QuorateError(code, 'not-done', message)
    if (fatalCodes.has(code)) throw error
    if (code !== 'NOT_LEADER') this.#lastError = error
    if (leader !== null) this.#addresses.set(group, leader)
    else if (!busyCodes.has(code)) this.#addresses.delete(group)
    return null
  }
}
