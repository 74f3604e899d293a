// The other ports of the nodes in QUORATE_ENDPOINTS, as `quorate dev` lays them out.

const above = { redis: 50, redisCluster: 75, http: 200, page: 299 }

/** Returns the number of a port of the first, second or third node. */
export function port(kind, node = 0) {
  return Number(process.env.QUORATE_ENDPOINTS.split(',')[node].split(':')[1]) + above[kind]
}

export const address = (kind, node = 0) => `127.0.0.1:${port(kind, node)}`
