// Renders the findings of a run or seed: the first with a diagram of its operations, and the rest as a table.
import { type Block, type DrawnOperation, type Fault, NS_PER_MS } from '@quorate/linearizability'
import type { Evidence, Finding } from '../check/violation.ts'
import type { Operation } from '../history/history.ts'
import { formatDuration, formatTimestamp, plural } from './numbers.ts'

/** The table is limited to this many findings, because further findings usually repeat the same bug. */
const FINDINGS_MAX = 50
/** The maximum number of nearby operations on the same keys that are drawn as context for a finding. */
const NEIGHBOURS_MAX = 40
/** Longer values are truncated to keep the report readable. */
const VALUE_MAX = 80

export function findingBlocks(
  findings: readonly Omit<Finding, 'operations'>[],
  history: readonly Operation[],
  faults: readonly Fault[],
): Block[] {
  const [first, ...others] = findings
  if (first === undefined) return []
  const rows = others
    .slice(0, FINDINGS_MAX)
    .flatMap(({ by, message, evidence = [] }) => [
      [by, message, ''],
      ...evidence.map((operation) => [
        '',
        `${formatTimestamp(operation.callMs, 4)} ${operation.process}, ${operation.key}: ${formatOperation(operation)}`,
        operation.isSuspect === true ? { text: 'cannot be linearized', mark: 'suspect' } : '',
      ]),
    ])
  const [headline, ...stack] = first.message.split('\n')
  const cut = others.length > FINDINGS_MAX ? `, the first ${FINDINGS_MAX} of them` : ''
  return [
    { kind: 'heading', text: `${first.by}: ${headline}` },
    ...(stack.length === 0 ? [] : [{ kind: 'code', text: stack.join('\n') } as const]),
    ...evidenceBlocks(first, history, faults),
    {
      kind: 'table',
      caption: `${plural(others.length, 'more finding')}${cut}`,
      heads: ['by', 'what', ''],
      rows,
    },
  ]
}

function evidenceBlocks(
  { evidence = [], refutesLinearizability }: Omit<Finding, 'operations'>,
  history: readonly Operation[],
  faults: readonly Fault[],
): Block[] {
  const focus = evidence.find(({ isSuspect }) => isSuspect === true) ?? evidence.at(-1)
  if (focus === undefined) return []
  const keys = new Set(evidence.map(({ key }) => key))
  const lines = new Map<string, number>()
  const onKeys = history.filter(({ key }) => keys.has(key))
  for (const [at, operation] of history.entries())
    if (keys.has(operation.key)) lines.set(nameOf(operation), at + 1)
  const draw = (operation: Operation): DrawnOperation => {
    const own = evidence.find((one) => nameOf(one) === nameOf(operation))
    return {
      line: lines.get(nameOf(operation)) ?? 0,
      process: operation.process,
      operation:
        keys.size > 1 ? `${operation.key}: ${formatOperation(operation)}` : formatOperation(operation),
      call: nanosecondsOf(operation.callMs),
      return: operation.returnMs === null ? null : nanosecondsOf(operation.returnMs),
      note: null,
      suspect: own?.isSuspect === true,
      evidence: own !== undefined,
    }
  }
  const distance = ({ callMs }: Operation): number => Math.abs(callMs - focus.callMs)
  const nearby = onKeys.toSorted((left, right) => distance(left) - distance(right)).slice(0, NEIGHBOURS_MAX)
  const names = [...keys].join(', ')
  // Only the linearizability checker searches for an order.
  const text =
    refutesLinearizability === true
      ? explain(evidence, focus, names)
      : `The checker points to ${plural(evidence.length, 'operation')} on ${names}.`
  return [
    { kind: 'paragraph', text },
    { kind: 'operations', evidence: evidence.map(draw), nearby: nearby.map(draw), faults },
  ]
}

/** A client runs one operation at a time, so its name and the call time identify the operation. */
const nameOf = ({ process, callMs }: Operation): string => `${process} ${callMs}`

/** Converts to nanoseconds, rounded to whole microseconds because more digits would not help the reader. */
const nanosecondsOf = (ms: number): number => Math.round((ms * NS_PER_MS) / 1_000) * 1_000

/** `focus` is the suspect operation, or the last operation if the checker found no suspect. */
function explain(evidence: readonly Evidence[], focus: Evidence, keys: string): string {
  if (evidence.length === 1) return `Nothing that clients did explains this operation on ${keys}.`
  const sentences = [`No order of these ${evidence.length} operations on ${keys} explains what clients saw.`]
  if (focus.isSuspect === true)
    sentences.push(
      `Without the answer to ${focus.process} (${formatOperation(focus)}) a valid order would exist.`,
    )
  const staleMs = staleForMs(focus, evidence)
  if (staleMs !== null)
    sentences.push(
      `The value that ${focus.process} read had been replaced at least ${formatDuration(staleMs)} before the read started.`,
    )
  return sentences.join(' ')
}

/** Returns how long the value had already been overwritten when the read started, or null if the evidence does not show a stale read. */
function staleForMs({ f, seen, callMs }: Evidence, evidence: readonly Evidence[]): number | null {
  const written = evidence.find(({ applied, argument }) => applied && argument === seen?.value)
  if (f !== 'get' || written === undefined || written.returnMs === null) return null
  const { returnMs } = written
  const later = evidence.filter((one) => one.applied && one.callMs > returnMs)
  const replacedMs = Math.min(...later.map((one) => one.returnMs ?? Infinity))
  return replacedMs < callMs ? callMs - replacedMs : null
}

/** Formats an operation briefly, as its request and its answer. */
export function formatOperation(operation: Operation): string {
  const { f, argument, expectedVersion } = operation
  const condition = expectedVersion === null ? '' : ` if version ${expectedVersion}`
  return `${f}${argument === null ? '' : ` ${formatValue(argument)}`}${condition} → ${formatAnswer(operation)}`
}

function formatAnswer({ f, type, applied, seen, error }: Operation): string {
  if (type !== 'ok') return `${type === 'fail' ? 'failed' : 'unknown'}${error === null ? '' : `, ${error}`}`
  const shown = seen === null ? '' : seen.value === null ? 'nothing' : formatValue(seen.value)
  if (f === 'get' || f === 'incr') return shown
  if (applied) return 'done'
  return shown === '' ? 'not done' : `not done, saw ${shown}`
}

/** Accepts any value, because custom stores and workloads may use values outside the declared types. */
function formatValue(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return text.length <= VALUE_MAX ? text : `${text.slice(0, VALUE_MAX)}… (${text.length} characters)`
}
