// Runs one node until a stop is requested or the node halts.
import { escapeLine } from '@quorate/inspection'
import { isError } from '@quorate/runtime'
import type { NodeEvent, QuorateNode } from '@quorate/node'
import { QuorateError } from '@quorate/protocol'
import {
  exitAfterFailedStart,
  exitAfterHalt,
  isRemoval,
  REMOVAL_NOTICE,
  type ServerExit,
} from './server-exit.ts'

/** The process facilities that a node depends on. Tests supply their own implementation. */
export interface Process {
  readonly log: (event: NodeEvent) => void
  /** Called once the node has started and owns its data directory. */
  readonly started?: () => void
  /** Prints a human-readable error line. */
  readonly err: (text: string) => void
  /**
   * Registers the shutdown callbacks. `stop` is called at most once, with the reason. `hurry` is called on a repeated request, to stop
   * without waiting.
   */
  readonly onStop: (stop: (reason: string) => void, hurry: () => void) => void
  /** How long a shutdown may wait for other nodes to replace this node's replicas. */
  readonly stopTimeoutMs: number
  /** Resolves after this many milliseconds. */
  readonly delay: (milliseconds: number) => Promise<void>
}

/** An additional port. It opens before the node starts and closes after it stops, so that operators can observe start-up and shutdown. */
export interface Port {
  readonly code: 'http_listening' | 'redis_listening'
  /** Closes the port before the node stops, because the port needs the node to finish its commands in flight. */
  readonly closesFirst?: true
  readonly open: (node: QuorateNode) => Promise<OpenPort>
}

interface OpenPort {
  readonly address: string
  /** Safe to call more than once. */
  close(): Promise<void>
}

/**
 * Transferring leadership, syncing and closing take well under a second on a healthy disk. This deadline keeps a failing disk from blocking
 * a restart.
 */
export const stopDeadlineMs = 10_000

export async function runNode(
  node: QuorateNode,
  process: Process,
  ports: readonly Port[] = [],
): Promise<ServerExit> {
  const signals = signalsTo(process)
  const open: OpenPort[] = []
  const first: OpenPort[] = []
  const closeFirst = async (): Promise<void> => void (await Promise.all(first.map((port) => port.close())))
  try {
    const failure = await openAll(ports, node, ({ code, closesFirst }, port) => {
      open.push(port)
      if (closesFirst === true) first.push(port)
      process.log({ code, address: port.address })
    })
    return failure === null
      ? await runUntilStopped(node, process, signals, closeFirst)
      : cannotStart(process, failure.error)
  } finally {
    await Promise.all(open.map((port) => port.close()))
  }
}

interface Signals {
  /** Resolves with the reason when a stop is requested. */
  readonly stopRequested: Promise<string>
  /** Resolves when the node should stop without waiting for its replicas to be replaced. */
  readonly fastStopRequested: Promise<void>
}

function signalsTo(process: Process): Signals {
  const hurry = new AbortController()
  return {
    stopRequested: new Promise((resolve) => process.onStop(resolve, () => hurry.abort())),
    fastStopRequested: new Promise((resolve) => hurry.signal.addEventListener('abort', () => resolve())),
  }
}

async function openAll(
  ports: readonly Port[],
  node: QuorateNode,
  opened: (port: Port, open: OpenPort) => void,
): Promise<{ readonly error: unknown } | null> {
  try {
    for (const port of ports) opened(port, await port.open(node))
    return null
  } catch (error) {
    return { error }
  }
}

async function runUntilStopped(
  node: QuorateNode,
  process: Process,
  { stopRequested, fastStopRequested }: Signals,
  closeFirst: () => Promise<void>,
): Promise<ServerExit> {
  const failure = await Promise.race([
    node.start().then(
      () => null,
      (error: unknown) => ({ error }),
    ),
    stopRequested
      .then(() => process.delay(stopDeadlineMs))
      .then(() => ({ error: new Error('shutdown was requested, and startup did not finish in time') })),
  ])
  if (failure !== null) return cannotStart(process, failure.error)
  process.started?.()
  process.log({ code: 'listening', clientAddress: node.clientAddress, peerAddress: node.peerAddress })
  const end = await Promise.race([
    stopRequested.then((reason) => ({ reason })),
    node.halted.then((error) => ({ error })),
  ])
  if ('error' in end) {
    process.err(
      isRemoval(end.error) ? `${REMOVAL_NOTICE}\n` : `error: the node has halted: ${describe(end.error)}\n`,
    )
    return exitAfterHalt(end.error)
  }
  process.log({ code: 'stopping', reason: end.reason })
  if (process.stopTimeoutMs > 0) await Promise.race([node.leave(process.stopTimeoutMs), fastStopRequested])
  const stopped = await Promise.race([
    closeFirst()
      .then(() => node.stop())
      .then(() => true),
    process.delay(stopDeadlineMs).then(() => false),
  ])
  process.log({ code: stopped ? 'stopped' : 'stop_overdue' })
  // Acknowledged writes are safe, because they are on disk. The exit code still reports the unclean shutdown.
  if (!stopped) process.err(`error: the node did not stop within ${stopDeadlineMs} ms\n`)
  return stopped ? 'done' : 'failed'
}

function cannotStart(process: Process, error: unknown): ServerExit {
  process.log({ code: 'start_failed', reason: describe(error) })
  process.err(`error: the node cannot start: ${describe(error)}\n`)
  if (!(error instanceof QuorateError)) return exitAfterFailedStart(error)
  if (error.hint !== undefined) process.err(`hint: ${error.hint}\n`)
  return error
}

function describe(error: unknown): string {
  if (!isError(error)) return String(error)
  const code = 'code' in error && typeof error.code === 'string' ? ` (${error.code})` : ''
  // Logs are read line by line, so the description has to be one line.
  return escapeLine(`${error.name}${code}: ${error.message}`.replaceAll(/\s*\n\s*/g, ' '))
}
