// Locks of Quorate's client and command.
import { type Cache, QuorateError } from '@quorate/client'
import type { App } from '../app.ts'
import type { Row } from '../row.ts'

/** The lock lasts an hour, so that no holder loses its lock on a busy machine, or while a node restarts. */
export const LOCK_TTL_MS = 3_600_000

/** Returns whether another program can take the lock now. */
export async function isFree(cache: Cache, name: string): Promise<boolean> {
  try {
    return await cache.lock(name, { timeout: 0, ttl: LOCK_TTL_MS }, () => true)
  } catch (error) {
    if (error instanceof QuorateError && error.code === 'LOCK_HELD') return false
    throw error
  }
}

const held: Row = {
  name: 'lock',
  prefix: '{import}',
  write: async (writer) => {
    const { token } = await writer.cache.lock('{import}lock', { ttl: LOCK_TTL_MS })
    return async ({ cache }) => {
      const { applied } = await cache.transact([
        { op: 'check', key: '{import}lock', ifVersion: token },
        { op: 'set', key: '{import}result', value: 1 },
      ])
      return { holderWrites: applied, isFree: await isFree(cache, '{import}lock') }
    }
  },
  outcomes: {
    kept: { holderWrites: true, isFree: false },
    lost: { holderWrites: false, isFree: true },
    orphaned: { holderWrites: false, isFree: false },
  },
}

const runHourly = (app: App): Promise<string> =>
  app.quorate('lock', 'hourly', '--once', '1h', '--ttl', '1h', '--', 'echo', 'ran')

const once: Row = {
  name: 'quorate lock --once',
  prefix: 'hourly',
  write: async (writer) => {
    const first = await runHourly(writer)
    return async (app) => [first, await runHourly(app)]
  },
  outcomes: { kept: ['ran\n', ''], lost: ['ran\n', 'ran\n'] },
}

export const locks: readonly Row[] = [held, once]
