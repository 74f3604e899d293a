// Waits for a cluster's moves to finish, shows their progress, and reports what is left.
import type { ClusterView } from '@quorate/client'
import { type CallOptions, escapeLine, listNodes, toJson } from '@quorate/inspection'
import { QuorateError } from '@quorate/protocol'
import type { ClientOptions } from '../connection/client-options.ts'
import type { CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { printOne } from '../terminal/output.ts'
import { type ProgressDisplay, showProgress } from '../terminal/progress.ts'
import { type Hosts, hostsInMap, reportedHosts } from './hosts.ts'
import { blockedMoves, dependsOnHosts, type Order, type Unfinished, checkOrder } from './order.ts'
import { type MoveProgress, ProgressMeter } from './progress.ts'
import { formatProgress, formatProgressBar, stepOf } from './progress-text.ts'
import type { Sizes } from './sizes.ts'

export interface WaitResult {
  /** The final view, or null after Ctrl-C. */
  readonly view: ClusterView | null
  readonly unfinished: readonly Unfinished[]
  readonly code: ExitCode
}

/**
 * Waits until nothing moves, and then checks the order. Without an order, as for `--watch`, only blocked moves are a failure. Ctrl-C stops
 * the wait but not the moves.
 */
export async function waitForMoves(
  context: CliContext,
  { output }: Pick<ClientOptions, 'output'>,
  cache: CliCache,
  call: CallOptions,
  { sizes, order }: { readonly sizes: Sizes; readonly order?: Order },
): Promise<WaitResult> {
  const { signal } = context
  const meter = new ProgressMeter(sizes)
  const printer = new ProgressPrinter(context, output)
  const measure = (view: ClusterView, hosts: Hosts): void => {
    const nowMs = performance.now()
    printer.show(meter.measure(view, hosts, nowMs), nowMs)
  }
  try {
    const view = await cache.admin.settled({
      signal,
      onProgress: (seen) => measure(seen, hostsInMap(cache.shardMap())),
    })
    // The client's map may still lack the last move. The nodes are asked only if that matters, because a dead one costs a timeout.
    const asksNodes = printer.hasOpenMoves || (order !== undefined && dependsOnHosts(order))
    const hosts = reportedHosts(asksNodes ? listNodes(await cache.status(call)) : [], cache.shardMap())
    if (!signal.aborted) {
      measure(view, hosts)
      const unfinished = order === undefined ? blockedMoves(view) : checkOrder(order, view, hosts)
      printer.end(unfinished)
      return { view, unfinished, code: unfinished.length === 0 ? exitCodes.done : exitCodes.failed }
    }
  } catch (error) {
    if (!(signal.aborted && error instanceof QuorateError)) throw error
  } finally {
    printer.eraseBar()
  }
  context.err('the moves continue in the background; follow them with: quorate rebalance status --watch\n')
  return { view: null, unfinished: [], code: exitCodes.interrupted }
}

/**
 * Prints the cluster's state after a wait, for `--watch` too. With `-o jsonl`, the last line of progress is the result.
 * @json --wait with -o json
 */
export async function printFinalState(
  context: CliContext,
  options: Pick<ClientOptions, 'output'>,
  { unfinished }: WaitResult,
  answer: { readonly record: ClusterView; readonly table: string; readonly name: string | null },
): Promise<void> {
  if (options.output === 'jsonl') return
  await printOne(context, options, {
    record: {
      ...answer.record,
      /** What is left to do; empty if the command exits 0. `--watch` prints the same fields. */
      unfinished,
    },
    table: answer.table,
    name: answer.name,
  })
}

/** A running copy gets a line this often. More would flood the log of a script. */
const COPY_LINE_MS = 5_000

/** Shows a progress bar on a terminal. Otherwise it prints a line, or an object with `-o jsonl`, for each step. */
class ProgressPrinter {
  readonly #context: CliContext
  readonly #output: ClientOptions['output']
  #bar: ProgressDisplay | null = null
  #latest: MoveProgress | null = null
  #printed = { step: '', atMs: 0 }

  constructor(context: CliContext, output: ClientOptions['output']) {
    this.#context = context
    this.#output = output
    if (output === 'table' && context.screen.errIsTerminal)
      this.#bar = showProgress(context, () =>
        this.#latest === null ? 'checking moves' : formatProgressBar(this.#latest),
      )
  }

  get hasOpenMoves(): boolean {
    return this.#latest !== null && this.#latest.movesDone < this.#latest.moves
  }

  show(progress: MoveProgress, nowMs: number): void {
    this.#latest = progress
    const isJson = this.#output === 'jsonl'
    const step = `${stepOf(progress)} ${isJson ? progress.underWay.join() : ''}`
    const isCopyDue = progress.copies.length > 0 && nowMs - this.#printed.atMs >= COPY_LINE_MS
    if (step === this.#printed.step && !isCopyDue) return
    this.#printed = { step, atMs: nowMs }
    if (isJson) this.#printJson(progress)
    else if (this.#output === 'table' && this.#bar === null && progress.moves + (progress.slots ?? 0) > 0)
      this.#context.out(`${escapeLine(formatProgress(progress))}\n`)
  }

  end(unfinished: readonly Unfinished[]): void {
    this.eraseBar()
    if (this.#output === 'jsonl' && this.#latest !== null && unfinished.length > 0)
      this.#printJson(this.#latest, unfinished)
    for (const { message } of unfinished)
      this.#context.err(`not all moves finished: ${escapeLine(message)}\n`)
  }

  eraseBar(): void {
    this.#bar?.end()
    this.#bar = null
  }

  /** @json --wait, --watch */
  #printJson(progress: MoveProgress, unfinished?: readonly Unfinished[]): void {
    const line = {
      ...progress,
      /** Only in the last line, if the command exits 1: what is left to do. */
      ...(unfinished !== undefined && { unfinished }),
    }
    this.#context.out(`${toJson(line)}\n`)
  }
}
