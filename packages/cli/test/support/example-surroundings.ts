/** Declares what the examples of the guides take from the reader's program. Give each name its real type: `any` would hide mistakes. */
export const surroundings = `
import type { Cache } from 'quorate'

declare global {
  const cache: Cache
  const dataDirectory: string
  var quorate: Promise<Cache> | undefined
}
`
