// Runs the nodes of `quorate dev` from the first start to the last exit.
import { escapeLine, pluralize } from '@quorate/inspection'
import { messageOf } from '@quorate/runtime'
import { type HttpPort, onStopSignals } from '@quorate/server'
import type { CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import type { RedisFlags } from '../operator/redis-settings.ts'
import { formatError } from '../terminal/output.ts'
import { lastLogLine, type NodeProcess } from './child.ts'
import { finalizeOrHold } from './finalize.ts'
import { NodeReports } from './node-reports.ts'
import { DevNodes } from './nodes.ts'
import type { PlannedNode } from './plan.ts'
import { waitUntilServed } from './readiness.ts'
import { applyRedisFlags } from './redis-settings.ts'
import { runningNodes } from './running.ts'
import type { DevCredentials } from './credentials.ts'

/**
 * A node that has not stopped within this time is killed, which is safe because acknowledged writes are on disk. This is longer than a
 * node's own shutdown deadline.
 */
const stopDeadlineMs = 15_000
/** After this timeout, the dashboard reports that no node is responding. */
const CONNECT_TIMEOUT_MS = 3000

export interface DevClusterDeps {
  readonly plan: readonly PlannedNode[]
  readonly secured: DevCredentials | null
  /** The dashboard's address, `127.0.0.1:port`, or null if there is no port for it. */
  readonly pageAddress: string | null
  /** The host names that the dashboard accepts in addition to this machine's own names. */
  readonly allowHosts: readonly string[]
  readonly redis: RedisFlags
  readonly holdsUpgrade: boolean
}

/**
 * Resolves with the exit code once all nodes have exited: 0 after a graceful stop, 130 after a forced stop, and 1 if they exited on their
 * own.
 */
export async function runCluster(context: CliContext, deps: DevClusterDeps): Promise<ExitCode> {
  const { plan, secured } = deps
  const ending = new AbortController()
  let code: ExitCode | null = null
  let ready = false
  const nodes: DevNodes = new DevNodes(plan, (process) => {
    if (code !== null) return
    if (!nodes.members.includes(process.node))
      return context.err(`${process.node.id} was removed from the cluster, and has stopped\n`)
    context.err(formatExitNotice(process))
    // A cluster cannot finish forming without all of its nodes, so exit instead of hanging.
    if (!ready) stop(exitCodes.failed)
  })

  const stop = (result: ExitCode) => {
    code ??= result
    ending.abort()
    nodes.stop()
    setTimeout(() => nodes.killAll(), stopDeadlineMs).unref()
  }
  onStopSignals(context.signal, {
    stop: (signal) => {
      context.err(`${signal === 'SIGINT' ? '\n' : ''}stopping ${pluralize(nodes.running.length, 'node')}\n`)
      stop(exitCodes.done)
    },
    force: () => {
      code = exitCodes.interrupted
      nodes.killAll()
    },
  })

  let page: HttpPort | null = null
  const serve = async (): Promise<void> => {
    if (!(await waitUntilServed(context, nodes, ending.signal, secured?.access ?? {}))) return
    ready = true
    const addresses = nodes.members.map(({ clientAddress }) => clientAddress)
    // Without endpoints, clients and commands look for the first three nodes only.
    if (!nodes.members.some(({ id }) => /^n[123]$/.test(id)))
      context.err(`export QUORATE_ENDPOINTS=${addresses.join(',')}\n`)
    if (secured !== null) context.err(`${await secured.open(context, addresses)}\n`)
    const access = secured === null ? {} : { ...secured.access, token: secured.token() }
    await finalizeOrHold(context, addresses, access, deps.holdsUpgrade)
    await applyRedisFlags(context, addresses, access, deps.redis)
    const [first] = nodes.members.flatMap(({ redisAddress }) => redisAddress ?? [])
    if (first !== undefined) context.err(`Redis clients: redis${secured === null ? '' : 's'}://${first}\n`)
    page = await openPage(context, deps, nodes)
    context.out(`ready quorate${secured === null ? '' : 's'}://${addresses.join(',')}\n`)
  }
  serve().catch((error: unknown) => {
    context.err(formatError(error, 'table'))
    stop(exitCodes.failed)
  })

  await nodes.allEnded
  ending.abort()
  await (page as HttpPort | null)?.close()
  const others = runningNodes(plan)
  if (others.length > 0)
    context.err(
      `started manually and still running: ${others.map(({ name }) => name).join(', ')}; to stop: kill ${others.map(({ pid }) => pid).join(' ')}\n`,
    )
  else if (code === null) context.err('all nodes have exited\n')
  return code ?? exitCodes.failed
}

/** Starts the dashboard and prints its URL. The cluster works without the page, so a busy port is not fatal. */
async function openPage(
  context: CliContext,
  { plan, secured, pageAddress, allowHosts }: DevClusterDeps,
  nodes: DevNodes,
): Promise<HttpPort | null> {
  if (pageAddress === null) return null
  const { openDevDashboard } = await import('./dashboard-server.ts')
  const token = secured?.token() ?? null
  const addresses = plan.map(({ clientAddress }) => clientAddress)
  const operatorPorts = plan.map(({ httpAddress }) => httpAddress)
  try {
    const page = await openDevDashboard({
      address: pageAddress,
      allowHosts,
      nodes,
      token,
      reports: new NodeReports(context, secured?.accessFlags ?? {}, operatorPorts),
      connect: (viewer) =>
        context.connect(addresses, {
          timeout: CONNECT_TIMEOUT_MS,
          signal: context.signal,
          ...secured?.access,
          ...(viewer !== null && { token: viewer }),
        }),
    })
    context.err(`page http://${page.address}/\n`)
    return page
  } catch (error) {
    context.err(`cannot serve the dashboard: ${messageOf(error)}\n`)
    return null
  }
}

function formatExitNotice(process: NodeProcess): string {
  const { node, pid, ended } = process
  return [
    `${node.id} (pid ${pid ?? '-'}) has exited: ${ended}`,
    `  its log ${node.logFile} ends with: ${escapeLine(lastLogLine(node))}`,
    '  to start it again (it then runs on its own until you stop it):',
    `  ${node.command}`,
    '',
  ].join('\n')
}
