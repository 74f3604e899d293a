// A token file that lets anyone who can read a node's data directory administer the cluster through that node. It is needed to create the
// first token, or a new one after all others have been lost.
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { SetupError } from './server-exit.ts'
import { writeSecret, messageOf } from '@quorate/runtime'
import type { NodeEvent } from '@quorate/node'

export const ADMIN_TOKEN_FILE = 'admin-token'
/** A shorter secret is replaced, because it must have been truncated or typed by hand. */
const SECRET_LENGTH_MIN = 32

/**
 * The token is stored in the data directory. This exposes no extra data, because anyone who can read that directory can already read all
 * entries. If the file is deleted while the node is stopped, a new token is generated.
 */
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

  /**
   * Call this only after the node has taken ownership of the data directory. Before that, another process may be running there and using
   * its own token.
   */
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
    throw new SetupError(
      `cannot read this node's admin token: ${messageOf(error)}`,
      'make the user who runs the node the owner of the data directory (chown -R)',
    )
  }
}
