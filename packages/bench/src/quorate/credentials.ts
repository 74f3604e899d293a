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
  readonly #certificates: string | undefined
  readonly #secret = randomBytes(32).toString('base64url')

  /** Without a directory for certificates, the cluster requires tokens but uses no TLS. */
  constructor(certificates?: string) {
    this.#certificates = certificates
    if (certificates !== undefined) certify(certificates, 'authority')
  }

  /** The connection options for admin access. */
  get admin(): Access {
    const token = this.#secret
    return this.#certificates === undefined
      ? { token }
      : { tls: { ca: pem(this.#certificates, 'ca') }, token }
  }

  /** Creates a machine's certificate and installs the admin token. Returns the flags that make its node use them. */
  provisionNode(machine: Machine): Flags {
    // A node keeps an existing token file. All nodes get the same token, so it does not matter which one handles a request.
    mkdirSync(dataDirectoryOf(machine))
    writeFileSync(path.join(dataDirectoryOf(machine), 'admin-token'), this.#secret)
    const certificates = this.#certificates
    if (certificates === undefined) return { tokens: true }
    certify(certificates, 'node', machine.name)
    return {
      'tls-cert': pem(certificates, machine.name),
      'tls-key': pem(certificates, `${machine.name}-key`),
      'tls-ca': pem(certificates, 'ca'),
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
}

function certify(directory: string, ...what: readonly string[]): void {
  execFileSync(process.execPath, [launcher, 'certificate', ...what, '--dir', directory])
}

const pem = (directory: string, name: string): string => path.join(directory, `${name}.pem`)
