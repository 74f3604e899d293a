// Sends requests to the source shard of a slot move, locating its leader as needed.
import type { DirId, GroupId, PeerFrame, SlotAnswer, SlotRequest } from '@quorate/protocol'
import { RpcClient, type FrameSender } from '../../base/rpc-client.ts'
import type { NodeContext } from '../../base/context.ts'
import type { CancellableTimeouts } from '../../base/timeouts.ts'

export interface SlotRpcClientDeps extends Pick<NodeContext, 'self' | 'boot' | 'now'> {
  readonly map: { hostsOf(group: GroupId): readonly DirId[] }
  readonly pairs: FrameSender
}

/** Handles a request addressed to this node itself. */
type LocalHandler = (group: GroupId, request: SlotRequest) => Promise<SlotAnswer>

export class SlotRpcClient {
  readonly #deps: SlotRpcClientDeps
  readonly #waits: CancellableTimeouts
  readonly #handleLocally: LocalHandler
  readonly #rpc: RpcClient<SlotAnswer>
  /** The presumed leader of each group, based on the last request. */
  readonly #leaders = new Map<GroupId, DirId>()

  constructor(deps: SlotRpcClientDeps, waits: CancellableTimeouts, handleLocally: LocalHandler) {
    this.#deps = deps
    this.#waits = waits
    this.#handleLocally = handleLocally
    this.#rpc = new RpcClient(deps.pairs, waits, deps.boot)
  }

  /**
   * Resolves with the response of the group's leader, or with null on timeout.
   *
   * A retried row request (`attempt` > 0) goes to another replica first, and falls back to the leader. That is safe because all replicas
   * that have applied the freeze have the same rows.
   */
  async request(
    group: GroupId,
    request: SlotRequest,
    timeoutMs: number,
    attempt: number,
  ): Promise<SlotAnswer | null> {
    const { now, map } = this.#deps
    const until = now() + timeoutMs
    const hosts = map.hostsOf(group)
    const leader = this.#leaders.get(group)
    let at = Math.max(0, hosts.indexOf(leader ?? ''))
    if ('isFrozen' in request && attempt > 0) {
      const other = hosts[(at + attempt) % hosts.length]
      const answer = other === undefined ? null : await this.#queryNode(other, group, request, timeoutMs / 2)
      if (answer !== null && answer.type !== 'refused') return answer
    }
    for (let left = hosts.length + 1; left > 0 && now() < until; left -= 1) {
      const node = hosts[at]
      if (node === undefined) return null
      const answer = await this.#queryNode(node, group, request, until - now())
      const isRedirect = answer?.type === 'refused' && answer.code === 'NOT_LEADER'
      if (answer !== null && !isRedirect) {
        this.#leaders.set(group, node)
        return answer
      }
      const hinted = isRedirect ? hosts.indexOf(answer.leader ?? '') : -1
      at = hinted >= 0 && hinted !== at ? hinted : (at + 1) % hosts.length
      const next = hosts[at]
      if (next !== undefined) this.#leaders.set(group, next)
    }
    return null
  }

  answered(from: DirId, { requestId, answer }: Extract<PeerFrame, { type: 'slotAnswer' }>): void {
    this.#rpc.handleResponse(from, requestId, answer)
  }

  async #queryNode(
    node: DirId,
    group: GroupId,
    request: SlotRequest,
    timeoutMs: number,
  ): Promise<SlotAnswer | null> {
    if (node === this.#deps.self)
      return this.#waits.withTimeout(timeoutMs, this.#handleLocally(group, request))
    const reply = await this.#rpc.request([node], timeoutMs, (requestId) => ({
      type: 'slotRequest',
      requestId,
      group,
      request,
    }))
    return reply?.answer ?? null
  }
}
