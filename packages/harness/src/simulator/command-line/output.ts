// Formats the simulator's output: a run's events with one column per node, a run's result, and the totals of many runs.
import { isPinnedDatabase } from '@quorate/redis-commands'
import { describeOperation } from '../../shared/check/violation.ts'
import { describeAge } from '../cluster/age.ts'
import { crashPointTable } from '../cluster/crash-points.ts'
import type { SeedResult } from '../seed/run-seed.ts'
import type { TraceLine } from '../cluster/trace.ts'
import { describeGeography } from '../seed/geography.ts'
import { describeUnchecked } from '../../shared/check/unchecked.ts'
import { describeTenant, type Tenant } from '../../shared/workload/tenant.ts'

const COLUMN_WIDTH = 26
/** There is one column for `world` and one for each node that a run can have. All clients share one additional column. */
const columns = ['world', 'n1', 'n2', 'n3', 'n4', 'n5'] as const

export const eventHeader: string = [
  '     time',
  ...columns.map((name) => name.padEnd(COLUMN_WIDTH)),
  'client',
].join(' | ')

/** Formats an event in the column of its process. Long text overflows to the right instead of being truncated. */
export function formatEvent({ timeMs, process, text }: TraceLine): string {
  const time = (timeMs / 1000).toFixed(4).padStart(9)
  const column = columns.findIndex((name) => name === process)
  if (column < 0) return `${time} | ${' '.repeat((COLUMN_WIDTH + 3) * columns.length)}${process} ${text}`
  return `${time} | ${' '.repeat((COLUMN_WIDTH + 3) * column)}${text}`
}

export function describeResult(result: SeedResult): string[] {
  const { seed, plan, counts, violations, traceHash, events, simulatedMs, faults } = result
  return [
    `seed ${seed}: ${plan.nodes} nodes, ${plan.shards} shards, ${(simulatedMs / 1000).toFixed(1)} simulated s, ${events} events, ` +
      `${counts.ok} ok, ${counts.fail} fail, ${counts.info} unknown`,
    `  workloads ${JSON.stringify(result.workloads)}`,
    ...(plan.tenant === undefined ? [] : [`  tenant: ${describeTenant(plan.tenant)}`]),
    ...(plan.geography === undefined ? [] : [`  ${describeGeography(plan.geography)}`]),
    ...(plan.age === undefined
      ? []
      : [`  age: ${describeAge(plan.age)}`, `  crossed: ${result.crossed.join(', ') || 'nothing'}`]),
    `  faults ${JSON.stringify(faults)}`,
    ...[...describeNear([result]), ...describeTally([result])].map((line) => `  ${line}`),
    ...violations.flatMap(({ checker, message, operations }) => [
      `  VIOLATION ${checker}: ${message}`,
      ...operations.map((operation) => `    ${describeOperation(operation)}`),
    ]),
    ...describeJudges([result]).map((line) => `  ${line}`),
    `  trace ${traceHash}`,
    violations.length === 0 ? `seed ${seed}: ok` : `seed ${seed}: ${violations.length} violations`,
  ]
}

/** Summarizes many runs: how much was simulated and checked, and which faults had an effect. */
export function describeTotals(results: readonly SeedResult[], realSeconds: number): string[] {
  const total = (value: (result: SeedResult) => number): number =>
    results.reduce((sum, result) => sum + value(result), 0)
  const simulatedSeconds = total(({ simulatedMs }) => simulatedMs) / 1000
  const cpuSeconds = total(({ cpuMs }) => cpuMs) / 1000
  return [
    `runs ${results.length}, simulated ${simulatedSeconds.toFixed(0)} s in ${realSeconds.toFixed(0)} s: ` +
      `${(simulatedSeconds / realSeconds).toFixed(1)} simulated seconds per real second, ` +
      `${(simulatedSeconds / cpuSeconds).toFixed(1)} per CPU second`,
    `events ${total(({ events }) => events)}, ${(total(({ events }) => events) / realSeconds).toFixed(0)} a second; ` +
      `operations ${(total(({ counts }) => counts.ok) / realSeconds).toFixed(1)} a second`,
    `faults ${sumByName(results.map(({ faults }) => faults))}`,
    `operations answered ${total(({ counts }) => counts.ok)} (${total(countLinearizable)} in linearizable workloads), ` +
      `failed ${total(({ counts }) => counts.fail)}, ` +
      `unknown ${total(({ counts }) => counts.info)}; state hashes compared ${total((result) => result.hashesCompared)}, ` +
      `writes found on the disks ${total(({ durableJudged }) => durableJudged)}; ` +
      `expiries ${total(({ expiries }) => expiries)}, ` +
      `evictions ${total(({ evictions }) => evictions)}, slots moved ${total(({ slotsMoved }) => slotsMoved)}`,
    `lease reads ${total(({ relaxed }) => relaxed.lease)}, stale reads ${total(({ relaxed }) => relaxed.stale)} ` +
      `(${total(({ relaxed }) => relaxed.dated)} with an age); keys seen by scans ${total(({ scanned }) => scanned)}`,
    `runs by geography: ${sumByName(results.map(({ plan }) => ({ [plan.geography?.kind ?? 'side by side']: 1 })))}`,
    ...describeCrossings(results),
    ...describeRequestedFaults(results),
    ...describeTenants(results.flatMap(({ plan }) => plan.tenant ?? [])),
    ...describeNear(results),
    ...describeTally(results),
    ...describeJudges(results),
    `by workload: ${sumByName(results.map(({ workloads }) => workloads))}`,
    ...(total(({ slotsMoved }) => slotsMoved) > 0
      ? crashPointTable(results.map(({ crashPoints }) => crashPoints))
      : []),
  ]
}

