// Finds free ports for child processes that will be restarted. The ports are below the kernel's ephemeral range, so that no outgoing
// connection takes a child's port while the child is down.
import { createServer } from 'node:net'

const PORT_MIN = 20_000
const PORT_MAX = 32_000
const ATTEMPTS_MAX = 1_000
const RECENT_MAX = 2_000

/** The latest ports that this process has tried. A port that was handed out looks free until its child listens, and while that is down. */
const recent = new Set<number>()

export async function freePorts(count: number): Promise<number[]> {
  const ports = new Set<number>()
  for (let attempt = 0; ports.size < count; attempt++) {
    if (attempt > ATTEMPTS_MAX)
      throw new Error(`could not find ${count} free ports in ${PORT_MIN}..${PORT_MAX}`)
    const port = PORT_MIN + Math.floor(Math.random() * (PORT_MAX - PORT_MIN))
    if (recent.has(port)) continue
    recent.add(port)
    const [oldest = port] = recent
    if (recent.size > RECENT_MAX) recent.delete(oldest)
    if (await isFree(port)) ports.add(port)
  }
  return [...ports]
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => server.close(() => resolve(true)))
  })
}
