// What a program in TypeScript says of the package since c4ab187b. It is compiled, with the types of today, and never run.
import type { Cache, CallTrace, GetOrSetOutcome } from 'quorate'
import type { QuorateNode } from 'quorate/node'
import { createTestCache, type InterruptibleTestCache } from 'quorate/testing'

export function load(cache: Cache): Promise<string | undefined> {
  return cache.getOrSet('user:1', () => 'Ada', { ttl: 60_000, staleIfError: 3_600_000, awayAfter: 100 })
}

export function alert(cache: Cache, log: (line: string) => void): void {
  cache.on('away', ({ error }) => log(error.message))
  cache.on('back', ({ awayMs }) => log(awayMs.toFixed(0)))
}

export async function outage(): Promise<void> {
  const cache: InterruptibleTestCache = await createTestCache()
  await cache.goAway()
  await cache.comeBack()
}

export const loadOutcomes: readonly GetOrSetOutcome[] = ['hit', 'stale', 'waited', 'loaded', 'not-stored']

export function lockWait(trace: CallTrace): number | undefined {
  return trace['quorate.outcome'] === 'waited' ? trace['quorate.wait_ms'] : undefined
}

export async function preferZone({ admin }: Cache, zone: string | null): Promise<string | undefined> {
  await admin.apply({ preferLeaders: zone === null ? null : { zone } })
  return (await admin.view()).preferLeaders?.['zone']
}

export function measures(node: QuorateNode): (number | undefined)[] {
  const { disk, nodes } = node.status()
  return [disk?.freeBytes, disk?.reserveBytes, nodes[0]?.roundTripMs]
}
