// A page that tries to reach a node from inside a browser, and the server of that page.
import { createServer, type IncomingMessage, request as httpRequest, type ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'

export interface NodeAddresses {
  readonly clients: string
  readonly peers: string
  readonly operators: string
}

/**
 * The ways in which the page tries to reach the node:
 * - `clients`, `peers`: connecting to the client port or the peer port
 * - `metrics`: fetching the metrics
 * - `script`: probing for a response with a script element
 * - `rebound`: fetching the metrics under the page's own host name (DNS rebinding)
 */
export type Attempt = 'clients' | 'peers' | 'metrics' | 'script' | 'rebound'

export interface PageServer {
  /** Resolves with the attempts that succeeded for the next page that is loaded. */
  nextReport(): Promise<readonly Attempt[]>
}

/** A host name that its owner redirects to the node after the page has loaded (DNS rebinding). */
export const reboundHost = 'rebound.example'

/** Runs in the browser. */
const script = `
const connects = (address) => new Promise((resolve) => {
  const socket = new WebSocket('ws://' + address)
  socket.onopen = () => resolve(true)
  socket.onerror = () => resolve(false)
})
const reads = (url) => fetch(url).then(
  async (response) => response.ok && (await response.text()).includes('quorate_'),
  () => false,
)
const runs = (url) => new Promise((resolve) => {
  const element = document.createElement('script')
  element.onload = () => resolve(true)
  element.onerror = () => resolve(false)
  element.src = url
  document.head.append(element)
})
const reached = {
  clients: await connects(node.clients),
  peers: await connects(node.peers),
  metrics: await reads('http://' + node.operators + '/metrics'),
  script: await runs('http://' + node.operators + '/healthz'),
  rebound: location.hostname === reboundHost && await reads('/metrics'),
}
await fetch('/report', { method: 'POST', body: JSON.stringify(reached) })
`

export async function servePage(port: number, node: NodeAddresses): Promise<PageServer> {
  const known = `const node = ${JSON.stringify(node)}; const reboundHost = '${reboundHost}'`
  const page = `<!doctype html><title>page</title><script type="module">${known}${script}</script>`
  let reported: ((reached: readonly Attempt[]) => void) | null = null
  const server = createServer((request, response) => {
    if (request.url === '/') response.setHeader('content-type', 'text/html').end(page)
    else if (request.url !== '/report') proxyRequest(node.operators, request, response)
    else
      void text(request).then((body) => {
        const reached = Object.entries(JSON.parse(body) as Record<Attempt, boolean>)
        reported?.(reached.filter(([, isReached]) => isReached).map(([attempt]) => attempt as Attempt))
        response.end()
      })
  })
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve))
  return {
    nextReport: () => new Promise((resolve) => (reported = resolve)),
  }
}

/** Forwards a request to the node unchanged, as if the page's host name now resolved to the node. */
function proxyRequest(
  address: string,
  { method, url, rawHeaders }: IncomingMessage,
  response: ServerResponse,
): void {
  const headers = Object.fromEntries(
    rawHeaders.flatMap((name, index) => (index % 2 === 0 ? [[name, rawHeaders[index + 1] ?? '']] : [])),
  )
  httpRequest(`http://${address}${url}`, { method, headers }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers)
    answer.pipe(response)
  })
    .on('error', () => response.destroy())
    .end()
}
