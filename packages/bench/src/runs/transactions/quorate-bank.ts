// Transfers with `transaction`, in a keyspace of one database.
import assert from 'node:assert/strict'
import { connect } from '@quorate/client'
import type { Bank } from './ledger.ts'

/** The longest timeout that the client accepts, because `stm()` has no deadline either. */
const TIMEOUT_MS = 60_000

export async function connectQuorateBank(endpoints: readonly string[], clients: number): Promise<Bank> {
  const caches = await Promise.all(
    Array.from({ length: clients }, () => connect(endpoints, { timeout: TIMEOUT_MS })),
  )
  const views = caches.map((cache) => {
    const database = cache.database(0)
    return { database, accounts: database.keyspace<number>('account:') }
  })
  const viewOf = (client: number) => views[client] ?? assert.fail(`there is no client ${client}`)
  return {
    setBalance: (account, balance) => viewOf(0).accounts.set(`${account}`, balance),
    balanceOf: async (account) => (await viewOf(0).accounts.get(`${account}`)) ?? Number.NaN,
    transfer: async (client, { from, to, amount }) => {
      const { database, accounts } = viewOf(client)
      const [payer, payee] = [`${from}`, `${to}`]
      let runs = 0
      await database.transaction(async (tx) => {
        runs += 1
        const [payerBalance, payeeBalance] = await Promise.all([
          tx.get(accounts, payer),
          tx.get(accounts, payee),
        ])
        tx.set(accounts, payer, (payerBalance ?? 0) - amount)
        tx.set(accounts, payee, (payeeBalance ?? 0) + amount)
      })
      return runs
    },
    close: () => Promise.all(caches.map((cache) => cache.close())),
  }
}
