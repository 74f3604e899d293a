// Replaces `quorate` and `quorate/next` under the export condition `edge-light`. Next.js bundles the handler's file into middleware and
// edge routes, which have no sockets. That file must load there, and any real use must say why it fails (docs/guide/next.md).
import { type Client, type Codec, QuorateError } from '@quorate/client'
import type { IncrementalCacheHandler, NextCacheHandler, UseCacheHandler } from './next-types.ts'

export {
  durationMs,
  FOR_ADAPTER,
  isWriteRefused,
  QuorateError,
  recountRead,
  uncounted,
} from '@quorate/client'

function refuse(use: string): never {
  throw new QuorateError(
    'CANNOT_CONNECT',
    'not-done',
    `${use} needs Node.js, but this code runs in the edge runtime`,
    {
      hint: "in Next.js, give this route or middleware the runtime 'nodejs'",
    },
  )
}

/** Resolves with a client whose operations throw. The handler's file may still listen to its events. */
export function connect(): Promise<Client> {
  const client: object = new Proxy(
    {},
    {
      get: (_, name) => {
        if (typeof name === 'symbol' || name === 'then') return undefined
        if (['on', 'once', 'off'].includes(name)) return () => client
        return name === 'close' || name === 'settled'
          ? () => Promise.resolve()
          : () => refuse(`Quorate's ${name}()`)
      },
    },
  )
  return Promise.resolve(client as Client)
}

export const resolveCodec = (): never => refuse("Quorate's resolveCodec()")

/** Returns a codec whose methods throw. The handler's file may still pass it to `connect`. */
export const compressed = (): Codec => ({
  encode: () => refuse("Quorate's compressed()"),
  decode: () => refuse("Quorate's compressed()"),
})

/** Returns handlers that cache nothing. They reject an invalidation, because other processes would go on serving the old entries. */
export function createCacheHandler(): NextCacheHandler {
  const useCacheHandler: UseCacheHandler = {
    get: () => Promise.resolve(undefined),
    set: () => Promise.resolve(),
    updateTags: invalidate,
    expireTags: (...tags) => invalidate(tags),
    refreshTags: () => Promise.resolve(),
    getExpiration: () => Promise.resolve(Infinity),
  }
  class EdgeCacheHandler implements IncrementalCacheHandler {
    readonly get = (): Promise<null> => Promise.resolve(null)
    readonly set = (): Promise<void> => Promise.resolve()
    readonly revalidateTag = invalidate
    resetRequestCache(): void {}
  }
  return Object.assign(EdgeCacheHandler, useCacheHandler)
}

async function invalidate(tags: string | readonly string[]): Promise<void> {
  if (tags.length > 0) refuse('an invalidation by quorate/next')
}
