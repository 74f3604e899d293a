// Fetches JSON reports from the nodes' operator ports.
import process from 'node:process'
import { escapeLine } from '@quorate/inspection'
import { connectCodeOf, messageOf } from '@quorate/runtime'
import { QuorateError } from '@quorate/protocol'
import { canBeBearer, Credentials, dnsProblemOf, isLoopback } from '@quorate/transport'
import { type Command, Option } from 'commander'
import { type AccessFlags, resolveAccess, addAccessOptions } from '../connection/access.ts'
import type { ConnectAccess, CliContext } from '../context.ts'
import { parseAddresses, parseDuration, parseEndpoints } from '../usage/arguments.ts'
import { addOutputOption, type OutputOptions } from '../connection/client-options.ts'
import { connectHint } from '../connection/connect-hint.ts'
import { devDefaults, httpAddresses } from '../connection/dev-addresses.ts'
import { UsageError } from '../exit-code.ts'
import { BAD_REQUEST_STATUS, request, upgradeRequired } from './probe-http.ts'
import { localNodeAddress } from './health.ts'
import { findOperatorPorts } from './operator-ports.ts'

export interface ReportOptions extends OutputOptions, AccessFlags {
  readonly node?: readonly string[]
  readonly endpoints?: readonly string[]
  /** The timeout in ms. */
  readonly timeout: number
  /** The token of a viewer of the dashboard, which replaces the command's own. */
  readonly viewerToken?: string
}

/** The maximum response length, which is enough for a thousand events with long fields. */
const lengthMax = 16_777_216
const timeoutMsDefault = 5000
const nodeHint = 'use --node to specify the operator ports, which nodes open with --http'

export function addReportOptions(command: Command): Command {
  command
    .addOption(
      new Option(
        '--node <list>',
        'operator ports (--http) to query, as host:port,... (default: all nodes)',
      ).argParser(parseAddresses),
    )
    .addOption(
      new Option(
        '--endpoints <list>',
        'client ports used to discover the nodes (default: the node at QUORATE_HTTP, else QUORATE_ENDPOINTS, else quorate dev)',
      ).argParser(parseEndpoints),
    )
    .addOption(
      new Option('--timeout <duration>', 'how long to wait for answers')
        .env('QUORATE_TIMEOUT')
        .default(timeoutMsDefault, '5s')
        .argParser(parseDuration),
    )
  return addOutputOption(addAccessOptions(command))
}

/** Resolves with the reports of the nodes that responded, and prints an error for each other node. Rejects if no node responded. */
export async function fetchReports(
  context: CliContext,
  options: ReportOptions,
  path: string,
  timeoutMs: number = options.timeout,
): Promise<unknown[]> {
  const { viewerToken: token } = options
  const access = { ...resolveAccess(options), ...(token !== undefined && { token }) }
  const addresses = await addressesOf(context, options)
  const end = new AbortController()
  const abort = (): void => end.abort()
  const timer = setTimeout(abort, timeoutMs)
  context.signal.addEventListener('abort', abort)
  try {
    const answers = await Promise.all(
      addresses.map((address) =>
        fetchReport(address, path, end.signal, access).then(
          (report) => ({ report }),
          (error: unknown) => ({ error, address }),
        ),
      ),
    )
    const failures = answers.flatMap((answer) => ('error' in answer ? [answer] : []))
    const lines = failures.map(({ error, address }) => {
      const reason = end.signal.aborted
        ? (dnsProblemOf(address) ?? `no answer within ${timeoutMs} ms`)
        : (connectCodeOf(error, address) ?? messageOf(error))
      return `${address}: ${reason}`
    })
    const [first] = failures
    if (first !== undefined && failures.length === answers.length)
      throw first.error instanceof QuorateError
        ? first.error
        : new QuorateError('CANNOT_CONNECT', 'not-done', lines.join('; '), {
            hint: connectHint(messageOf(first.error), options) ?? nodeHint,
          })
    for (const line of lines) context.err(`${escapeLine(line)}\n`)
    return answers.flatMap((answer) => ('report' in answer ? [answer.report] : []))
  } finally {
    clearTimeout(timer)
    context.signal.removeEventListener('abort', abort)
  }
}

async function addressesOf(context: CliContext, options: ReportOptions): Promise<readonly string[]> {
  if (options.node !== undefined) return options.node
  const { QUORATE_HTTP, QUORATE_ENDPOINTS } = process.env
  if (options.endpoints === undefined && QUORATE_HTTP !== undefined)
    return [localNodeAddress(process.env, '')]
  const endpoints =
    options.endpoints ?? (QUORATE_ENDPOINTS === undefined ? null : endpointsIn(QUORATE_ENDPOINTS))
  if (endpoints === null) return httpAddresses(devDefaults)
  const { addresses, missing } = await findOperatorPorts(context, { ...options, endpoints })
  if (addresses.length === 0)
    throw new QuorateError('CANNOT_CONNECT', 'not-done', missing.join('; '), { hint: nodeHint })
  for (const line of missing) context.err(`${escapeLine(line)}\n`)
  return addresses
}

function endpointsIn(variable: string): readonly string[] {
  try {
    return parseEndpoints(variable)
  } catch (error) {
    throw new UsageError(`QUORATE_ENDPOINTS is invalid. ${messageOf(error)}`)
  }
}

async function fetchReport(
  address: string,
  path: string,
  signal: AbortSignal,
  access: ConnectAccess,
): Promise<unknown> {
  const { tls: given } = access
  // Probe with plain HTTP, which a TLS port answers with 400. The token is not sent until we know whether the port uses TLS.
  const probe = await request(address, '/healthz', signal, null)
  if (probe.status === upgradeRequired) throw new Error(`${address} is a client port, not an operator port`)
  const isSecure = probe.status === BAD_REQUEST_STATUS
  const tls = isSecure ? new Credentials(given === undefined || given === false ? {} : given).context : null
  const isSafe = isSecure || given === false || isLoopback(address)
  const secret = access.token?.trim()
  const token = isSafe && secret !== undefined && canBeBearer(secret) ? { token: secret } : {}
  const { status, body } = await request(address, path, signal, tls, { ...token, lengthMax })
  if (status === upgradeRequired) throw new Error(`${address} is a client port, not an operator port`)
  if (status === 401 || status === 403) {
    const hint =
      secret === undefined || isSafe
        ? 'pass a token with --token-file or QUORATE_TOKEN'
        : 'a token is sent to other machines only over TLS, or with QUORATE_INSECURE_NETWORK=true'
    throw new QuorateError('NOT_ALLOWED', 'not-done', `${address}: ${body.trim()}`, { hint })
  }
  if (status !== 200) throw new Error(body.trim())
  return JSON.parse(body)
}
