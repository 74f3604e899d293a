// The checker of the workload `bank` accepts what a correct store can show, and names each broken promise.
import { expect, it } from 'vitest'
import { ALL_ACCOUNTS, BankChecker, type Payment, type PaymentLine } from '../../../src/shared/check/bank.ts'

type Accounts = Readonly<Record<string, number>>

const empty: Accounts = Object.fromEntries(ALL_ACCOUNTS.map((account) => [account, 0]))
const messagesOf = ({ violations }: BankChecker): string[] => violations.map(({ message }) => message)

function viewFindings(seen: Accounts): string[] {
  const checker = new BankChecker('bank')
  checker.checkView('c1', new Map(Object.entries(seen)))
  return messagesOf(checker)
}

/** Judges one payment from a to b, whose lines in the ledger have `amounts` and in the slips `slipped`. The accounts show `moved`. */
function ledgerFindings(
  paid: Payment['paid'],
  amounts: readonly number[],
  moved: number,
  slipped: readonly number[] = [],
): string[] {
  const checker = new BankChecker('bank')
  const { id } = Object.assign(checker.begin('a', 'b'), { paid })
  const lineOf = (amount: number): PaymentLine => [id, amount]
  const books = { size: amounts.length, slips: slipped.map(lineOf) }
  checker.checkRange('c1', 0, amounts.map(lineOf))
  checker.checkBooks('c1', new Map(Object.entries({ a: 0 - moved, b: moved })), books)
  checker.checkPayments(books)
  return messagesOf(checker)
}

/** Returns a checker that has seen a ledger with two payments from a to b, of 5 and of 2. */
function withTwoLines(): BankChecker {
  const checker = new BankChecker('bank')
  const lines = [5, 2].map((amount): PaymentLine => [checker.begin('a', 'b').id, amount])
  checker.checkRange('c1', 0, lines)
  return checker
}

it('a view of all accounts must sum to 0, and a view of some need not', () => {
  expect(viewFindings({ ...empty, a: -3, x: 3 })).toEqual([])
  expect(viewFindings({ a: -3 })).toEqual([])
  expect(viewFindings({ ...empty, a: -3 })).toEqual([expect.stringContaining('sum to -3, expected 0')])
})

it('one joint account may be overdrawn, but not both together', () => {
  expect(viewFindings({ x: -3, y: 3 })).toEqual([])
  expect(viewFindings({ x: -3 })).toEqual([])
  expect(viewFindings({ x: -3, y: 2 })).toEqual([expect.stringContaining('write skew')])
})

it('a payment is applied as its call returned, and at most once if its outcome is unknown', () => {
  expect(ledgerFindings(5, [5], 5)).toEqual([])
  expect(ledgerFindings(5, [], 5, [5])).toEqual([])
  expect(ledgerFindings(0, [], 0)).toEqual([])
  expect(ledgerFindings('unknown', [], 0)).toEqual([])
  expect(ledgerFindings('unknown', [5], 5)).toEqual([])
  expect(ledgerFindings(5, [], 0)).toEqual([
    expect.stringContaining('shows nothing, but its call returned 5'),
  ])
  expect(ledgerFindings(0, [5], 5)).toEqual([
    expect.stringContaining('shows 5, but its call returned nothing'),
  ])
  for (const paid of [5, 'unknown'] as const)
    expect(ledgerFindings(paid, [5, 5], 10)).toEqual([expect.stringContaining('applied 2 times')])
})

it('a lost update is found even if the total is right', () => {
  expect(ledgerFindings(5, [5], 0)).toEqual([
    expect.stringContaining('account a has 0, but its lines add up to -5'),
    expect.stringContaining('account b has 0, but its lines add up to 5'),
  ])
})

it('a balance must be that of the moment at which the reader saw the ledger', () => {
  const checker = withTwoLines()
  checker.checkBooks('c2', new Map([['b', 5]]), { size: 1, slips: [] })
  checker.checkBooks('c2', new Map([['b', 7]]), { size: 2, slips: [] })
  expect(messagesOf(checker)).toEqual([])
  checker.checkBooks('c2', new Map([['b', 7]]), { size: 1, slips: [] })
  expect(messagesOf(checker)).toEqual([expect.stringContaining('b has 7, but its lines add up to 5')])
})

it('all readers must see the same line at an index of the ledger', () => {
  const checker = withTwoLines()
  checker.checkRange('c2', 1, [[1, 2]])
  expect(messagesOf(checker)).toEqual([])
  checker.checkRange('c2', 1, [[0, 5]])
  expect(messagesOf(checker)).toEqual([
    expect.stringContaining('line 1 of the ledger is 0,5, but it was 1,2'),
  ])
})
