// Defines the performance targets and checks measurements against them (docs/contributing/performance.md).
import { percentile } from '@quorate/harness'
import { type LoadKind, type Measurement, type LoadSpec, median } from '../measurement.ts'
import { type Results, type Size, pairedRatio } from './results.ts'

export interface Goal {
  readonly bound: number
  /** Returns the measured value, or null if there is no such measurement. */
  readonly figure: (results: Results) => number | null
}

export interface Target {
  readonly label: string
  readonly unit: 'x' | 's' | '% of a core'
  readonly better: 'higher' | 'lower'
  readonly first: Goal
  readonly later: Goal
}

const perSecond = ({ perSecond: rate }: Measurement): number => rate

function against(
  system: 'etcd' | 'ceiling' | 'redis',
  work: LoadSpec,
  read: (measurement: Measurement) => number,
) {
  return (results: Results): number | null =>
    pairedRatio(results.of('quorate', work), results.of(system, work), read)
}

const scaleLoad: LoadSpec = { kind: 'write', outstanding: 1_024 }

function sizes(large: Size, small: Size) {
  return (results: Results): number | null =>
    pairedRatio(results.of('quorate', scaleLoad, large), results.of('quorate', scaleLoad, small), perSecond)
}

function gap(summary: (gapsMs: readonly number[]) => number) {
  return (results: Results): number | null => {
    const gapsMs = results.numbers('gap', 'gapsMs')
    return gapsMs.length === 0 ? null : summary(gapsMs) / 1_000
  }
}

function scalar(kind: 'idle' | 'restart', name: string) {
  return (results: Results): number | null => orNull(median(results.numbers(kind, name)))
}

function orNull(figure: number): number | null {
  return Number.isNaN(figure) ? null : figure
}

function ratio(label: string, first: number, later: number, figure: Goal['figure']): Target {
  return {
    label,
    unit: 'x',
    better: 'higher',
    first: { bound: first, figure },
    later: { bound: later, figure },
  }
}

function lower(
  label: string,
  unit: Target['unit'],
  first: number,
  later: number,
  figure: Goal['figure'],
): Target {
  return { label, unit, better: 'lower', first: { bound: first, figure }, later: { bound: later, figure } }
}

const write = (outstanding: number): LoadSpec => ({ kind: 'write', outstanding })

function besideLightClient(label: string, work: LoadSpec): Target {
  return ratio(`${label} beside a light client, against alone`, 0.9, 0.9, (results) =>
    pairedRatio(results.runs('quorate', work, true), results.runs('quorate', work, false), perSecond),
  )
}

/** Returns a target for `redis-benchmark` with 50 connections, which each send `pipeline` commands at once. */
function redisPort(label: string, kind: LoadKind, pipeline: number, bound: number): Target {
  const work = { kind, outstanding: 50 * pipeline, clients: 50 }
  return ratio(`Redis port, ${label}, against Redis`, bound, bound, against('redis', work, perSecond))
}

export const targets: readonly Target[] = [
  ratio('writes, 256 outstanding, against etcd', 4, 6, against('etcd', write(256), perSecond)),
  ratio('writes, 1,024 outstanding, against etcd', 8, 13, against('etcd', write(1_024), perSecond)),
  ratio(
    'linearizable reads, 256 outstanding, against etcd',
    12,
    20,
    against('etcd', { kind: 'read', outstanding: 256 }, perSecond),
  ),
  lower(
    'one write at a time, p50 against etcd',
    'x',
    1,
    0.65,
    against('etcd', write(1), ({ p50Ms }) => p50Ms),
  ),
  ratio('writes, 256 outstanding, against the ceiling', 0.6, 0.9, against('ceiling', write(256), perSecond)),
  ratio(
    'writes, 1,024 outstanding, against the ceiling',
    0.6,
    0.9,
    against('ceiling', write(1_024), perSecond),
  ),
  besideLightClient('one client', write(1_024)),
  besideLightClient('16 clients', { ...write(1_024), clients: 16 }),
  besideLightClient('a Redis pipeline', { kind: 'redis-pipeline', outstanding: 1_024 }),
  redisPort('SET', 'redis-set', 1, 0.3),
  redisPort('GET', 'redis-get', 1, 0.4),
  redisPort('SET with -P 16', 'redis-set', 16, 0.2),
  redisPort('GET with -P 16', 'redis-get', 16, 0.2),
  redisPort('INCR of one key', 'redis-incr', 1, 0.3),
  {
    label: 'shard downtime after kill -9 of its leader (first: median, then: p99)',
    unit: 's',
    better: 'lower',
    first: { bound: 1, figure: gap(median) },
    later: { bound: 1, figure: gap((gapsMs) => percentile(gapsMs, 0.99)) },
  },
  ratio('writes with 256 shards against 8', 0.6, 0.8, sizes({ shards: 256 }, { shards: 8, keys: 10_000 })),
  lower('CPU of a node with 1,000 idle shards', '% of a core', 3, 1, scalar('idle', 'cpuPercent')),
  ratio(
    'writes with 1,000,000 keys against 10,000',
    0.4,
    0.6,
    sizes({ keys: 1_000_000 }, { shards: 8, keys: 10_000 }),
  ),
  lower('restart time with 1,000,000 keys', 's', 5, 3, scalar('restart', 'restedSeconds')),
  lower('restart time after a kill during writes', 's', 5, 3, scalar('restart', 'writtenSeconds')),
]

export type Verdict = 'met' | 'not met' | 'not measured'

export function checkGoal(target: Target, goal: Goal, results: Results): Verdict {
  const figure = goal.figure(results)
  if (figure === null) return 'not measured'
  const met = target.better === 'higher' ? figure >= goal.bound : figure <= goal.bound
  return met ? 'met' : 'not met'
}
