// Certificates and tokens for a benchmark cluster, created with the same commands that users run.
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { connect, type ConnectOptions } from '@quorate/client'
import { dataDirectoryOf, type Flags, launcher, type Machine } from '@quorate/harness'

export type Access = Pick<ConnectOptions, 'tls' | 'token'>

export class BenchCredentials {
  readonly #certificates: string
  readonly #secret = randomBytes(32).toString('base64url')

  constructor(directory: string) {
    this.#certificates = path.join(directory, 'certs')
    this.#certify('authority')
  }

  /** The connection options for admin access. */
  get admin(): Access {
    return { tls: { ca: this.#file('ca') }, token: this.#secret }
  }

  /** Creates a machine's certificate and installs the admin token. Returns the flags that make its node use them. */
  provisionNode(machine: Machine): Flags {
    const { name } = machine
    this.#certify('node', name)
    // A node keeps an existing token file. All nodes get the same token, so it does not matter which one handles a request.
    mkdirSync(dataDirectoryOf(machine))
    writeFileSync(path.join(dataDirectoryOf(machine), 'admin-token'), this.#secret)
    return {
      'tls-cert': this.#file(name),
      'tls-key': this.#file(`${name}-key`),
      'tls-ca': this.#file('ca'),
      tokens: true,
    }
  }

  /** Resolves with the connection options for the measured client, including a token with read and write rights. */
  async createClientAccess(endpoints: readonly string[]): Promise<Access> {
    const cache = await connect(endpoints, this.admin)
    const token = await cache.admin.createToken('bench', { rights: ['read', 'write'] })
    await cache.close()
    return { ...this.admin, token }
  }

  #certify(...what: readonly string[]): void {
    execFileSync(process.execPath, [launcher, 'certificate', ...what, '--dir', this.#certificates])
  }

  #file(name: string): string {
    return path.join(this.#certificates, `${name}.pem`)
  }
}
