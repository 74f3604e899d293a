// `quorate dev --tls`: certificates and tokens for trying out, made beside the data of the cluster.
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Access, AccessFlags } from '../access.ts'
import { makeAuthority, makeNodeCertificate } from '../certificate/files.ts'
import { AUTHORITY, certificateFile } from '../certificate/names.ts'
import type { CliContext } from '../context.ts'
import { ADMIN_TOKEN_FILE } from '../serve/admin-token.ts'
import { writeSecret } from '../write-secret.ts'
import type { PlannedNode } from './plan.ts'
import { certificatesIn } from './tls-flags.ts'

/** Nobody renews certificates of a cluster for trying out. */
const DAYS = 3_650
const CONNECT_TIMEOUT_MS = 10_000

export class DevCredentials {
  /** For the program that starts the nodes: it may administer, and no more. */
  readonly access: Access
  readonly #authority: string
  readonly #tokenFile: string

  constructor(directory: string, secret: string) {
    this.#tokenFile = path.join(directory, 'token')
    this.#authority = certificateFile(certificatesIn(directory), AUTHORITY)
    this.access = { tls: { ca: this.#authority }, token: secret }
  }

  /** What people type to use the cluster, as flags of a command. */
  get accessFlags(): AccessFlags {
    return { tlsCa: this.#authority, tokenFile: this.#tokenFile }
  }

  /** Returns the token with which people use the cluster, which `open` has made. */
  token(): string {
    return readFileSync(this.#tokenFile, 'utf8').trim()
  }

  /** Makes the token with which people use the cluster, once it serves. Returns what they have to type first. */
  async open({ connect, signal }: CliContext, addresses: readonly string[]): Promise<string> {
    if (!existsSync(this.#tokenFile)) {
      const cache = await connect(addresses, { timeout: CONNECT_TIMEOUT_MS, signal, ...this.access })
      // It is there if its file was lost.
      const { tokens = [] } = await cache.admin.view()
      if (tokens.some(({ name }) => name === 'dev')) await cache.admin.revokeToken('dev')
      const token = await cache.admin.createToken('dev', { rights: ['read', 'write', 'admin'] })
      await cache.close()
      writeSecret(this.#tokenFile, `${token}\n`)
    }
    return `export QUORATE_TLS_CA='${this.#authority}' QUORATE_TOKEN_FILE='${this.#tokenFile}'`
  }
}

/** Makes what is missing. */
export async function ensureDevCredentials(
  directory: string,
  plan: readonly PlannedNode[],
): Promise<DevCredentials> {
  const certificates = certificatesIn(directory)
  if (!existsSync(certificateFile(certificates, AUTHORITY))) await makeAuthority(certificates, DAYS)
  for (const { id } of plan)
    if (!existsSync(certificateFile(certificates, id))) await makeNodeCertificate(certificates, id, [], DAYS)
  return new DevCredentials(directory, sharedSecret(plan))
}

/** Nodes keep a token of administrators that is there. With the same one for all, it does not matter which node answers. */
function sharedSecret(plan: readonly PlannedNode[]): string {
  const files = plan.map((node) => path.join(node.directory, ADMIN_TOKEN_FILE))
  const known = files.find((file) => existsSync(file))
  const secret =
    known === undefined ? randomBytes(32).toString('base64url') : readFileSync(known, 'utf8').trim()
  for (const file of files) {
    mkdirSync(path.dirname(file), { recursive: true })
    writeSecret(file, `${secret}\n`)
  }
  return secret
}
