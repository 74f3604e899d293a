// Bank transfers that change several keys atomically. One account gains the amount that another loses, so the total must stay constant
// under any fault.
import type { Cache, Change } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { checkBank, checkTotal, type Transfer } from '../check/transfers.ts'
import { type Violation, violationsOf } from '../check/violation.ts'
import type { Operation } from '../history/history.ts'
import { cacheOf } from './cache-of.ts'
import type { Step, Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

const BANKS = 4
const ACCOUNTS = 5
const AMOUNT_MAX = 100

interface Balance {
  readonly key: string
  readonly value: number
  /** 0 for an account that has never been written. */
  readonly version: number
}

export const transfers: Workload = {
  name: 'transfers',
  about: 'transactional transfers between accounts; the total must not change',
  needs: ['quorate'],
  start: async (context) => {
    const violations: Violation[] = []
    let proved = 0
    const done: (Transfer & { readonly bank: number })[] = []
    const step: Step = async (worker) => {
      const { client, clock, random } = worker
      const bank = random.below(BANKS)
      const balances = await balancesOf(worker, bank)
      if (balances === null) return
      const from = random.below(ACCOUNTS)
      const amount = random.below(AMOUNT_MAX)
      const gains = balances.map((_, at) =>
        at === from ? -amount : at === (from + 1) % ACCOUNTS ? amount : 0,
      )
      try {
        const changes = balances.map((balance, at) => changeOf(balance, gains[at] ?? 0))
        const result = await cacheOf(client).transact(changes)
        // Only an applied transaction proves that no version changed, and thus that the separate reads form a consistent snapshot.
        if (!result.applied) return
        proved += 1
        const keys = balances.filter((_, at) => gains[at] !== 0).map(({ key }) => key)
        if (keys.length > 0) done.push({ bank, keys, lastVersion: result.version, returnMs: clock.nowMs() })
        violations.push(...checkBalances(bank, balances))
      } catch (error) {
        if (!(error instanceof QuorateError)) throw error
      }
    }
    const clients = await context.repeat('transfer', step, {
      bursts: { keys: (random) => keysOf(random.below(BANKS)) },
    })
    return {
      stop: () => clients.stop(),
      judge: () =>
        clients.once(async ({ client }) => {
          for (let bank = 0; bank < BANKS; bank += 1) {
            const keys = keysOf(bank)
            const reads = clients.history.filter(({ key }) => keys.includes(key))
            violations.push(
              ...checkBank(
                reads,
                done.filter((transfer) => transfer.bank === bank),
              ),
            )
            violations.push(...checkBalances(bank, await finalBalances(cacheOf(client), bank)))
          }
          return violations
        }),
      lacks: () => requireCoverage(proved > 0, 'transfers', 'no transaction was applied'),
    }
  },
}

const keysOf = (bank: number): string[] =>
  Array.from({ length: ACCOUNTS }, (_, account) => `{bank-${bank}}${account}`)

/** Rereads the balances until they form a consistent snapshot, because a transfer with an unknown outcome may still be applied. */
async function finalBalances(cache: Cache, bank: number): Promise<Balance[]> {
  for (;;) {
    const entries = await Promise.all(keysOf(bank).map((key) => cache.getEntry<number>(key)))
    const balances = keysOf(bank).map((key, at) => ({
      key,
      value: entries[at]?.value ?? 0,
      version: entries[at]?.version ?? 0,
    }))
    const { applied } = await cache.transact(balances.map((balance) => changeOf(balance, 0)))
    if (applied) return balances
  }
}

/** Resolves with null if one of the accounts could not be read. */
async function balancesOf({ run }: Worker, bank: number): Promise<Balance[] | null> {
  const reads = await Promise.all(keysOf(bank).map((key) => run({ f: 'get', key })))
  return reads.every(({ type }) => type === 'ok') ? reads.map(balanceIn) : null
}

const balanceIn = ({ key, seen }: Operation): Balance => ({
  key,
  value: Number(seen?.value ?? 0),
  version: seen?.version ?? 0,
})

function changeOf({ key, value, version }: Balance, gain: number): Change {
  const condition = version === 0 ? { ifAbsent: true } : { ifVersion: version }
  return gain === 0
    ? { op: 'check', key, ...condition }
    : { op: 'set', key, value: value + gain, ...condition }
}

function checkBalances(bank: number, balances: readonly Balance[]): Violation[] {
  const messages = checkTotal(new Map(balances.map(({ key, value }) => [key, value])))
  return messages.map((message) => violationsOf('transfers')(`in bank ${bank}, ${message}`))
}
