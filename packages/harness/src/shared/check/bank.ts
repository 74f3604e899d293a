// Judges one bank of the workload `bank`: every run of a function sees a state that whole payments can leave, and each payment is applied
// as often as its caller was told.
//
// A payment appends its amount to a receipt of its own, in the same commit. So the receipts show how often each payment was applied, and
// they determine every balance. No check needs a search.
import { checkTotal } from './transfers.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('bank')
/** One wrong commit usually spoils every later read, so only the first violations are kept. */
const VIOLATIONS_MAX = 5

/** These accounts may have any balance. */
export const SINGLE_ACCOUNTS: readonly string[] = ['a', 'b', 'c', 'd']
/** One of these accounts may be overdrawn, but not both together. A withdrawal reads both and writes one, which invites write skew. */
export const JOINT_ACCOUNTS: readonly string[] = ['x', 'y']
export const ALL_ACCOUNTS: readonly string[] = [...SINGLE_ACCOUNTS, ...JOINT_ACCOUNTS]

/** The accounts that a reader has seen at one moment. An account without an entry has 0. */
export type Balances = ReadonlyMap<string, number>

export interface Payment {
  /** The name of its receipt. */
  readonly receipt: string
  readonly from: string
  readonly to: string
  /** The amount that the caller was told, or 0 if it was told that nothing was done. It stays `unknown` if the caller crashes. */
  paid: number | 'unknown'
}

/** Returns the text that a payment appends to its receipt. */
export const receiptLine = (amount: number): string => `${amount};`

export const sumOf = (balances: Balances, accounts: readonly string[]): number =>
  accounts.reduce((sum, account) => sum + (balances.get(account) ?? 0), 0)

export class BankChecker {
  readonly violations: Violation[] = []
  readonly payments: Payment[] = []
  readonly #name: string

  constructor(name: string) {
    this.#name = name
  }

  /** Registers a payment. Call it before anything is sent. */
  begin(from: string, to: string): Payment {
    const payment: Payment = { receipt: `receipt-${this.payments.length}`, from, to, paid: 'unknown' }
    this.payments.push(payment)
    return payment
  }

  /** Checks each invariant whose accounts the reader has seen. */
  checkView(reader: string, balances: Balances): void {
    const hasSeen = (accounts: readonly string[]): boolean => accounts.every((one) => balances.has(one))
    if (hasSeen(ALL_ACCOUNTS))
      for (const message of checkTotal(balances)) this.report(`for ${reader}, ${message}`)
    const joint = sumOf(balances, JOINT_ACCOUNTS)
    if (hasSeen(JOINT_ACCOUNTS) && joint < 0)
      this.report(`write skew: for ${reader}, the joint accounts sum to ${joint}`)
  }

  /** Checks a receipt that was read after its payment had ended, and returns the amounts in it. */
  checkReceipt({ receipt, paid }: Payment, text: string = ''): number[] {
    const amounts = text.split(';').slice(0, -1).map(Number)
    if (amounts.length > 1) this.report(`the payment of ${receipt} was applied ${amounts.length} times`)
    else if (paid !== 'unknown' && paid !== (amounts[0] ?? 0))
      this.report(`${receipt} shows ${amounts[0] ?? 'nothing'}, but its caller was told ${paid || 'nothing'}`)
    return amounts
  }

  /** Checks the last state. `receipts` has the text of each receipt that exists, from the same moment as `balances`. */
  checkLedger(balances: Balances, receipts: ReadonlyMap<string, string | undefined>): void {
    const expected = new Map<string, number>()
    for (const payment of this.payments)
      for (const amount of this.checkReceipt(payment, receipts.get(payment.receipt))) {
        expected.set(payment.from, (expected.get(payment.from) ?? 0) - amount)
        expected.set(payment.to, (expected.get(payment.to) ?? 0) + amount)
      }
    for (const account of ALL_ACCOUNTS) {
      const [found, due] = [balances.get(account) ?? 0, expected.get(account) ?? 0]
      if (found !== due) this.report(`account ${account} has ${found}, but its receipts add up to ${due}`)
    }
  }

  report(message: string): void {
    if (this.violations.length < VIOLATIONS_MAX) this.violations.push(violation(`${this.#name}: ${message}`))
  }
}
