// Transfers with `stm()` of the npm package `etcd3`.
import assert from 'node:assert/strict'
import { waitFor } from '@quorate/harness'
import type { Etcd3, ISTMOptions } from 'etcd3'
import type { Bank } from './ledger.ts'

const ELECTION_TIMEOUT_MS = 60_000
/**
 * 1 is `Isolation.Serializable`, a `const enum` that cannot be imported. The default isolation conflicts for ever on two keys of different
 * revisions. The package sends the second read only after the first, whose revision it needs, and `prefetch` does not change that.
 */
// oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- The enum has no value at run time.
const STM_OPTIONS: Partial<ISTMOptions> = { isolation: 1, retries: Number.POSITIVE_INFINITY }

const keyOf = (account: number): string => `account:${account}`

/**
 * Connects only to the leader, which saves etcd a hop. With several hosts, the package picks a host for each request, and `stm()` fails with
 * "required revision is a future revision" when its second read reaches a member that lags.
 */
export async function connectEtcdBank(endpoints: readonly string[], clients: number): Promise<Bank> {
  const leader = await findLeader(endpoints)
  const all = await Promise.all(Array.from({ length: clients }, () => openClient(leader)))
  const clientOf = (client: number): Etcd3 => all[client] ?? assert.fail(`there is no client ${client}`)
  return {
    setBalance: (account, balance) => clientOf(0).put(keyOf(account)).value(balance).exec(),
    balanceOf: async (account) => (await clientOf(0).get(keyOf(account)).number()) ?? Number.NaN,
    transfer: async (client, { from, to, amount }) => {
      const [payer, payee] = [keyOf(from), keyOf(to)]
      const stm = clientOf(client).stm(STM_OPTIONS)
      let runs = 0
      await stm.transact(async (tx) => {
        runs += 1
        const [payerBalance, payeeBalance] = await Promise.all([
          tx.get(payer).number(),
          tx.get(payee).number(),
        ])
        await Promise.all([
          tx.put(payer).value((payerBalance ?? 0) - amount),
          tx.put(payee).value((payeeBalance ?? 0) + amount),
        ])
      })
      return runs
    },
    close: async () => all.forEach((client) => client.close()),
  }
}

/** Waits for an election, and returns the endpoint of the leader. */
async function findLeader(endpoints: readonly string[]): Promise<string> {
  const leader = await waitFor(async () => {
    const leads = await Promise.all(endpoints.map(isLeader))
    return endpoints[leads.indexOf(true)] ?? null
  }, ELECTION_TIMEOUT_MS)
  return leader ?? assert.fail('etcd has elected no leader')
}

async function isLeader(endpoint: string): Promise<boolean> {
  const client = await openClient(endpoint)
  try {
    const { header, leader } = await client.maintenance.status()
    return header.member_id === leader
  } finally {
    client.close()
  }
}

/** The package parses its protocol definitions when it is imported, which would delay the start of every other benchmark. */
async function openClient(endpoint: string): Promise<Etcd3> {
  const etcd3 = await import('etcd3')
  return new etcd3.Etcd3({ hosts: endpoint })
}
