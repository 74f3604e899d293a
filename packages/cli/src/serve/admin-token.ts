// The token with which whoever may read a node's data directory administers the cluster through that node. Without it nobody could create
// the first token, or one after all were lost.
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { UsageError } from '../exit-code.ts'
import { writeSecret } from '../write-secret.ts'
import type { NodeEvent } from '@quorate/node'
import { messageOf } from '@quorate/runtime'

export const ADMIN_TOKEN_FILE = 'admin-token'
/** A shorter one was cut off, or typed by somebody. */
const SECRET_LENGTH_MIN = 32

/** Whoever could read the file could read all entries beside it, too. Deleted while the node is stopped, it is made anew. */
export class AdminToken {
  readonly secret: string
  readonly #file: string
  readonly #isNew: boolean
  readonly #log: (event: NodeEvent) => void

  constructor(directory: string, log: (event: NodeEvent) => void) {
    this.#file = path.join(directory, ADMIN_TOKEN_FILE)
    this.#log = log
    const known = existsSync(this.#file) ? readSecret(this.#file) : ''
    this.#isNew = known.length < SECRET_LENGTH_MIN
    this.secret = this.#isNew ? randomBytes(32).toString('base64url') : known
  }

  /** Called once the directory is this node's own: another process may run there, and people use its token. */
  write(): void {
    if (!this.#isNew) return
    try {
      writeSecret(this.#file, `${this.secret}\n`)
    } catch (error) {
      this.#log({ code: 'admin_token_not_written', reason: messageOf(error) })
    }
  }
}

function readSecret(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim()
  } catch (error) {
    throw new UsageError(
      `cannot read this node's admin token: ${messageOf(error)}`,
      'make the user who runs the node the owner of the data directory (chown -R)',
    )
  }
}
