// Reads a token as people paste it.

/** Servers and proxies refuse long headers with an error that does not mention the token. */
const TOKEN_LENGTH_MAX = 1024

/** Documents and chats add quotes, spaces and invisible characters around a token. */
const SURROUNDINGS = /^[\s\p{Cf}\p{Quotation_Mark}`]+|[\s\p{Cf}\p{Quotation_Mark}`]+$/gu

/** Returns the token, or the reason why it cannot be one. A browser refuses to send a header with other characters than these. */
export function parseToken(text: string): { readonly token: string } | { readonly problem: string } {
  if (text.length > TOKEN_LENGTH_MAX) return { problem: 'This text is too long for a token.' }
  const token = text.replaceAll(SURROUNDINGS, '')
  if (token === '') return { problem: 'This text has no token.' }
  const [wrong] = /[^!-~]/u.exec(token) ?? []
  if (wrong === undefined) return { token }
  return {
    problem: `A token cannot contain ${wrong === ' ' ? 'a space' : `the character ${wrong}`}. Copy it again.`,
  }
}
