// Orders and describes clients, for `quorate clients` and `quorate doctor`.
import type { ClientReport } from '@quorate/node'
import type { ClientIdentity } from '@quorate/protocol'

/** The nodes' links come last, because they only repeat the work of Redis clients. */
export const busiestFirst = (one: ClientReport, other: ClientReport): number =>
  Number(one.link !== null) - Number(other.link !== null) ||
  other.workMsPerSecond - one.workMsPerSecond ||
  other.done - one.done

interface DescribedClient
  extends Pick<ClientIdentity, 'address' | 'token'>, Pick<ClientReport, 'name' | 'link'> {
  readonly protocol: string
  readonly connections?: number
}

/** Returns a text such as `the Redis client at 10.0.0.7:5000 (name report, token web, 150 connections)`. */
export function describeClient({
  protocol,
  address,
  token,
  name,
  link,
  connections = 1,
}: DescribedClient): string {
  const details = [
    ...(name === null ? [] : [`name ${name}`]),
    token === null ? 'no token' : `token ${token}`,
    ...(connections === 1 ? [] : [connections === 0 ? 'disconnected' : `${connections} connections`]),
  ]
  const who = link === null ? `${protocol === 'redis' ? 'Redis ' : ''}client` : `link of ${link}`
  return `the ${who} at ${address} (${details.join(', ')})`
}
