// The check before an older cluster becomes standalone.
import { limits, QuorateError, type RawClient, STANDALONE_STEPS } from '@quorate/protocol'

const ALL_KEYS = { prefix: new Uint8Array(), slots: [{ first: 0, last: limits.slots - 1 }] }

/**
 * No key moves with the setting, so Redis clients would lose sight of some keys, and their FLUSHDB could reach the keys of other programs.
 * @throws QuorateError `UNSAFE` unless every database is known to be empty.
 */
export async function requireEmptyDatabases(countKeys: RawClient['countKeys']): Promise<void> {
  const counts = await countKeys(ALL_KEYS).catch((error: unknown) => {
    if (error instanceof QuorateError && error.code === 'NOT_ALLOWED')
      throw unsafe('cannot check that the databases are empty: the token may not read all keys')
    throw error
  })
  if (counts === null)
    throw unsafe('cannot check that the databases are empty: a shard is still counting its keys')
  const held = counts.map(
    ({ database, keys }) => `database ${database} holds ${keys} key${keys === 1 ? '' : 's'}`,
  )
  if (held.length > 0) throw unsafe(`the setting standalone moves no keys, and ${held.join(', ')}`)
}

const unsafe = (message: string): QuorateError =>
  new QuorateError('UNSAFE', 'not-done', message, {
    hint: `if no Redis client needs the keys of the databases 0 to 15, add --force, or { force: true } in a program; otherwise follow ${STANDALONE_STEPS}`,
  })
