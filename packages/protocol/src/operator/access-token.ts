// Access tokens for clients. The cluster plan stores only their hashes, so reading a log or a disk reveals no secrets.
import { createHash } from 'node:crypto'

/** The rights that a token can grant: reading entries, changing them, or changing the cluster. No right includes another. */
export const rights = ['read', 'write', 'admin'] as const
/** A right that a token grants: reading entries, changing them, or changing the cluster. No right includes another. */
export type Right = (typeof rights)[number]

export interface AccessToken {
  /** Unique in the cluster. */
  readonly name: string
  /** SHA-256 of the secret, in hex. The secret is long and random, so it cannot be brute-forced. */
  readonly hash: string
  readonly rights: readonly Right[]
  /** Key prefixes to which `read` and `write` apply; empty for all keys. */
  readonly prefixes: readonly string[]
}

/** The length of a token's random secret. It matches the length of the hash, which is too long to brute-force. */
export const TOKEN_BYTES = 32

/** Returns whether a secret has the form that Quorate gives its tokens: `TOKEN_BYTES` bytes in base64url. */
export function hasTokenForm(secret: string): boolean {
  const bytes = Buffer.from(secret, 'base64url')
  return bytes.length === TOKEN_BYTES && bytes.toString('base64url') === secret
}

/** Computes `AccessToken.hash` for a secret. */
export const tokenHash = (secret: string): string => createHash('sha256').update(secret).digest('hex')

export const noTokens: readonly AccessToken[] = []

/** Validates a parsed JSON value as a list of tokens. Returns null if it is invalid. */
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
