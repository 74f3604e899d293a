// `quorate top`: a live view of a cluster's activity.
import { setTimeout as sleep } from 'node:timers/promises'
import { Option } from 'commander'
import { type CallOptions, listNodes, ratesBetween, type Sample } from '@quorate/inspection'
import { parseDuration } from '../usage/arguments.ts'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { movingSlots } from '../operator/moving-slots.ts'
import { printOne } from '../terminal/output.ts'
import { renderFrame } from '../top/frame.ts'

interface TopOptions extends ClientOptions {
  /** The time between samples, in ms. */
  readonly interval: number
  readonly once?: true
}

/** `enter` switches to the terminal's alternate screen and hides the cursor. `leave` restores the user's previous screen. */
const enter = '\u001b[?1049h\u001b[?25l'
const leave = '\u001b[?25h\u001b[?1049l'
const home = '\u001b[H'
/** Erases the rest of a line, because the new line may be shorter than the line that it overwrites. */
const eraseLine = '\u001b[K'
const eraseBelow = '\u001b[J'

export const addTop: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('top'))
    .description('show operations, syncs, the busiest shards and moving slots until Ctrl-C')
    .addOption(
      new Option('--interval <duration>', 'time between samples')
        .default(1000, '1s')
        .argParser(parseDuration),
    )
    .option('--once', 'print one interval and exit; the default without a terminal')
    .addHelpText(
      'after',
      examples(
        ['quorate top', 'show a live view that refreshes every second'],
        ['quorate top --once --interval 10s -o json', 'sample for ten seconds and print JSON'],
      ),
    )
    .action(async (options: TopOptions) => {
      const live = !options.once && context.screen.outIsTerminal && options.output === 'table'
      finish(
        await withCache(context, options, (cache, call) =>
          live ? watch(context, options, cache, call) : once(context, options, cache, call),
        ),
      )
    })
}

async function takeSample(cache: CliCache, call: CallOptions): Promise<Sample> {
  const nodes = listNodes(await cache.status(call))
  const atMs = performance.now()
  return { atMs, nodes, moving: await movingSlots(nodes, cache, call) }
}

async function once(
  context: CliContext,
  options: TopOptions,
  cache: CliCache,
  call: CallOptions,
): Promise<ExitCode> {
  const before = await takeSample(cache, call)
  await sleep(options.interval, undefined, { signal: context.signal }).catch(() => undefined)
  if (context.signal.aborted) return exitCodes.interrupted
  const rates = ratesBetween(before, await takeSample(cache, call))
  await printOne(context, options, {
    record: { ...rates },
    table: renderFrame(rates, null, useStdoutColor(context, options)),
    name: null,
  })
  return exitCodes.done
}

async function watch(
  context: CliContext,
  options: TopOptions,
  cache: CliCache,
  call: CallOptions,
): Promise<ExitCode> {
  let before: Sample | null = null
  context.out(enter)
  try {
    while (!context.signal.aborted) {
      const now = await takeSample(cache, call)
      // Discard a sample that the abort interrupted, because it does not reflect the cluster's real state.
      if (context.signal.aborted) break
      const rendered = renderFrame(
        ratesBetween(before, now),
        context.screen.rows,
        useStdoutColor(context, options),
      )
      context.out(`${home}${rendered.replaceAll('\n', `${eraseLine}\n`)}${eraseBelow}`)
      before = now
      await sleep(options.interval, undefined, { signal: context.signal }).catch(() => undefined)
    }
  } finally {
    context.out(leave)
  }
  // Ctrl-C is the normal way to quit `top`, so exit successfully.
  return exitCodes.done
}
