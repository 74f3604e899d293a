// The origins that tagged values are stored with (docs/internals/tags.md, "Stored form").
import { createHash } from 'node:crypto'
import { withoutDatabase } from '../keys/database-of-key.ts'

const hashOf = (name: string): string => createHash('sha256').update(name).digest('hex').slice(0, 16)

export const tagOriginOf = (clusterId: string, scope: string): string => hashOf(`${clusterId}\0${scope}`)

/** Returns the origin of the same scope's entries with wildcards. */
export const wildcardOriginOf = (origin: string): string => hashOf(`wildcards\0${origin}`)

export const TAG_SCOPE_BYTES_MAX = 512

export function isOriginOf(origin: string, clusterId: string, scope: string): boolean {
  const own = tagOriginOf(clusterId, scope)
  return origin === own || origin === wildcardOriginOf(own)
}

/** An entry has only a hash of its scope. A scope is usually empty or a prefix of its keys' names, so this tries each prefix. */
export function findTagScope(origin: string, clusterId: string, key: Uint8Array): string | undefined {
  const name = Buffer.from(withoutDatabase(key).subarray(0, TAG_SCOPE_BYTES_MAX))
  for (let length = 0; length <= name.length; length += 1) {
    const scope = name.toString('utf8', 0, length)
    if (isOriginOf(origin, clusterId, scope)) return scope
  }
  return undefined
}
