// Tokens that let clients in. The plan keeps their hashes: whoever reads a log or a disk learns no secret.
import { createHash } from 'node:crypto'

/** What a token allows: to see entries, to change them, to change the cluster. None contains another. */
export const rights = ['read', 'write', 'admin'] as const
/** What a token allows: reading entries, changing them, or changing the cluster. No right includes another. */
export type Right = (typeof rights)[number]

export interface AccessToken {
  /** Unique in the cluster. */
  readonly name: string
  /** SHA-256 of the secret, in hex. The secret is random and long, so that nobody can try all of them. */
  readonly hash: string
  readonly rights: readonly Right[]
  /** Key prefixes to which `read` and `write` apply; empty for all keys. */
  readonly prefixes: readonly string[]
}

/** Returns what `AccessToken.hash` is for this secret. */
export const tokenHash = (secret: string): string => createHash('sha256').update(secret).digest('hex')

export const noTokens: readonly AccessToken[] = []

/** Returns tokens from JSON; null for anything else. */
export function parseTokens(input: unknown): readonly AccessToken[] | null {
  return Array.isArray(input) && input.every(isToken) ? input : null
}

const isString = (value: unknown): boolean => typeof value === 'string'

function isToken(value: unknown): value is AccessToken {
  if (typeof value !== 'object' || value === null) return false
  const { name, hash, rights: input, prefixes } = value as Record<string, unknown>
  return (
    isString(name) &&
    isString(hash) &&
    Array.isArray(input) &&
    input.every(isString) &&
    Array.isArray(prefixes) &&
    prefixes.every(isString)
  )
}
