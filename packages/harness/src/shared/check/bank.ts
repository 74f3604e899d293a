// Judges one bank of the workload `bank`: every run of a function sees a state that whole payments can leave, and each payment is applied
// as often as its call returned.
//
// A payment appends a line to the bank's ledger, which is a list, in the same commit. A payment without collections appends it to the
// slips of its paying account instead, which are a plain value. So the lines show how often each payment was applied, and they determine
// every balance. No check needs a search.
import { isDeepStrictEqual } from 'node:util'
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
  readonly id: number
  readonly from: string
  readonly to: string
  /** The amount that the call returned, or 0 if its outcome was `not-done`. It stays `unknown` if the caller crashes. */
  paid: number | 'unknown'
}

export type PaymentLine = readonly [payment: number, amount: number]

/** The lines that a reader has seen at one moment. The ledger only grows, so its size stands for its lines. */
export interface Books {
  readonly size: number
  /** Those of all accounts. */
  readonly slips: readonly PaymentLine[]
}

export const sumOf = (balances: Balances, accounts: readonly string[]): number =>
  accounts.reduce((sum, account) => sum + (balances.get(account) ?? 0), 0)

export class BankChecker {
  readonly violations: Violation[] = []
  readonly #payments: Payment[] = []
  readonly #name: string
  /** The lines of the ledger that any reader has seen, from its beginning. */
  readonly #ledger: PaymentLine[] = []
  /** Invariant: element `n` has the sums of the first `n` lines of `#ledger`. */
  readonly #sums: Balances[] = [new Map()]

  constructor(name: string) {
    this.#name = name
  }

  /** The ledger has at least this size from now on. */
  get knownSize(): number {
    return this.#ledger.length
  }

  /** Registers a payment. Call it before anything is sent. */
  begin(from: string, to: string): Payment {
    const payment: Payment = { id: this.#payments.length, from, to, paid: 'unknown' }
    this.#payments.push(payment)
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

  /** Records the ledger's lines from index `start` on, which must not exceed `knownSize`. They must agree with those of other readers. */
  checkRange(reader: string, start: number, lines: readonly PaymentLine[]): void {
    for (const [offset, line] of lines.entries()) {
      const at = start + offset
      const known = this.#ledger[at]
      if (known === undefined) {
        this.#ledger.push(line)
        this.#sums.push(this.#sumsAfter(at, [line]))
      } else if (!isDeepStrictEqual(line, known))
        this.report(`for ${reader}, line ${at} of the ledger is ${line.join()}, but it was ${known.join()}`)
    }
  }

  /** Checks that the lines add up to each balance that the reader has seen, unless nobody has read as many lines yet. */
  checkBooks(reader: string, balances: Balances, { size, slips }: Books): void {
    if (size > this.knownSize) return
    const sums = this.#sumsAfter(size, slips)
    for (const [account, found] of balances) {
      const due = sums.get(account) ?? 0
      if (found !== due)
        this.report(`for ${reader}, account ${account} has ${found}, but its lines add up to ${due}`)
    }
  }

  /** Checks the lines of payments that had ended before the books were read. By default these are all. */
  checkPayments({ size, slips }: Books, payments: readonly Payment[] = this.#payments): void {
    const ids = new Set(payments.map(({ id }) => id))
    const own = [...this.#ledger.slice(0, size), ...slips].filter(([id]) => ids.has(id))
    const linesById = Map.groupBy(own, ([id]) => id)
    for (const { id, paid } of payments) {
      const lines = linesById.get(id) ?? []
      const amount = lines[0]?.[1] ?? 0
      if (lines.length > 1) this.report(`payment ${id} was applied ${lines.length} times`)
      else if (paid !== 'unknown' && paid !== amount)
        this.report(`payment ${id} shows ${amount || 'nothing'}, but its call returned ${paid || 'nothing'}`)
    }
  }

  report(message: string): void {
    if (this.violations.length < VIOLATIONS_MAX) this.violations.push(violation(`${this.#name}: ${message}`))
  }

  /** Returns the balances that the first `size` lines of the ledger and the further lines leave. */
  #sumsAfter(size: number, further: readonly PaymentLine[]): Balances {
    const sums = new Map(this.#sums[size])
    for (const [id, amount] of further) {
      const payment = this.#payments[id]
      if (payment === undefined) this.report(`nobody has ordered payment ${id}`)
      else {
        sums.set(payment.from, (sums.get(payment.from) ?? 0) - amount)
        sums.set(payment.to, (sums.get(payment.to) ?? 0) + amount)
      }
    }
    return sums
  }
}
