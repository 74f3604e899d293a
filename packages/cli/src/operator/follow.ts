// Waits for a cluster's moves to finish, and shows their progress.
import type { ClusterView } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import type { ClientOptions } from '../client-options.ts'
import type { Cache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { toJson } from '../output.ts'
import { showProgress } from '../progress.ts'
import { escapeLine } from '../escape-controls.ts'
import { formatProgressBar, type MoveProgress, ProgressMeter, formatProgress } from './progress.ts'
import type { Sizes } from './sizes.ts'
import { pluralize } from './sizes.ts'

/**
 * Shows a progress bar on a terminal, or else one line per step (one object with `-o jsonl`). Ctrl-C stops the wait but not the moves.
 * Returns the final view, or null after Ctrl-C.
 */
export async function followMoves(
  context: CliContext,
  { output }: Pick<ClientOptions, 'output'>,
  { admin }: Pick<Cache, 'admin'>,
  sizes: Sizes,
): Promise<ClusterView | null> {
  const { signal, screen } = context
  const meter = new ProgressMeter(sizes, performance.now())
  const hasBar = output === 'table' && screen.errIsTerminal
  let now: MoveProgress | null = null
  let lastLine = ''
  const emitIfChanged = (line: string, text: string): void => {
    if (line === lastLine) return
    lastLine = line
    context.out(`${text}\n`)
  }
  const onProgress = (view: ClusterView): void => {
    const progress = meter.measure(view, performance.now())
    now = progress
    const line = formatProgress(progress)
    /** @json --wait, --watch */
    if (output === 'jsonl') emitIfChanged(`${line} ${progress.underWay.join()}`, toJson(progress))
    else if (output === 'table' && !hasBar && progress.moves + (progress.slots ?? 0) > 0)
      emitIfChanged(line, escapeLine(line))
  }
  const bar = hasBar
    ? showProgress(context, () => (now === null ? 'checking moves' : formatProgressBar(now)))
    : null
  try {
    return await admin.settled({ signal, onProgress })
  } catch (error) {
    if (!(signal.aborted && error instanceof QuorateError)) throw error
  } finally {
    bar?.end()
  }
  context.err('the moves continue in the background; follow them with: quorate rebalance status --watch\n')
  return null
}

/** Called once all movement has stopped. Returns why some moves did not complete, or null if all did. */
export function unfinishedReason({ nodes, next, paused, waits, slots }: ClusterView): string | null {
  if (paused && next.length > 0) return `moves are paused with ${next.length} left: quorate rebalance resume`
  const slotsLeft = slots?.left ?? 0
  if (slotsLeft > 0)
    return `${pluralize(slotsLeft, 'slot')} did not move: ${slots?.waits ?? 'see "quorate rebalance status"'}`
  if (waits !== null && !paused) return waits
  const full = nodes.find(({ drained, replicas }) => drained && replicas > 0)
  return full === undefined ? null : `${full.name} still hosts ${pluralize(full.replicas, 'replica')}`
}

/** Waits for the moves, reports any that did not finish, and returns the exit code. */
export async function waitForMoves(
  context: CliContext,
  options: Pick<ClientOptions, 'output'>,
  cache: Pick<Cache, 'admin'>,
  sizes: Sizes,
): Promise<{ readonly view: ClusterView | null; readonly code: ExitCode }> {
  const view = await followMoves(context, options, cache, sizes)
  if (view === null) return { view, code: exitCodes.interrupted }
  const left = unfinishedReason(view)
  if (left === null) return { view, code: exitCodes.done }
  context.err(`not all moves finished: ${escapeLine(left)}\n`)
  return { view, code: exitCodes.failed }
}
