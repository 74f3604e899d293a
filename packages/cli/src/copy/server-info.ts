// Reads what a server says about itself. An ACL or a proxy may refuse INFO, and any of its fields may be absent.
import { HintedError } from '../exit-code.ts'
import type { RedisSocket } from './redis-socket.ts'
import { formatAddress, type RedisUrl } from './redis-url.ts'
import { listOf, nullForKeyError, pairsOf, type RespReply, textOf } from './resp.ts'

/** The fields of an INFO reply. */
export type Info = ReadonlyMap<string, string>

/** No field of INFO has a colon in its name. */
const REFUSED = ':refused'

export const wasRefused = (info: Info): boolean => info.has(REFUSED)

/**
 * The result always has `redis_mode` and `cluster_enabled`. A cluster that passed for a single server would be copied only in part.
 * INFO belongs to `@dangerous`, which many ACLs exclude. HELLO needs no permission, and tells the version, the mode and the role.
 */
export async function readInfo(
  server: Pick<RedisSocket, 'send'>,
  sections: readonly string[] = [],
): Promise<Info> {
  const reply = await server.send(['INFO', ...sections]).catch(nullForKeyError)
  const info = new Map(reply === null ? [[REFUSED, '1']] : parseInfo(reply))
  const fill = (name: string, value: RespReply | undefined): void => {
    if (!info.has(name) && typeof value === 'string') info.set(name, value)
  }
  // Valkey has its own name for the mode.
  fill('redis_mode', info.get('server_mode'))
  if (['redis_version', 'redis_mode', 'role'].some((name) => !info.has(name))) {
    const hello = new Map(pairsOf(listOf((await server.send(['HELLO', '2']).catch(nullForKeyError)) ?? [])))
    fill('redis_version', hello.get('version'))
    fill('redis_mode', hello.get('mode'))
    fill('role', hello.get('role') === 'replica' ? 'slave' : hello.get('role'))
  }
  if (!info.has('redis_mode')) {
    const slots = await server.send(['CLUSTER', 'SLOTS']).catch(nullForKeyError)
    fill('redis_mode', slots === null && info.get('cluster_enabled') !== '1' ? 'standalone' : 'cluster')
  }
  fill('cluster_enabled', info.get('redis_mode') === 'cluster' ? '1' : '0')
  return info
}

/**
 * A Redis that has restarted may be empty, and its old cursors mean nothing. A copy would take it for complete, and a mirror would delete
 * the only keys that are left.
 */
export function checkSameProcess(url: RedisUrl, before: Info, now: Info): void {
  const runId = before.get('run_id')
  if (runId !== undefined && runId === now.get('run_id')) return
  throw new HintedError(
    `${formatAddress(url)} ${runId === undefined ? 'closed a connection, and may have' : 'has'} restarted`,
    'check that it still has its keys, and run the command again',
  )
}

/**
 * Resolves with the time by which the server's clock is at least ahead of this machine's, or behind it if negative, or with null if the
 * server refuses TIME. A slow reply therefore never looks like a wrong clock.
 */
export async function readClockLead(server: Pick<RedisSocket, 'send'>): Promise<number | null> {
  const sentAt = Date.now()
  const reply = await server.send(['TIME']).catch(nullForKeyError)
  if (!Array.isArray(reply)) return null
  const time = 1_000 * Number(reply[0]) + Math.floor(Number(reply[1]) / 1_000)
  return time - Math.min(Math.max(time, sentAt), Date.now())
}

export function parseInfo(reply: RespReply): Info {
  const lines = textOf(reply).matchAll(/^([^#:\r\n]+):(.*)$/gm)
  return new Map([...lines].map(([, name = '', value = '']) => [name, value]))
}

/** Returns a number from an INFO value such as `keys=3,expires=0`, or null if it is absent. */
export function numberIn(value: string | undefined, name: string): number | null {
  const digits = new RegExp(`(?:^|,)${name}=(\\d+)`).exec(value ?? '')?.[1]
  return digits === undefined ? null : Number(digits)
}

/** Returns the numbers of the databases that the section `keyspace` lists. */
export const databasesIn = (infos: readonly Info[]): number[] => [
  ...new Set(
    infos
      .flatMap((info) => [...info.keys()].filter((name) => /^db\d+$/.test(name)))
      .map((name) => Number(name.slice(2))),
  ),
]
