// Reads what a server says about itself: from INFO, or from HELLO if an ACL refuses INFO.
import type { RedisConnection } from './redis-connection.ts'
import { listOf, nullForKeyError, pairsOf, type Reply, textOf } from './resp.ts'

/** The fields of an INFO reply. */
export type Info = ReadonlyMap<string, string>

/** No field of INFO has a colon in its name. */
const FROM_HELLO = ':hello'

export const isFromHello = (info: Info): boolean => info.has(FROM_HELLO)

/** INFO belongs to `@dangerous`, which many ACLs exclude. HELLO needs no permission, and tells the version, the mode and the role. */
export async function readInfo(server: RedisConnection): Promise<Info> {
  const info = await server.send(['INFO']).catch(nullForKeyError)
  if (info !== null) return parseInfo(info)
  const hello = new Map(pairsOf(listOf(await server.send(['HELLO', '2']))))
  return new Map([
    [FROM_HELLO, '1'],
    ['redis_version', textOf(hello.get('version'))],
    ['redis_mode', textOf(hello.get('mode'))],
    ['cluster_enabled', hello.get('mode') === 'cluster' ? '1' : '0'],
    ['role', hello.get('role') === 'replica' ? 'slave' : 'master'],
  ])
}

export function parseInfo(reply: Reply): Info {
  const lines = textOf(reply).matchAll(/^([^#:\r\n]+):(.*)$/gm)
  return new Map([...lines].map(([, name = '', value = '']) => [name, value]))
}

/** Returns `standalone`, `cluster` or `sentinel`. Redis and Valkey name the field differently. */
export const modeOf = (info: Info): string | undefined => info.get('redis_mode') ?? info.get('server_mode')

/** Returns a number from an INFO value such as `keys=3,expires=0`, or 0. */
export const numberIn = (value: string | undefined, name: string): number =>
  Number(new RegExp(`(?:^|,)${name}=(\\d+)`).exec(value ?? '')?.[1] ?? 0)
