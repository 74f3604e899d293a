// Checks that the ports are free before starting any node, so that the user gets one clear error instead of one per node.
import { createServer } from 'node:net'
import { portMax, portsOf } from './plan.ts'
import type { DevOptions } from '../connection/dev-addresses.ts'

/** Returns the ports that are in use on 127.0.0.1, in ascending order. */
export async function busyPorts(ports: readonly number[]): Promise<number[]> {
  const free = await Promise.all(ports.map(isFree))
  return ports.filter((_, index) => free[index] === false).toSorted((one, other) => one - other)
}

/**
 * Searches upwards in steps of ten for a base port at which all required ports are free. Returns null if there is none within 500 ports.
 */
export async function freeFirstPort({
  nodes,
  port,
}: Pick<DevOptions, 'nodes' | 'port'>): Promise<number | null> {
  for (let candidate = port + 10; candidate <= port + 500; candidate += 10) {
    const ports = portsOf({ nodes, port: candidate })
    if (Math.max(...ports) > portMax) return null
    if ((await busyPorts(ports)).length === 0) return candidate
  }
  return null
}

async function isFree(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(false)
      else reject(error)
    })
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => server.close(() => resolve(true)))
  })
}
