// The entries of a `transaction`, which a later one reads and changes.
import type { App } from '../app.ts'
import type { Row } from '../row.ts'

/** Returns the wallet's balance and the number of tickets, as they were before the purchase. */
const buy = ({ cache }: App): Promise<unknown> =>
  cache.transaction(async (tx) => {
    const [balance = 10, tickets = 0] = await Promise.all([
      tx.get<number>('{shop}wallet'),
      tx.get<number>('{shop}tickets'),
    ])
    const options = tickets === 0 ? { evict: false } : {}
    tx.set('{shop}wallet', balance - 3, options)
    tx.set('{shop}tickets', tickets + 1, options)
    return [balance, tickets]
  })

export const transaction: Row = {
  name: 'transaction',
  prefix: '{shop}',
  write: (writer) => buy(writer).then(() => buy),
  outcomes: { kept: [7, 1], lost: [10, 0] },
}
