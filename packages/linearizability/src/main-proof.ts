// `npm run check-proof [-- --histories 10000 --seeds 50 --operations 1000000 --runs 3]`: tests the checker's correctness and performance
// claims, prints a table, and exits with 1 if a claim fails.
import process from 'node:process'
import { parseArgs } from 'node:util'
import { models } from './models/models.ts'
import { checkLongHistory, checkWrongRead, compareWithBruteForce, namedModel } from './proof/measurements.ts'

const WRONG_READ_SECONDS_MAX = 10
/** The CPU time limit, including garbage collection. On an idle machine, wall-clock time does not exceed CPU time. */
const LONG_SECONDS_MAX = 20
const LONG_MIB_MAX = 1_024

const { values } = parseArgs({
  options: {
    histories: { type: 'string', default: '10000' },
    seeds: { type: 'string', default: '50' },
    operations: { type: 'string', default: '1000000' },
    runs: { type: 'string', default: '3' },
  },
})

let allPassed = true
function report(what: string, passed: boolean, stats: string): void {
  allPassed &&= passed
  process.stdout.write(`${passed ? 'kept  ' : 'BROKEN'}  ${what.padEnd(46)} ${stats}\n`)
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? NaN
}

for (const model of models) {
  const { checked, illegal, differing } = compareWithBruteForce(model, Number(values.histories))
  const stats = `${checked} histories, ${illegal} illegal, ${differing.length} differ`
  report(
    `${model.name} agrees with brute force`,
    differing.length === 0,
    `${stats} ${differing.slice(0, 5).join(' ')}`,
  )
}
for (const name of ['register', 'cas-register']) {
  const results = Array.from({ length: Number(values.seeds) }, (_, seed) =>
    checkWrongRead(namedModel(name), seed + 1),
  )
  const slowest = Math.max(...results.map(({ seconds }) => seconds))
  const decided = results.filter(({ verdict }) => verdict !== 'unknown').length
  const pointed = results.filter(({ isPinpointed }) => isPinpointed).length
  const confirmed = results.filter(({ confirmed: isConfirmed }) => isConfirmed).length
  report(
    `${name}, 2,000 operations, a wrong read`,
    decided === results.length && slowest < WRONG_READ_SECONDS_MAX && pointed === results.length,
    `${decided}/${results.length} decided, ${pointed} pinpointed, ${confirmed} confirmed, slowest ${slowest.toFixed(2)} s`,
  )
}
for (const positions of [false, true]) {
  const runs = checkLongHistory(Number(values.operations), positions, Number(values.runs))
  const seconds = median(runs.map((run) => run.seconds))
  const memory = median(runs.map(({ rssMiB }) => rssMiB))
  const cpu = median(runs.map(({ cpuSeconds }) => cpuSeconds))
  report(
    `${values.operations} operations on one key, ${positions ? 'witness' : 'no positions'}`,
    runs.every(({ verdict }) => verdict === 'ok') && cpu < LONG_SECONDS_MAX && memory < LONG_MIB_MAX,
    `${runs[0]?.engine}, median ${seconds.toFixed(1)} s (${cpu.toFixed(1)} s of CPU), ${memory.toFixed(0)} MiB`,
  )
}
process.exitCode = allPassed ? 0 : 1
