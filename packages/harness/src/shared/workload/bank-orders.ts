// The payments that the workload `bank` orders. A function of `transaction` and a Redis client can each carry out any of them.
import { type Balances, JOINT_ACCOUNTS, SINGLE_ACCOUNTS, sumOf } from '../check/bank.ts'
import type { SeededRandom } from '../seeded-random.ts'

const AMOUNT_MAX = 9

export interface Order {
  readonly from: string
  readonly to: string
  /** The accounts that the payer must read. Invariant: they include `from` and `to`. */
  readonly reads: readonly string[]
  /** The amount, or a function that derives it from the balances. If the amount is 0, nothing is written. */
  readonly amount: number | ((balances: Balances) => number)
}

export function drawOrder(random: SeededRandom): Order {
  const [from = '', to = ''] = random.shuffle(SINGLE_ACCOUNTS)
  const joint = random.pick(JOINT_ACCOUNTS)
  const amount = random.wholeBetween(1, AMOUNT_MAX)
  const withdrawal: Order = {
    from: joint,
    to,
    reads: [...JOINT_ACCOUNTS, to],
    amount: (balances) => Math.max(0, sumOf(balances, JOINT_ACCOUNTS)),
  }
  // An empty account is deleted, so that the next WATCH of it writes a placeholder.
  const closing: Order = { from, to, reads: [from, to], amount: (balances) => balances.get(from) ?? 0 }
  return random.pick<Order>([
    { from, to, reads: [from, to], amount },
    { from, to: joint, reads: [from, joint], amount },
    closing,
    closing,
    withdrawal,
    withdrawal,
  ])
}

export const amountOf = ({ amount }: Order, balances: Balances): number =>
  typeof amount === 'number' ? amount : amount(balances)

/** Returns the two accounts with their balances after the payment. */
export const balancesAfter = (order: Order, balances: Balances): [account: string, balance: number][] => [
  [order.from, (balances.get(order.from) ?? 0) - amountOf(order, balances)],
  [order.to, (balances.get(order.to) ?? 0) + amountOf(order, balances)],
]
