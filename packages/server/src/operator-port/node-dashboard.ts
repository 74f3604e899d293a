// The dashboard that a node serves on its operator port. Each viewer sees the cluster with the rights of their own token.
import type { IncomingMessage } from 'node:http'
import type { InspectedClient } from '@quorate/inspection'
import type { QuorateNode } from '@quorate/node'
import { messageOf } from '@quorate/runtime'
import { bearerOf } from '@quorate/transport'
import { gzipReply, dashboardFile, wantsDashboard, type HttpReply } from '../dashboard/files.ts'
import { jsonReply, handleKeyRequest, keyPaths, textReply } from '../dashboard/key-routes.ts'
import { ClusterMonitor } from '../dashboard/cluster-monitor.ts'
import { isLocalRequest } from './local-request.ts'

/**
 * The maximum number of distinct tokens in use at once, each with its own cluster connection. Viewers with further tokens must retry later.
 */
const TOKENS_MAX = 8

const apiPaths: ReadonlySet<string> = new Set(['/page/picture', ...keyPaths])

export class NodeDashboard {
  readonly #name: string
  readonly #node: Pick<QuorateNode, 'admits'>
  readonly #connect: (token: string | null) => Promise<InspectedClient>
  readonly #monitors = new Map<string | null, ClusterMonitor>()

  constructor(
    name: string,
    node: Pick<QuorateNode, 'admits'>,
    connect: (token: string | null) => Promise<InspectedClient>,
  ) {
    this.#name = name
    this.#node = node
    this.#connect = connect
  }

  /** Returns null for paths that do not belong to the dashboard, and for non-browser requests to `/`. */
  async answer(request: IncomingMessage): Promise<HttpReply | null> {
    const { headers } = request
    const [path = '/'] = (request.url ?? '/').split('?', 1)
    if (path === '/' && !wantsDashboard(headers)) return null
    if (path === '/' && this.#node.admits(undefined)) this.#monitorFor(null)?.prefetch()
    const file = await dashboardFile(path)
    if (file !== null || !apiPaths.has(path)) return file
    const token = bearerOf(headers)
    if (!this.#node.admits(token)) return textReply(401, 'a token is required')
    const monitor = this.#monitorFor(token ?? null)
    if (monitor === null)
      return textReply(503, 'this page is open with too many different tokens; try again shortly')
    const showsKeys = !this.#node.admits(undefined) || isLocalRequest(request)
    if (path === '/page/picture')
      return monitor.poll().then(
        (overview) => gzipReply(jsonReply({ ...overview, showsKeys, servedBy: this.#name }), headers),
        (error: unknown) => textReply(503, `this node cannot reach the cluster: ${messageOf(error)}`),
      )
    return showsKeys ? handleKeyRequest(request, monitor) : null
  }

  async close(): Promise<void> {
    await Promise.all([...this.#monitors.values()].map((monitor) => monitor.close()))
  }

  #monitorFor(token: string | null): ClusterMonitor | null {
    const known = this.#monitors.get(token)
    if (known !== undefined) return known
    for (const [other, monitor] of this.#monitors) if (!monitor.hasViewers) this.#monitors.delete(other)
    if (this.#monitors.size >= TOKENS_MAX) return null
    const monitor = new ClusterMonitor(() => this.#connect(token))
    this.#monitors.set(token, monitor)
    return monitor
  }
}
