// The page that a node serves at its port for operators. Whoever looks sees the cluster with the rights of his own token.
import type { IncomingMessage } from 'node:http'
import type { QuorateNode } from '@quorate/node'
import { messageOf } from '@quorate/runtime'
import { bearerOf } from '@quorate/transport'
import type { Cache } from '../context.ts'
import { pageFile, wantsPage } from '../page/files.ts'
import { json, keyAnswer, line } from '../page/key-answers.ts'
import { Watch } from '../page/watch.ts'
import { isFromHere } from './from-here.ts'
import type { Reply } from './http-port.ts'

/** Those who look with the same token share a connection to the cluster. More tokens than this are asked to wait. */
const TOKENS_MAX = 8

const apiPaths: ReadonlySet<string> = new Set(['/page/picture', '/page/keys', '/page/key'])

export class NodePage {
  readonly #name: string
  readonly #node: Pick<QuorateNode, 'admits'>
  readonly #connect: (token: string | null) => Promise<Cache>
  readonly #watches = new Map<string | null, Watch>()

  constructor(
    name: string,
    node: Pick<QuorateNode, 'admits'>,
    connect: (token: string | null) => Promise<Cache>,
  ) {
    this.#name = name
    this.#node = node
    this.#connect = connect
  }

  /** Returns null for paths that are not of the page, and for programs that ask for `/`. */
  async answer(request: IncomingMessage): Promise<Reply | null> {
    const { headers } = request
    const [path = '/', query = ''] = (request.url ?? '/').split('?', 2)
    if (path === '/' && !wantsPage(headers)) return null
    if (path === '/' && this.#node.admits(undefined)) this.#watchOf(null)?.prefetch()
    const file = await pageFile(path)
    if (file !== null || !apiPaths.has(path)) return file
    const token = bearerOf(headers)
    if (!this.#node.admits(token)) return line(401, 'a token is required')
    const watch = this.#watchOf(token ?? null)
    if (watch === null)
      return line(503, 'this page is open with too many different tokens; try again shortly')
    const showsKeys = !this.#node.admits(undefined) || isFromHere(request)
    if (path === '/page/picture')
      return watch.poll().then(
        (overview) => json({ ...overview, showsKeys, servedBy: this.#name }),
        (error: unknown) => line(503, `this node cannot reach the cluster: ${messageOf(error)}`),
      )
    return showsKeys ? keyAnswer(path, new URLSearchParams(query), watch) : null
  }

  async close(): Promise<void> {
    await Promise.all([...this.#watches.values()].map((watch) => watch.close()))
  }

  #watchOf(token: string | null): Watch | null {
    const known = this.#watches.get(token)
    if (known !== undefined) return known
    for (const [other, watch] of this.#watches) if (!watch.isWatched) this.#watches.delete(other)
    if (this.#watches.size >= TOKENS_MAX) return null
    const watch = new Watch(() => this.#connect(token))
    this.#watches.set(token, watch)
    return watch
  }
}
