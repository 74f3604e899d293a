// Tokens that an operator creates or revokes. What they are asked for comes from a client, so that nothing is known of its form.
import { type AccessToken, limits, type Right, rights } from '@quorate/protocol'
import { bad, list, record, formatInput } from './given-values.ts'

/** Each change of the plan goes to every node. */
const TOKENS_MAX = 1_000
const PREFIXES_MAX = 32
const NAME = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$/
const HASH = /^[0-9a-f]{64}$/

export function tokensAfter(given: unknown, before: readonly AccessToken[]): readonly AccessToken[] {
  const { add = [], revoke = [], ...others } = record(given, 'tokens')
  for (const field of Object.keys(others)) bad(`unknown field ${field} in tokens; expected add or revoke`)
  const gone = list(revoke, 'revoke')
  for (const name of gone)
    if (!before.some((token) => token.name === name)) bad(`there is no token ${formatInput(name)}`)
  const tokens = before.filter(({ name }) => !gone.includes(name))
  for (const one of list(add, 'add')) {
    const token = tokenOf(one)
    if (tokens.some(({ name }) => name === token.name))
      bad(`token ${token.name} already exists: revoke it or choose another name`)
    tokens.push(token)
  }
  return tokens.length > TOKENS_MAX ? bad(`a cluster can have at most ${TOKENS_MAX} tokens`) : tokens
}

function tokenOf(given: unknown): AccessToken {
  const { name, hash, rights: wanted, prefixes = [] } = record(given, 'a token')
  if (typeof name !== 'string' || !NAME.test(name))
    bad('a token name must be 1 to 64 letters, digits, "-", "_" or ".", and start with a letter or digit')
  if (typeof hash !== 'string' || !HASH.test(hash))
    bad('a token hash must be the SHA-256 of the secret, in lower-case hex')
  const all = list(wanted, 'rights of a token').map(
    (one): Right =>
      rights.find((right) => right === one) ?? bad(`unknown right; valid rights are ${rights.join(', ')}`),
  )
  if (all.length === 0) bad('a token needs at least one right')
  const beginnings = list(prefixes, 'prefixes of a token').map((prefix) =>
    typeof prefix === 'string' && prefix !== '' && Buffer.byteLength(prefix) <= limits.keyBytes
      ? prefix
      : bad(`a key prefix must be a string of 1 to ${limits.keyBytes} bytes`),
  )
  if (beginnings.length > PREFIXES_MAX) bad(`a token can have at most ${PREFIXES_MAX} prefixes`)
  return { name, hash, rights: [...new Set(all)], prefixes: [...new Set(beginnings)] }
}
