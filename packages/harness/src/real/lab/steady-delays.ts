// Makes a lab on one host resemble zones with cloud disks: for a whole run, every round trip between machines and every sync takes longer
// (docs/contributing/harness.md, "Steady delays"). The programs in the folder `delays` wrap each server, and need no root.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { endianness } from 'node:os'
import path from 'node:path'
import { UnsupportedEnvironmentError } from '../../shared/os/errors.ts'

const sources = path.resolve(import.meta.dirname, '../../../delays')
const NS_PER_MS = 1_000_000

/** The only port that is delayed, so that clients stay close to every server. */
export const PEER_PORT = 'peer'

export interface SteadyDelays {
  /** Added to each round trip between two machines, half of it in each direction. */
  readonly roundTripMs: number
  /** Added to each call of fsync and fdatasync. */
  readonly syncMs: number
}

export const noDelays: SteadyDelays = { roundTripMs: 0, syncMs: 0 }

export const hasDelays = ({ roundTripMs, syncMs }: SteadyDelays): boolean => roundTripMs > 0 || syncMs > 0

/** The relay in front of a machine's peer port. */
export interface Relay {
  readonly host: string
  readonly port: number
  readonly serverPort: number
}

interface DelayCount {
  readonly count: number
  readonly totalMs: number
}

/** What was really delayed so far: the pieces of data in either direction, and the syncs. */
export type DelayCounts = Readonly<Record<'chunks' | 'syncs', DelayCount>>

type Program = 'delay-port' | 'delay-syncs'

/** The part of a machine that the counts belong to. */
interface Logged {
  readonly logFile: string
}

export const logFileOf = (directory: string, machine: string): string =>
  path.join(directory, `${machine}.log`)

const counterFileOf = (logFile: string, program: Program): string => path.resolve(`${logFile}.${program}`)

/**
 * Returns the command prefix that runs a machine's server with the delays.
 * @throws UnsupportedEnvironmentError if this system cannot delay them.
 */
export function delayPrefix(
  directory: string,
  machine: string,
  { roundTripMs, syncMs }: SteadyDelays,
  relay: Relay | null,
): string[] {
  const wrapper = (program: Program, delayMs: number, ...rest: (string | number)[]): string[] => [
    compiled(program, directory),
    counterFileOf(logFileOf(directory, machine), program),
    ...[Math.round(delayMs * NS_PER_MS), ...rest].map(String),
  ]
  return [
    ...(relay === null
      ? []
      : wrapper('delay-port', roundTripMs / 2, relay.host, relay.port, relay.serverPort)),
    ...(syncMs === 0 ? [] : wrapper('delay-syncs', syncMs)),
  ]
}

/** Adds up the counts of the machines. */
export function delayCountsOf(machines: readonly Logged[]): DelayCounts {
  const sum = (program: Program): DelayCount =>
    machines
      .map(({ logFile }) => readCounters(counterFileOf(logFile, program)))
      .reduce((all, one) => ({ count: all.count + one.count, totalMs: all.totalMs + one.totalMs }), nothing)
  return { chunks: sum('delay-port'), syncs: sum('delay-syncs') }
}

const nothing: DelayCount = { count: 0, totalMs: 0 }

/** Returns the mean delays between two readings. A delay is NaN if nothing was delayed. */
export function meanDelays(
  after: DelayCounts,
  before: DelayCounts = { chunks: nothing, syncs: nothing },
): SteadyDelays {
  const meanMs = (kind: keyof DelayCounts): number =>
    (after[kind].totalMs - before[kind].totalMs) / (after[kind].count - before[kind].count)
  return { roundTripMs: 2 * meanMs('chunks'), syncMs: meanMs('syncs') }
}

/** Reads `struct counters` of delays/helper.h. The file is missing or empty until its program has started. */
function readCounters(file: string): DelayCount {
  const bytes = existsSync(file) ? readFileSync(file) : null
  if (bytes === null || bytes.length === 0) return nothing
  const at = (offset: number): number => Number(bytes[`readBigUInt64${endianness()}`](offset))
  return { count: at(0), totalMs: at(8) / NS_PER_MS }
}

/** Compiles a program into the lab's directory, unless it is there already. Returns its path. */
function compiled(program: Program, directory: string): string {
  const file = path.resolve(directory, program)
  if (existsSync(file)) return file
  if (process.platform !== 'linux') throw new UnsupportedEnvironmentError('delays need Linux')
  mkdirSync(directory, { recursive: true })
  mustRun('delays need a C compiler, such as that of gcc and libc6-dev', 'cc', [
    '-O2',
    '-o',
    file,
    path.join(sources, `${program}.c`),
  ])
  // A container may forbid the filter. Find that out now, because a server would only fail to start.
  if (program === 'delay-syncs')
    mustRun('delayed syncs need seccomp and Linux 5.5', file, [`${file}.trial`, '0', 'sync', file])
  return file
}

/** @throws an `UnsupportedEnvironmentError` that starts with `need`, if the program fails. */
export function mustRun(need: string, program: string, words: readonly string[]): void {
  const { status, error, stderr } = spawnSync(program, words, { encoding: 'utf8' })
  if (status !== 0) throw new UnsupportedEnvironmentError(`${need}: ${error?.message ?? stderr.trim()}`)
}