const countLinearizable = ({ linearizable, workloads }: SeedResult): number =>
  linearizable.reduce((sum, name) => sum + (workloads[name] ?? 0), 0)

/** Names the workloads that have passed in some run without a linearizability check of all their answers. */
function describeJudges(results: readonly SeedResult[]): string[] {
  const unchecked = results
    .filter(({ violations }) => violations.length === 0)
    .flatMap(({ workloads, linearizable }) =>
      Object.keys(workloads).filter((name) => !linearizable.includes(name)),
    )
  const line = describeUnchecked({ verdict: 'ok', workloads: [...new Set(unchecked)] })
  return line === null ? [] : [line]
}

/** Counts, for each age, the runs in which each counter crossed its boundary. */
function describeCrossings(results: readonly SeedResult[]): string[] {
  return [31, 32].flatMap((bits) => {
    const old = results.filter(({ plan }) => plan.age?.bits === bits)
    const counts = old.flatMap(({ crossed }) => crossed.map((counter) => ({ [counter]: 1 })))
    return old.length === 0 ? [] : [`crossed in ${old.length} runs near 2^${bits}: ${sumByName(counts)}`]
  })
}

function describeRequestedFaults(results: readonly SeedResult[]): string[] {
  const counts = results.flatMap(({ plan, faults }) =>
    (plan.requestedFaults ?? []).map((kind) => ({ [kind]: Number(kind in faults) })),
  )
  return counts.length === 0 ? [] : [`runs in which a requested fault had an effect: ${sumByName(counts)}`]
}

/** Counts the runs by their token and database. Returns no lines if none of the runs had Redis workloads. */
function describeTenants(tenants: readonly Tenant[]): string[] {
  const counts = tenants.map(({ hasPrefixToken, database }) => ({
    'with a prefix token': Number(hasPrefixToken),
    'in database 0:': Number(database === 0),
    'in 1 to 15:': Number(database > 0 && !isPinnedDatabase(database)),
    'in 16 to 31:': Number(isPinnedDatabase(database)),
  }))
  return tenants.length === 0 ? [] : [`tenants: ${sumByName(counts)}`]
}

/** Summarizes near cache usage. Returns no lines if none of the runs had near caches. */
function describeNear(results: readonly SeedResult[]): string[] {
  const near = results.filter(({ plan }) => plan.clientFaultPauseMsMean !== undefined)
  if (near.length === 0) return []
  const sum = (value: (result: SeedResult) => number): number =>
    near.reduce((all, one) => all + value(one), 0)
  const reads = `${sum(({ relaxed }) => relaxed.fromMemory)} of ${sum(({ relaxed }) => relaxed.lease)} lease reads from memory`
  const line = `${reads}, ${sum(({ barrierWaits }) => barrierWaits)} answers waited for an invalidation`
  if (results.length === 1) return [`near caches: ${line}`]
  const hitRatio = Math.min(...near.map(({ relaxed }) => relaxed.fromMemory / Math.max(1, relaxed.lease)))
  const waits = Math.min(...near.map(({ barrierWaits }) => barrierWaits))
  return [
    `near caches in ${near.length} runs: ${line}; minimum per run: ${Math.floor(100 * hitRatio)} % and ${waits}`,
  ]
}

/** Summarizes the workloads' own counters. Returns no lines if there are none. */
function describeTally(results: readonly SeedResult[]): string[] {
  const tallies = results.map(({ tally }) => tally).filter((tally) => Object.keys(tally).length > 0)
  return tallies.length === 0 ? [] : [sumByName(tallies)]
}

/** Adds up the counts of all runs: `crash 7, pause 3`. */
function sumByName(runs: readonly Readonly<Record<string, number>>[]): string {
  const sums = new Map<string, number>()
  for (const [name, count] of runs.flatMap((counts) => Object.entries(counts)))
    sums.set(name, (sums.get(name) ?? 0) + count)
  return [...sums].map(([name, sum]) => `${name} ${sum}`).join(', ') || 'none'
}
