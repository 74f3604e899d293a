// The figures that `run transactions` prints.
import { expect, test } from 'vitest'
import { missedTargets } from '../../../src/runs/stat.ts'
import { type BankSystem, statsOfRounds, type TransferRound } from '../../../src/runs/transactions/rounds.ts'

const roundsAt = (...rates: number[]): TransferRound[] =>
  rates.map((rate) => ({
    transfers: 2 * rate,
    runs: 3 * rate,
    elapsedMs: 2_000,
    serverCpuMs: rate,
    clientCpuMs: rate / 2,
  }))

test('one system gets its medians, and no ratio', () => {
  const stats = statsOfRounds(new Map([['etcd', roundsAt(300, 100, 200)]]), 6)
  expect(stats.map(({ seen }) => seen)).toEqual(['200 /s', '1.5', '500 µs', '250 µs'])
})

test('the ratio is the median of the ratios within each round, and a missed target fails no run', () => {
  const rounds = new Map<BankSystem, TransferRound[]>([
    ['etcd', roundsAt(100, 200, 400)],
    ['quorate', roundsAt(500, 600, 3_200)],
  ])
  const stats = statsOfRounds(rounds, 6)
  expect(stats.at(-1)).toMatchObject({ what: 'quorate divided by etcd', seen: '5', target: { isMet: false } })
  expect(missedTargets(stats)).toEqual([])
})
