// Fetches the cluster's size limit, so that a restore can warn before exceeding it.
import type { CallOptions } from '@quorate/inspection'
import type { CliCache } from '../context.ts'

/**
 * Resolves with the limit in bytes, or 0 for no limit. If the caller may not view the cluster, falls back to the limit set at bootstrap.
 */
export async function fetchSizeLimit(
  {
    admin,
    shardMap,
  }: { readonly admin: Pick<CliCache['admin'], 'view'>; readonly shardMap: CliCache['shardMap'] },
  options: CallOptions,
): Promise<number> {
  const initialLimit = shardMap().bytesMax
  return admin.view(options).then(
    ({ maxBytes }) => maxBytes ?? initialLimit,
    () => initialLimit,
  )
}
