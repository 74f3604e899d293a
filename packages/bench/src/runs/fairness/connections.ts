// A common interface for Quorate's client and ioredis, used by the fairness benchmark (`run shares`).
import { connect } from '@quorate/client'
import { Redis } from 'ioredis'

/** The addresses, token and keys that a client uses. */
export interface Target {
  readonly endpoints: readonly string[]
  /** The address of the Redis port, or null to use Quorate's own client. */
  readonly redis: string | null
  readonly token: string
  readonly keys: readonly string[]
}

export interface KeyValueClient {
  get(key: string): Promise<unknown>
  set(key: string, value: string): Promise<unknown>
  close(): Promise<unknown>
}

/** Opens connections with the default settings, including the five-second timeout. */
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
