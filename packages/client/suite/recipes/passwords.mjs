// The hidden field of the tests.
import { scryptSync } from 'node:crypto'

/** The guide's table has this password too. */
export const PASSWORD = 'secret'

export const hashOf = (password) => scryptSync(password, 'salt', 16).toString('hex')
