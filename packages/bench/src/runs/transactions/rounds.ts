// Measures the rounds of one load, and condenses them to medians.
import process from 'node:process'
import { cpuMsOf, percentile } from '@quorate/harness'
import { pidsOf, type System } from '../../systems/system.ts'
import { advisory, atLeast, reportOnly, type Stat } from '../stat.ts'
import type { TransferLedger, TransferCounts, TransferLoad } from './ledger.ts'

export const BANK_SYSTEMS = ['quorate', 'etcd'] as const
export type BankSystem = (typeof BANK_SYSTEMS)[number]

export interface Side {
  readonly name: BankSystem
  readonly system: System
  readonly ledger: TransferLedger
}

export interface TransferRound extends TransferCounts {
  readonly elapsedMs: number
  readonly serverCpuMs: number
  readonly clientCpuMs: number
}

export async function measureRound(side: Side, load: TransferLoad, seconds: number): Promise<TransferRound> {
  const pids = pidsOf(side.system)
  const [serversBeforeMs, clientBefore, startedAtMs] = [cpuMsOf(pids), process.cpuUsage(), performance.now()]
  const counts = await side.ledger.transferUntil(
    load,
    () => performance.now() >= startedAtMs + seconds * 1_000,
  )
  const elapsedMs = performance.now() - startedAtMs
  const { user, system } = process.cpuUsage(clientBefore)
  return {
    ...counts,
    elapsedMs,
    serverCpuMs: cpuMsOf(pids) - serversBeforeMs,
    clientCpuMs: (user + system) / 1_000,
  }
}

export const rateOf = ({ transfers, elapsedMs }: TransferRound): number => (1_000 * transfers) / elapsedMs

/** The ratio is the median of the rounds' ratios, because the speed of a shared machine drifts. It needs both systems. */
export function statsOfRounds(
  rounds: ReadonlyMap<BankSystem, readonly TransferRound[]>,
  target: number,
): Stat[] {
  const stats = [...rounds].flatMap(([name, own]) => {
    const perTransfer = (figure: 'runs' | 'serverCpuMs' | 'clientCpuMs'): number =>
      median(own.map((round) => round[figure] / round.transfers))
    return [
      reportOnly(`${name}: transfers`, median(own.map(rateOf)), '/s'),
      reportOnly(`${name}: runs of the function per transfer`, perTransfer('runs'), ''),
      reportOnly(`${name}: CPU of all nodes per transfer`, 1_000 * perTransfer('serverCpuMs'), 'µs'),
      reportOnly(`${name}: CPU of the clients per transfer`, 1_000 * perTransfer('clientCpuMs'), 'µs'),
    ]
  })
  const [ours, theirs] = BANK_SYSTEMS.map((name) => rounds.get(name)?.map(rateOf))
  if (ours === undefined || theirs === undefined) return stats
  const ratio = median(ours.map((rate, round) => rate / (theirs[round] ?? Number.NaN)))
  return [...stats, advisory(atLeast('quorate divided by etcd', ratio, target, ''))]
}

const median = (values: readonly number[]): number => percentile(values, 0.5)
