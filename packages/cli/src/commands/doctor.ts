// `quorate doctor`
//
// Above its verdict, `doctor` says how many failures of nodes the cluster survives, counting the copies that work now. That depends on the
// copies of each shard, not on the number of nodes, so from five nodes on it names `--copies 5`. This line is no finding, and does not
// change the exit code. Neither does the line that names a higher size limit, because a full cache is healthy.
//
// The finding about evicted queues stays until the nodes restart, and covers only lists and streams.
import {
  cacheTotals,
  checks,
  describeFailureTolerance,
  describeRoom,
  type Diagnosis,
  escapeLine,
  failureToleranceOf,
  fetchHashTags,
  fetchWithTraffic,
  fullThreads,
  listUsages,
  roomHintOf,
  runChecks,
} from '@quorate/inspection'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import { colorize } from '../terminal/color.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printOne } from '../terminal/output.ts'

export const addDoctor: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('doctor'))
    .description('find problems and suggest a fix for each; exits 5 if anything is wrong')
    .addHelpText(
      'after',
      examples(
        ['quorate doctor', 'list the problems found, most serious first'],
        ['quorate doctor -o json', 'print the findings as JSON'],
      ),
    )
    .action(async (options: ClientOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const info = await fetchWithTraffic(cache, call)
          const findings = runChecks({ ...info, hashTags: await fetchHashTags(info, cache, call) })
          const failureTolerance = failureToleranceOf(info)
          const room = roomHintOf(info)
          const usages = listUsages(cacheTotals(info.nodes, info.map)).map((usage) => usage.join(': '))
          const summary = [
            // Without a leader of each shard, the sizes would be too low.
            failureTolerance === null ? '' : `${usages.join('; ')}\n`,
            room === null ? '' : `${describeRoom(room)}\n`,
            failureTolerance === null ? '' : `${describeFailureTolerance(failureTolerance, info)}\n`,
          ].join('')
          const wrong = findings.filter(({ level }) => level === 'wrong').length
          await printOne(context, options, {
            record: {
              ok: wrong === 0,
              findings,
              /** How many more nodes may fail before a shard loses its majority; null while a shard has no leader. */
              failureTolerance,
              /** Null unless the cache is full and evicts. Its `command` is null if the nodes cannot carry a higher limit. */
              room,
            },
            table: report(findings, wrong, summary, useStdoutColor(context, options)),
            name: [...new Set(findings.map(({ check }) => check))].join(', ') || null,
          })
          return wrong === 0 ? exitCodes.done : exitCodes.unhealthy
        }),
      )
    })
}

/** Gives each case of a repair its own line. Among several cases, the commands to run get a line too, so that they are easy to copy. */
function formatRepair(repair: string): string {
  const cases = escapeLine(repair).split(/; (?=if )/)
  return cases
    .map((one) => `    ${cases.length === 1 ? one : one.replace('run: ', 'run:\n        ')}\n`)
    .join('')
}

function report(findings: readonly Diagnosis[], wrong: number, summary: string, color: boolean): string {
  const advice = findings.length - wrong
  const paragraphs = findings.map(({ level, what, means, do: hint }) => {
    const head = level === 'wrong' ? colorize('wrong:', 'red', color) : colorize('advice:', 'yellow', color)
    return `${head} ${escapeLine(what)}\n    ${escapeLine(means)}\n${formatRepair(hint)}\n`
  })
  const count = `${Object.keys(checks).length} checks`
  // A full thread is only advice, but calls may be timing out behind it.
  const withoutFault = findings.some(({ check }) => checks[check] === fullThreads)
    ? colorize(`no fault was found, but a thread is full: ${count}`, 'yellow', color)
    : colorize(`nothing is wrong: ${count}`, 'green', color)
  const verdict =
    wrong === 0
      ? withoutFault
      : colorize(`${wrong} ${wrong === 1 ? 'thing is' : 'things are'} wrong`, 'red', color)
  return `${paragraphs.join('')}${summary}${verdict}${advice === 0 ? '' : `; ${advice} could be better`}\n`
}
