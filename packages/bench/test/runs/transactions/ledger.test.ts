// The callers and the audit of `run transactions`, on banks in memory with and without faults.
import { expect, test } from 'vitest'
import { type Bank, TransferLedger, type Transfer } from '../../../src/runs/transactions/ledger.ts'

const ACCOUNTS = 450
const LOAD = { callers: 50, clients: 5, accounts: 10 }
const TRANSFERS = 500

/** Moves money, or fails to. `add` changes one balance. */
type Commit = (transfer: Transfer, add: (account: number, amount: number) => void, number: number) => void

const commitOnce: Commit = ({ from, to, amount }, add) => {
  add(from, -amount)
  add(to, amount)
}

async function transferWith(commit: Commit) {
  const balances = new Map<number, number>()
  const calls: (Transfer & { client: number })[] = []
  const add = (account: number, amount: number): void =>
    void balances.set(account, (balances.get(account) ?? Number.NaN) + amount)
  const bank: Bank = {
    setBalance: async (account, balance) => balances.set(account, balance),
    balanceOf: async (account) => balances.get(account) ?? Number.NaN,
    transfer: async (client, transfer) => {
      commit(transfer, add, calls.push({ ...transfer, client }))
      return 3
    },
    close: async () => {},
  }
  const ledger = new TransferLedger(bank, ACCOUNTS, 1)
  await ledger.openAccounts()
  const counts = await ledger.transferUntil(LOAD, () => calls.length >= TRANSFERS)
  return { ledger, balances, calls, counts }
}

test('every transfer and every run of its function counts, and a correct bank passes the audit', async () => {
  const { ledger, calls, counts } = await transferWith(commitOnce)
  expect(counts).toEqual({ transfers: calls.length, runs: 3 * calls.length })
  expect(await ledger.audit()).toEqual([])
})

test('transfers use all clients and all accounts of the load, and never the same account twice', async () => {
  const { calls } = await transferWith(commitOnce)
  const accounts = new Set(Array.from({ length: LOAD.accounts }, (_, account) => account))
  expect(new Set(calls.map(({ client }) => client)).size).toBe(LOAD.clients)
  expect(new Set(calls.map(({ from }) => from))).toEqual(accounts)
  expect(new Set(calls.map(({ to }) => to))).toEqual(accounts)
  expect(calls.filter(({ from, to }) => from === to)).toEqual([])
})

test('the audit finds money that one transfer has destroyed', async () => {
  const { ledger } = await transferWith((transfer, add, number) =>
    number === 7 ? add(transfer.from, -transfer.amount) : commitOnce(transfer, add, number),
  )
  expect(await ledger.audit()).toEqual([
    expect.stringMatching(/^the accounts hold \d+ instead of \d+$/),
    'balances that differ from the acknowledged transfers: 1',
  ])
})

test.each([0, 2])(
  'the audit finds a transfer that applied %i times, which keeps the total',
  async (times) => {
    const { ledger } = await transferWith((transfer, add, number) =>
      commitOnce({ ...transfer, amount: transfer.amount * (number === 7 ? times : 1) }, add, number),
    )
    expect(await ledger.audit()).toEqual(['balances that differ from the acknowledged transfers: 2'])
  },
)

test('the audit finds a missing account that no transfer has used', async () => {
  const { ledger, balances } = await transferWith(commitOnce)
  balances.delete(ACCOUNTS - 1)
  expect(await ledger.audit()).toContain('balances that differ from the acknowledged transfers: 1')
})
