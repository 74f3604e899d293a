// Asks the operator ports of the cluster's nodes on behalf of a viewer of the dashboard.
import type { ListedNode } from '@quorate/inspection'
import { QuorateError } from '@quorate/protocol'
import type { AccessFlags } from '../connection/access.ts'
import type { CliContext } from '../context.ts'
import { fetchReports } from '../one-node/fetch-reports.ts'
import { operatorPortOf } from '../one-node/operator-ports.ts'

/** The reports of all nodes wait this long for a node that hangs. */
const REPORT_TIMEOUT_MS = 3000
/** Sampling hot keys takes a while, and a slow node must not make a valid token look invalid. */
const LONG_TIMEOUT_MS = 9000

/** For each check, a cheap report that a node refuses to a token that fails the check. */
const checkedPaths = { valid: '/events?since=9999-01', admin: '/clients' } as const

export type TokenCheck = keyof typeof checkedPaths

export class NodeReports {
  readonly #context: CliContext
  readonly #access: AccessFlags
  /** The operator ports of the nodes that `dev` has started. */
  readonly #addresses: readonly string[]
  /** The checks that tokens have passed. A viewer who has killed all nodes must still be able to start them. */
  readonly #passed = { valid: new Set<string>(), admin: new Set<string>() }

  constructor(context: CliContext, access: AccessFlags, addresses: readonly string[]) {
    this.#context = { ...context, err: () => undefined }
    this.#access = access
    this.#addresses = addresses
  }

  /** Resolves with the reports of the nodes that respond, and rejects if none does. `nodes` adds those that were started by hand. */
  query(path: string, token: string | null, nodes: readonly ListedNode[]): Promise<readonly unknown[]> {
    const found = nodes.map(operatorPortOf).flatMap((port) => ('address' in port ? [port.address] : []))
    const timeout = path.startsWith('/hot') ? LONG_TIMEOUT_MS : REPORT_TIMEOUT_MS
    return this.#fetch([...new Set([...this.#addresses, ...found])], path, token, timeout)
  }

  /** Resolves with the verdict of the first node that answers, or else with the last verdict. */
  async admits(token: string, check: TokenCheck): Promise<boolean> {
    const passed = this.#passed[check]
    const verdicts = this.#addresses.map((address) =>
      this.#fetch([address], checkedPaths[check], token, LONG_TIMEOUT_MS).then(
        () => true,
        (error: unknown) => {
          if (error instanceof QuorateError && error.code === 'NOT_ALLOWED') return false
          throw error
        },
      ),
    )
    const isAdmitted = await Promise.any(verdicts).catch(() => passed.has(token))
    if (isAdmitted) passed.add(token)
    else passed.delete(token)
    return isAdmitted
  }

  #fetch(node: readonly string[], path: string, token: string | null, timeout: number): Promise<unknown[]> {
    const options = { node, timeout, output: 'json', color: 'never', ...this.#access } as const
    return fetchReports(this.#context, token === null ? options : { ...options, viewerToken: token }, path)
  }
}
