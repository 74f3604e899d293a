// The HTML report of a run on real processes: the verdict, the latencies over time, the findings, the leaders, the faults with their
// proofs, and statistics.
import { type Bar, type Block, type Cell, type Fault, NS_PER_MS, renderPage } from '@quorate/linearizability'
import { describeLinearizability } from '../trial/linearizability.ts'
import { describeUnchecked } from '../../shared/check/unchecked.ts'
import { isProved, type TrialResult } from '../trial/result.ts'
import type { FaultRecord, LeadersSample } from '../../shared/history/run-events.ts'
import type { Operation } from '../../shared/history/history.ts'
import { statsBlocks, formatRecoveries } from './stats.ts'
import { findingBlocks } from '../../shared/report/findings.ts'
import { formatCount, formatDuration, formatTimestamp, plural } from '../../shared/report/numbers.ts'

/** The maximum number of faults listed in the report. `verdict.json` has the full list. */
const FAULTS_MAX = 2_000
/** The timeline's resolution, which is about as many points in time as a screen can distinguish. */
const TIME_BUCKETS = 400

const ISOLATIONS: Readonly<Record<string, string>> = {
  namespaces: 'a network namespace for each machine',
  proxies: 'a proxy on each link between machines',
  none: 'one network for all machines',
  image: 'a separate file system for each machine',
  folder: 'a folder for each machine',
}

export function formatPage(result: TrialResult, history: readonly Operation[]): string {
  const { verdict, store, workloads, nemeses, repeat, findings, leaders, lengthMs } = result
  const title = `${store}: ${workloads.join(', ')} under ${nemeses.join(', ') || 'no faults'}`
  const faults = result.faults.map(bandOf)
  const summary = describeLinearizability(result, history)
  const operations = history.map(({ type, callMs, returnMs }) => ({
    type,
    call: callMs * NS_PER_MS,
    return: returnMs === null ? null : returnMs * NS_PER_MS,
  }))
  return renderPage(verdict, title, [
    ...(summary === null ? [] : [{ kind: 'summary', text: toSentence(summary) } as const]),
    { kind: 'paragraph', text: explainVerdict(result, history) },
    { kind: 'latencies', operations, faults, until: lengthMs * NS_PER_MS },
    { kind: 'facts', facts: runInfoOf(result) },
    ...(repeat === undefined ? [] : [{ kind: 'code', text: repeat } as const]),
    ...findingBlocks(findings, history, faults),
    { kind: 'heading', text: 'Leaders and faults' },
    {
      kind: 'timeline',
      caption: 'The groups that each machine led',
      bars: leadershipBars(leaders, lengthMs),
      faults,
      until: lengthMs * NS_PER_MS,
    },
    ...faultBlocks(result),
    ...statsBlocks(result, history),
  ])
}

const toSentence = (line: string): string => `${line.charAt(0).toUpperCase()}${line.slice(1)}.`

function explainAnswers(result: TrialResult, history: readonly Operation[]): string {
  const unchecked = describeUnchecked(result)
  if (unchecked !== null) return toSentence(unchecked)
  // The linearizability check says nothing of the age of a stale value.
  if (history.some(({ how }) => how === 'stale')) return 'No checker found a violation.'
  return `A correct store could have given all ${formatCount(result.counts.ok)} answers.`
}

function explainVerdict(result: TrialResult, history: readonly Operation[]): string {
  const { verdict, faults, nemeses, findings } = result
  switch (verdict) {
    case 'ok':
      return `${explainAnswers(result, history)} ${
        nemeses.length === 0
          ? 'No faults were injected in this run.'
          : `${plural(faults.length, 'fault')} took effect during the run.`
      }`
    case 'illegal':
      return findings.some(({ refutesLinearizability }) => refutesLinearizability === true)
        ? 'Clients saw results that a correct store cannot return.'
        : 'A checker reported a violation.'
    case 'unknown':
      return 'A checker could not decide whether the history is correct.'
    case 'failed':
      return 'This run proves nothing: a fault had no effect, a workload did too little, or the store missed its availability thresholds.'
  }
}

function runInfoOf({
  nodes,
  clients,
  seed,
  startedAt,
  lengthMs,
  isolation,
}: TrialResult): Record<string, string> {
  return {
    Machines: String(nodes),
    Clients: `${clients} for each workload`,
    Seed: String(seed),
    Network: ISOLATIONS[isolation.network] ?? isolation.network,
    Disks: ISOLATIONS[isolation.disks] ?? isolation.disks,
    Started: startedAt.replace('T', ' ').replace(/\.\d+Z$/, ' UTC'),
    Duration: formatDuration(lengthMs),
  }
}

const bandOf = ({ nemesis, machines, fromMs, toMs }: FaultRecord): Fault => ({
  from: fromMs * NS_PER_MS,
  to: toMs * NS_PER_MS,
  label: nemesis,
  node: machines.length === 0 ? null : machines.join(', '),
})

/** Returns a bar for each period in which a machine led the same groups in the same terms. */
export function leadershipBars(leaders: readonly LeadersSample[], lengthMs: number): Bar[] {
  // Keep only the last sample in each time bucket, so that the report of a long run stays small.
  const moments = [
    ...new Map(
      leaders.map((record) => [Math.floor((record.atMs / lengthMs) * TIME_BUCKETS), record]),
    ).values(),
  ]
  const spans: Bar[] = []
  for (const [at, { atMs, leading }] of moments.entries()) {
    const [from, to] = [atMs * NS_PER_MS, (moments[at + 1]?.atMs ?? lengthMs) * NS_PER_MS]
    if (atMs >= lengthMs) break
    for (const lane of new Set(leading.map(({ machine }) => machine))) {
      const own = leading.filter(({ machine }) => machine === lane)
      const title = `${lane} leads ${own.map(({ group, term }) => `${group} in term ${term}`).join(', ')}`
      const before = spans.findLastIndex((span) => span.to === from && span.title === title)
      const span = spans[before]
      if (span === undefined)
        spans.push({ lane, from, to, label: own.map(({ group }) => group).join(', '), title })
      else spans[before] = { ...span, to }
    }
  }
  return spans
}

function faultBlocks({ faults, nemeses }: TrialResult): Block[] {
  const rows = faults
    .toSorted((left, right) => left.fromMs - right.fromMs)
    .slice(0, FAULTS_MAX)
    .map((fault) => [
      formatTimestamp(fault.fromMs),
      formatDuration(fault.toMs - fault.fromMs),
      `${fault.nemesis}: ${fault.what}`,
      proofOf(fault),
      fault.recoveryMs === null ? 'overlapped another fault' : formatDuration(fault.recoveryMs),
    ])
  const byNemesis = nemeses.map((name) => {
    const own = faults.filter(({ nemesis }) => nemesis === name)
    return [name, formatCount(own.length), formatCount(own.filter(isProved).length), ...formatRecoveries(own)]
  })
  const caption =
    rows.length < faults.length
      ? `The first ${plural(rows.length, 'fault')}; see verdict.json for the rest`
      : 'Every fault'
  return [
    { kind: 'table', caption, heads: ['at', 'for', 'what', 'proof', 'recovery'], rows },
    {
      kind: 'table',
      caption: 'By nemesis',
      heads: ['nemesis', 'faults', 'took effect', 'recovery, median', 'longest'],
      rows: byNemesis,
    },
  ]
}

function proofOf({ proof, problem = null }: FaultRecord): Cell {
  if (problem === null && proof !== null) return proof
  return { text: problem ?? 'none: had no effect', mark: 'failed' }
}
