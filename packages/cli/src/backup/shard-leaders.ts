// Finds the nodes that lead shards, and asks them.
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
  /** Asks a node at its address. If no answer comes, that is a refusal, too. */
  readonly request: (address: string, query: ShardCopyRequest) => Promise<CopyAnswer>
  readonly sleep: (ms: number) => Promise<void>
  /** Monotonic ms. */
  readonly now: () => number
}

/** Pause before nodes are asked again that could not do it. */
export const RETRY_DELAY_MS = 200

/** Nobody else could do better, or somebody has to do something first. */
const fatalCodes: ReadonlySet<ErrorCode> = new Set([
  'NOT_ALLOWED',
  'MIXED_VERSIONS',
  'ABORTED',
  'BAD_FRAME',
  'PROTOCOL_VERSION',
])
/** The node leads, and has no time or space now. A silent node is not among them: another one may lead by now. */
const busyCodes: ReadonlySet<ErrorCode> = new Set(['OVERLOADED', 'DISK_FULL'])

export class ShardLeaders {
  readonly #cluster: ClusterRpc
  /** Where each shard was led when somebody last said so. */
  readonly #addresses = new Map<GroupId, string>()
  #nextReplica = 0
  /** The last reason that says more than that another node leads. */
  #lastError: QuorateError | null = null

  constructor(cluster: ClusterRpc) {
    this.#cluster = cluster
  }

  /** Returns the failure that ends the work: `what` could not be done, for the last reason that a node gave. */
  failure(what: string): QuorateError {
    const { code = 'NO_LEADER', message = 'the shard has no leader' } = this.#lastError ?? {}
    return new QuorateError(code, 'not-done', `${what}: ${message}`, {
      hint: 'run "quorate doctor" to diagnose the cluster',
    })
  }

  get reason(): string {
    return this.#lastError?.message ?? 'another node leads the shard'
  }

  /** Returns where to ask next: at the leader, as far as anybody said who leads, else at those who host the shard in turn. */
  addressOf(group: GroupId): string | null {
    const known = this.#addresses.get(group)
    if (known !== undefined) return known
    const { groups, nodes } = this.#cluster.map()
    const hosts = groups.find((one) => one.group === group)?.replicas ?? []
    this.#nextReplica += 1
    const host = hosts[this.#nextReplica % Math.max(1, hosts.length)]?.node
    return nodes.find(({ dirId }) => dirId === host)?.clientAddress ?? null
  }

  /** Returns null if the node could not do it now. @throws QuorateError if no node will. */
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
