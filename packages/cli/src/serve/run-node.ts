// Runs one node until it is told to stop or halts by itself.
import { isError } from '@quorate/runtime'
import type { NodeEvent, QuorateNode } from '@quorate/node'
import { QuorateError } from '@quorate/protocol'
import { type ExitCode, exitCodeOf, exitCodes } from '../exit-code.ts'
import { escapeLine } from '../escape-controls.ts'
import { exitCodeForFailedStart, exitCodeForHalt } from './node-exit-code.ts'

/** What a node needs of its process; tests pass in their own. */
export interface Process {
  readonly log: (event: NodeEvent) => void
  /** Called when the node has started: from now on its data directory is its own. */
  readonly started?: () => void
  /** Prints one line for a person. */
  readonly err: (text: string) => void
  /** Calls back with the reason when the process is asked to stop, at most once; and if it is asked again, to stop at once. */
  readonly onStop: (stop: (reason: string) => void, hurry: () => void) => void
  /** How long a stop may wait for copies that take the place of those here. */
  readonly stopTimeoutMs: number
  /** Resolves after this many milliseconds. */
  readonly delay: (milliseconds: number) => Promise<void>
}

/** A further port. It is open before the node starts and until it has stopped, so that operators can watch both. */
export interface Port {
  readonly code: 'http_listening' | 'redis_listening'
  /** It closes before the node stops, whom it needs for the commands under way. */
  readonly closesFirst?: true
  readonly open: (node: QuorateNode) => Promise<OpenPort>
}

interface OpenPort {
  readonly address: string
  /** May be called again. */
  close(): Promise<void>
}

/** Handing over, syncing and closing take well under a second on a healthy disk. A sick disk must not hold up a restart for longer. */
export const stopDeadlineMs = 10_000

export async function runNode(
  node: QuorateNode,
  process: Process,
  ports: readonly Port[] = [],
): Promise<ExitCode> {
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
  /** Resolves with the reason when the node is to stop. */
  readonly stopRequested: Promise<string>
  /** Resolves when it is to stop without waiting for others. */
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
): Promise<ExitCode> {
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
    process.err(`error: the node has halted: ${describe(end.error)}\n`)
    return exitCodeForHalt(end.error)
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
  // Nothing acknowledged is at risk, as that is on disk. The exit code still says that the node did not stop in order.
  if (!stopped) process.err(`error: the node did not stop within ${stopDeadlineMs} ms\n`)
  return stopped ? exitCodes.done : exitCodes.failed
}

function cannotStart(process: Process, error: unknown): ExitCode {
  process.log({ code: 'start_failed', reason: describe(error) })
  process.err(`error: the node cannot start: ${describe(error)}\n`)
  if (!(error instanceof QuorateError)) return exitCodeForFailedStart(error)
  if (error.hint !== undefined) process.err(`hint: ${error.hint}\n`)
  return exitCodeOf(error)
}

function describe(error: unknown): string {
  if (!isError(error)) return String(error)
  const code = 'code' in error && typeof error.code === 'string' ? ` (${error.code})` : ''
  // Logs are read line by line, so the description has to be one line.
  return escapeLine(`${error.name}${code}: ${error.message}`.replaceAll(/\s*\n\s*/g, ' '))
}
