// The origins that tagged values are stored with (docs/internals/tags.md, "Stored form").
import { createHash } from 'node:crypto'

const hashOf = (name: string): string => createHash('sha256').update(name).digest('hex').slice(0, 16)

export const tagOriginOf = (clusterId: string, scope: string): string => hashOf(`${clusterId}\0${scope}`)

/** Returns the origin of the same scope's entries with wildcards. */
export const wildcardOriginOf = (origin: string): string => hashOf(`wildcards\0${origin}`)
