// `quorate dev --tls`: generates development certificates and tokens in the cluster's data directory.
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { ADMIN_TOKEN_FILE } from '@quorate/server'
import type { AccessFlags } from '../connection/access.ts'
import type { ConnectAccess, CliContext } from '../context.ts'
import { makeAuthority, makeNodeCertificate } from '../certificate/files.ts'
import { AUTHORITY, certificateFile } from '../certificate/names.ts'
import { PRIVATE_DIRECTORY_MODE, writeSecret } from '@quorate/runtime'
import type { PlannedNode } from './plan.ts'
import { certificateDirectory } from './tls-flags.ts'

/** The validity is long, because certificates of a development cluster are never renewed. */
const DAYS = 3_650
const CONNECT_TIMEOUT_MS = 10_000

export class DevCredentials {
  /** The credentials that `quorate dev` itself uses. They grant only the admin right. */
  readonly access: ConnectAccess
  readonly #authority: string
  readonly #tokenFile: string

  constructor(directory: string, secret: string) {
    this.#tokenFile = path.join(directory, 'token')
    this.#authority = certificateFile(certificateDirectory(directory), AUTHORITY)
    this.access = { tls: { ca: this.#authority }, token: secret }
  }

  /** The flags that a user passes to a command to access the cluster. */
  get accessFlags(): AccessFlags {
    return { tlsCa: this.#authority, tokenFile: this.#tokenFile }
  }

  /** Returns the user token that `open` created. */
  token(): string {
    return readFileSync(this.#tokenFile, 'utf8').trim()
  }

  /**
   * Creates the user token, which requires the cluster to be serving. Returns the shell command that the user must run before connecting.
   */
  async open({ connect, signal }: CliContext, addresses: readonly string[]): Promise<string> {
    if (!existsSync(this.#tokenFile)) {
      const cache = await connect(addresses, { timeout: CONNECT_TIMEOUT_MS, signal, ...this.access })
      // The token may still exist in the cluster if only its file was lost.
      const { tokens = [] } = await cache.admin.view()
      if (tokens.some(({ name }) => name === 'dev')) await cache.admin.revokeToken('dev')
      const token = await cache.admin.createToken('dev', { rights: ['read', 'write', 'admin'] })
      await cache.close()
      writeSecret(this.#tokenFile, `${token}\n`)
    }
    return `export QUORATE_TLS_CA='${this.#authority}' QUORATE_TOKEN_FILE='${this.#tokenFile}'`
  }
}

/** Creates any certificates and admin token files that do not exist yet. */
export async function ensureDevCredentials(
  directory: string,
  plan: readonly PlannedNode[],
): Promise<DevCredentials> {
  const certificates = certificateDirectory(directory)
  if (!existsSync(certificateFile(certificates, AUTHORITY))) await makeAuthority(certificates, DAYS)
  for (const { id } of plan)
    if (!existsSync(certificateFile(certificates, id))) await makeNodeCertificate(certificates, id, [], DAYS)
  return new DevCredentials(directory, sharedSecret(plan))
}

/** A node keeps an existing admin token file. All nodes get the same token, so it does not matter which one handles a request. */
function sharedSecret(plan: readonly PlannedNode[]): string {
  const files = plan.map((node) => path.join(node.directory, ADMIN_TOKEN_FILE))
  const known = files.find((file) => existsSync(file))
  const secret =
    known === undefined ? randomBytes(32).toString('base64url') : readFileSync(known, 'utf8').trim()
  for (const file of files) {
    mkdirSync(path.dirname(file), { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
    writeSecret(file, `${secret}\n`)
  }
  return secret
}
