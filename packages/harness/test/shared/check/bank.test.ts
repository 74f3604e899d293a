// The checker of the workload `bank` accepts what a correct store can show, and names each broken promise.
import { expect, it } from 'vitest'
import { ALL_ACCOUNTS, BankChecker, type Payment, receiptLine } from '../../../src/shared/check/bank.ts'

type Accounts = Readonly<Record<string, number>>

const empty: Accounts = Object.fromEntries(ALL_ACCOUNTS.map((account) => [account, 0]))
const messagesOf = ({ violations }: BankChecker): string[] => violations.map(({ message }) => message)

function viewFindings(seen: Accounts): string[] {
  const checker = new BankChecker('bank')
  checker.checkView('c1', new Map(Object.entries(seen)))
  return messagesOf(checker)
}

/** Judges one payment from a to b, of which the receipt has `amounts` and the accounts show `moved`. */
function ledgerFindings(paid: Payment['paid'], amounts: readonly number[], moved: number): string[] {
  const checker = new BankChecker('bank')
  const payment = Object.assign(checker.begin('a', 'b'), { paid })
  checker.checkLedger(
    new Map(Object.entries({ a: 0 - moved, b: moved })),
    new Map(amounts.length === 0 ? [] : [[payment.receipt, amounts.map(receiptLine).join('')]]),
  )
  return messagesOf(checker)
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

it('a payment is applied as its caller was told, and at most once if its outcome is unknown', () => {
  expect(ledgerFindings(5, [5], 5)).toEqual([])
  expect(ledgerFindings(0, [], 0)).toEqual([])
  expect(ledgerFindings('unknown', [], 0)).toEqual([])
  expect(ledgerFindings('unknown', [5], 5)).toEqual([])
  expect(ledgerFindings(5, [], 0)).toEqual([
    expect.stringContaining('shows nothing, but its caller was told 5'),
  ])
  expect(ledgerFindings(0, [5], 5)).toEqual([
    expect.stringContaining('shows 5, but its caller was told nothing'),
  ])
  for (const paid of [5, 'unknown'] as const)
    expect(ledgerFindings(paid, [5, 5], 10)).toEqual([expect.stringContaining('applied 2 times')])
})

it('a lost update is found even if the total is right', () => {
  expect(ledgerFindings(5, [5], 0)).toEqual([
    expect.stringContaining('account a has 0, but its receipts add up to -5'),
    expect.stringContaining('account b has 0, but its receipts add up to 5'),
  ])
})
