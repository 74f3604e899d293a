// The HTML report of a failing seed: its violations, its faults, and the node events and messages that led up to the failure.
import { type Block, type Fault, NS_PER_MS, renderPage } from '@quorate/linearizability'
import { durationOf, formatFault } from '../../shared/nemesis/schedule.ts'
import type { ObservedMessage } from '../cluster/observed-message.ts'
import type { SeedResult } from '../seed/run-seed.ts'
import type { TraceLine } from '../cluster/trace.ts'
import { findingBlocks, formatOperation } from '../../shared/report/findings.ts'
import { formatTimestamp } from '../../shared/report/numbers.ts'

/** To keep the report readable, only this many events before the violation are shown. */
const EVENTS_MAX = 400
/**
 * Events are listed from this long before the violation's first operation. For a violation without operations, the time of detection is
 * used instead.
 */
const BEFORE_MS = 2_000
const AFTER_MS = 200

export interface TracedSeed extends Pick<
  SeedResult,
  'seed' | 'violations' | 'history' | 'schedule' | 'loadFromMs'
> {
  readonly lines: readonly TraceLine[]
  readonly messages: readonly ObservedMessage[]
}

/** `replay` is the command that runs the seed again. */
export function formatSeedPage(run: TracedSeed, replay: string): string {
  const { seed, violations, history, lines } = run
  const findings = violations.map(({ checker, operations, suspects = [], ...rest }) => ({
    ...rest,
    by: checker,
    evidence: operations.map((one) => (suspects.includes(one) ? { ...one, isSuspect: true as const } : one)),
  }))
  const faults = lines.filter(({ text }) => /^(fault|healed|VIOLATION) /.test(text))
  const verdict =
    violations.length === 0 ? 'ok' : violations.every((one) => one.isUndecided) ? 'unknown' : 'illegal'
  return renderPage(verdict, `seed ${seed}`, [
    { kind: 'code', text: replay },
    ...findingBlocks(findings, history, bandsOf(run)),
    { kind: 'heading', text: 'Faults and messages' },
    {
      kind: 'table',
      caption: 'Faults and violations of the whole run',
      heads: ['at', 'what'],
      rows: faults.map(({ timeMs, text }) => [formatTimestamp(timeMs, 4), text]),
    },
    eventTable(eventsOf(run)),
  ])
}

/** Returns the time span of each of a seed's faults, on the same clock as its history. */
export function bandsOf({ schedule, loadFromMs }: Pick<SeedResult, 'schedule' | 'loadFromMs'>): Fault[] {
  return schedule.map((fault) => {
    const fromMs = loadFromMs + fault.atMs
    const toMs = fromMs + durationOf(fault)
    return { from: fromMs * NS_PER_MS, to: toMs * NS_PER_MS, label: formatFault(fault), node: null }
  })
}

/** Selects the events around the violation. Messages are limited to the affected shard, if it is known. */
function eventsOf({ lines, messages, violations }: TracedSeed): TraceLine[] {
  const operations = violations.flatMap((violation) => violation.operations)
  const shards = new Set(operations.map(({ shard }) => shard))
  const sent = messages
    .filter(({ group }) => shards.size === 0 || shards.has(null) || shards.has(group))
    .map(({ timeMs, from, to, group, text }) => ({
      timeMs,
      process: from,
      text: `→ ${to}: g${group} ${text}`,
    }))
  const clientEvents = operations.flatMap((operation) => {
    const { process, f, key, callMs, returnMs } = operation
    const call = { timeMs: callMs, process, text: `calls ${f} ${key}` }
    return returnMs === null
      ? [call]
      : [call, { timeMs: returnMs, process, text: formatOperation(operation) }]
  })
  const found = lines.find(({ text }) => text.startsWith('VIOLATION')) ?? lines.at(-1)
  const focus = clientEvents.length > 0 ? clientEvents.map(({ timeMs }) => timeMs) : [found?.timeMs ?? 0]
  const [fromMs, toMs] = [Math.min(...focus) - BEFORE_MS, Math.max(...focus) + AFTER_MS]
  return [...lines, ...sent, ...clientEvents]
    .filter(({ timeMs }) => timeMs >= fromMs && timeMs <= toMs)
    .toSorted((left, right) => left.timeMs - right.timeMs)
    .slice(-EVENTS_MAX)
}

const isNode = (process: string): boolean => /^n\d+$/.test(process)

/** Renders a table with one column per node for its events and messages. Faults and clients share the last column. */
function eventTable(events: readonly TraceLine[]): Block {
  const nodes = [...new Set(events.map(({ process }) => process))].filter(isNode).toSorted()
  const rows = events.map(({ timeMs, process, text }) => [
    formatTimestamp(timeMs, 4),
    ...nodes.map((node) => (node === process ? text : '')),
    isNode(process) ? '' : `${process}: ${text}`,
  ])
  return { kind: 'table', caption: 'Up to the violation', heads: ['at', ...nodes, 'others'], rows }
}
