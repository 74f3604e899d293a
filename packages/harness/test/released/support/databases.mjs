// Reaches a Redis database by the number under which it is stored.

/**
 * Resolves with a client that has selected the stored database: `redis` at the cluster port, or `plain` from 16 on. The scripts that made
 * the archives have no `plain`, because their releases let every port select the stored numbers.
 */
export async function selectStored({ redis, plain }, database) {
  const isPlain = plain !== undefined && database >= 16
  await (isPlain ? plain.select(database - 16) : redis.select(database))
  return isPlain ? plain : redis
}
