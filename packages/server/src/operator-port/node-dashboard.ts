// The dashboard that a node serves on its operator port. Each viewer sees the cluster with the rights of their own token.
import type { IncomingMessage } from 'node:http'
import type { InspectedClient } from '@quorate/inspection'
import type { QuorateNode } from '@quorate/node'
import { messageOf } from '@quorate/runtime'
import { bearerOf } from '@quorate/transport'
import { gzipReply, dashboardFile, wantsDashboard, type HttpReply } from '../dashboard/files.ts'
import { jsonReply, handleKeyRequest, keyPaths, textReply } from '../dashboard/key-routes.ts'
import { tooManyTokensReply, ViewerMonitors } from '../dashboard/viewer-monitors.ts'
import { isLocalRequest } from './local-request.ts'

const apiPaths: ReadonlySet<string> = new Set(['/page/picture', ...keyPaths])

export class NodeDashboard {
  readonly #name: string
  readonly #node: Pick<QuorateNode, 'admits'>
  readonly #monitors: ViewerMonitors

  constructor(
    name: string,
    node: Pick<QuorateNode, 'admits'>,
    connect: (token: string | null) => Promise<InspectedClient>,
  ) {
    this.#name = name
    this.#node = node
    this.#monitors = new ViewerMonitors(connect)
  }

  /** Returns null for paths that do not belong to the dashboard, and for non-browser requests to `/`. */
  async answer(request: IncomingMessage): Promise<HttpReply | null> {
    const { headers } = request
    const [path = '/'] = (request.url ?? '/').split('?', 1)
    if (path === '/' && !wantsDashboard(headers)) return null
    if (path === '/' && this.#node.admits(undefined)) this.#monitors.monitorFor(null)?.prefetch()
    const file = await dashboardFile(path)
    if (file !== null || !apiPaths.has(path)) return file
    const token = bearerOf(headers)
    if (!this.#node.admits(token)) return textReply(401, 'a token is required')
    const monitor = this.#monitors.monitorFor(token ?? null)
    if (monitor === null) return tooManyTokensReply()
    const showsKeys = !this.#node.admits(undefined) || isLocalRequest(request)
    if (path === '/page/picture')
      return monitor.poll().then(
        (overview) => gzipReply(jsonReply({ ...overview, showsKeys, servedBy: this.#name }), headers),
        (error: unknown) => textReply(503, `this node cannot reach the cluster: ${messageOf(error)}`),
      )
    return showsKeys ? handleKeyRequest(request, monitor) : null
  }

  close(): Promise<void> {
    return this.#monitors.close()
  }
}
