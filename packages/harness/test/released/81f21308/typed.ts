// What a program in TypeScript says of the package since c4ab187b. It is compiled, with the types of today, and never run.
import type { Cache } from 'quorate'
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
