// The one resolver of all clients and nodes in this thread, because they share libuv's threads too.
import type { LookupFunction } from 'node:net'
import { createRealClock, createRealNameService, createRealTimers } from '@quorate/runtime'
import { HostResolver } from './host-resolver.ts'

const resolver = new HostResolver(createRealNameService(), {
  clock: createRealClock(),
  timers: createRealTimers(),
})

/** The `lookup` option for sockets that accept either address family. */
export const lookup: LookupFunction = (host, { all }, callback) =>
  resolver.resolve(host, (result) => {
    if (!Array.isArray(result)) callback(result, [])
    else if (all === true) callback(null, result)
    else callback(null, result[0]?.address ?? '', result[0]?.family)
  })

/** Returns the text for an error message if a query for the host of `host:port` is overdue. */
export function dnsProblemOf(address: string): string | undefined {
  const host = address.slice(0, address.lastIndexOf(':')).toLowerCase()
  return resolver.isSlow(host) ? `DNS did not answer in time for ${host}` : undefined
}
