// How much a cluster keeps, for a warning before a restore.
import type { Cache, CallOptions } from '../context.ts'

/** Resolves with bytes; 0 = no limit. Whoever may not look at the cluster hears how it was formed. */
export async function fetchSizeLimit(
  { admin, shardMap }: { readonly admin: Pick<Cache['admin'], 'view'>; readonly shardMap: Cache['shardMap'] },
  options: CallOptions,
): Promise<number> {
  const initialLimit = shardMap().bytesMax
  return admin.view(options).then(
    ({ maxBytes }) => maxBytes ?? initialLimit,
    () => initialLimit,
  )
}
