// The connections of the run `shares`: by Quorate's client or by ioredis, with the same three methods.
import { connect } from '@quorate/client'
import { Redis } from 'ioredis'

/** Where a client connects, and the keys that it uses. */
export interface Target {
  readonly endpoints: readonly string[]
  /** The port for Redis clients; null for Quorate's own client. */
  readonly redis: string | null
  readonly token: string
  readonly keys: readonly string[]
}

export interface KeyValueClient {
  get(key: string): Promise<unknown>
  set(key: string, value: string): Promise<unknown>
  close(): Promise<unknown>
}

/** Opens connections with a user's defaults, the timeout of five seconds among them. */
export const openConnections = (target: Target, count: number): Promise<KeyValueClient[]> =>
  Promise.all(Array.from({ length: count }, () => open(target)))

async function open({ endpoints, redis, token }: Target): Promise<KeyValueClient> {
  if (redis === null) return connect(endpoints, { token })
  const client = new Redis(`redis://${redis}`, { password: token, lazyConnect: true })
  await client.connect()
  return {
    get: (key) => client.get(key),
    set: (key, value) => client.set(key, value),
    close: () => client.quit(),
  }
}
