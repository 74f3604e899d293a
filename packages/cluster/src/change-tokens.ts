// Creates and revokes tokens for an operator. The request is untrusted client input, so its shape is validated.
import { type AccessToken, limits, type Right, rights } from '@quorate/protocol'
import { badRequest, requireArray, requireObject, formatInput } from './validate-input.ts'

/** Tokens are limited because they are part of the plan, which is sent to every node on each change. */
const TOKENS_MAX = 1_000
const PREFIXES_MAX = 32
const NAME = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$/
const HASH = /^[0-9a-f]{64}$/

export function applyTokenChange(input: unknown, before: readonly AccessToken[]): readonly AccessToken[] {
  const { add = [], revoke = [], ...others } = requireObject(input, 'tokens')
  for (const field of Object.keys(others))
    badRequest(`unknown field ${field} in tokens; expected add or revoke`)
  const revoked = requireArray(revoke, 'revoke')
  for (const name of revoked)
    if (!before.some((token) => token.name === name)) badRequest(`there is no token ${formatInput(name)}`)
  const tokens = before.filter(({ name }) => !revoked.includes(name))
  for (const one of requireArray(add, 'add')) {
    const token = parseToken(one)
    if (tokens.some(({ name }) => name === token.name))
      badRequest(`token ${token.name} already exists: revoke it or choose another name`)
    tokens.push(token)
  }
  return tokens.length > TOKENS_MAX ? badRequest(`a cluster can have at most ${TOKENS_MAX} tokens`) : tokens
}

function parseToken(input: unknown): AccessToken {
  const { name, hash, rights: wanted, prefixes = [] } = requireObject(input, 'a token')
  if (typeof name !== 'string' || !NAME.test(name))
    badRequest(
      'a token name must be 1 to 64 letters, digits, "-", "_" or ".", and start with a letter or digit',
    )
  if (typeof hash !== 'string' || !HASH.test(hash))
    badRequest('a token hash must be the SHA-256 of the secret, in lower-case hex')
  const all = requireArray(wanted, 'rights of a token').map(
    (one): Right =>
      rights.find((right) => right === one) ??
      badRequest(`unknown right; valid rights are ${rights.join(', ')}`),
  )
  if (all.length === 0) badRequest('a token needs at least one right')
  const validPrefixes = requireArray(prefixes, 'prefixes of a token').map((prefix) =>
    typeof prefix === 'string' && prefix !== '' && Buffer.byteLength(prefix) <= limits.shortKeyBytes
      ? prefix
      : badRequest(`a key prefix must be a string of 1 to ${limits.shortKeyBytes} bytes`),
  )
  if (validPrefixes.length > PREFIXES_MAX) badRequest(`a token can have at most ${PREFIXES_MAX} prefixes`)
  return { name, hash, rights: [...new Set(all)], prefixes: [...new Set(validPrefixes)] }
}
