// The types of the adapters. The file is compiled, and never run.
import { Keyv } from 'keyv'
import type { Cache } from 'quorate'
import { QuorateSessionStore, type QuorateSessionStoreOptions } from 'quorate/express-session'
import { QuorateKeyv, type QuorateKeyvOptions } from 'quorate/keyv'
import { type CacheHandlerOptions, createCacheHandler, type NextCacheHandler } from 'quorate/next'
import { quorateDriver, type QuorateDriverOptions } from 'quorate/unstorage'
import { createStorage } from 'unstorage'

export function adapters(
  cache: Cache,
): readonly [Keyv, ReturnType<typeof createStorage>, QuorateSessionStore] {
  const keyv: QuorateKeyvOptions = { prefix: 'keyv' }
  const driver: QuorateDriverOptions = { base: 'app', ttl: 60 }
  const sessions: QuorateSessionStoreOptions = { prefix: 'session:', ttl: 60_000 }
  return [
    new Keyv({ store: new QuorateKeyv(cache, keyv), namespace: 'users' }),
    createStorage({ driver: quorateDriver(cache, driver) }),
    new QuorateSessionStore(cache, sessions),
  ]
}

export const withDefaults = (cache: Cache): readonly object[] => [
  new QuorateKeyv(cache),
  new QuorateSessionStore(cache),
  quorateDriver(cache),
]

export function replace(store: QuorateSessionStore, data: Parameters<QuorateSessionStore['set']>[1]): void {
  store.compareAndSet('id', 'generation', data, (error) => error)
}

export function next(cache: Cache): NextCacheHandler {
  const options: CacheHandlerOptions = {
    prefix: 'next:',
    ttl: '7d',
    timeout: 1_000,
    onError: (error) => console.error(error.message),
  }
  return createCacheHandler(cache, options)
}
