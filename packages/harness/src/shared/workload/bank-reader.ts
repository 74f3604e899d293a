// The reads of one run of a function of the workload `bank`. They are checked after each round, so that a discarded run is checked too.
import type { List, Transaction } from '@quorate/client'
import { ALL_ACCOUNTS, type BankChecker, type PaymentLine } from '../check/bank.ts'
import type { Worker } from './worker.ts'

export const LEDGER = 'ledger'
/** A function pauses this long on average after a round of reads, so that others write meanwhile. */
const PAUSE_MS_MEAN = 3

export const slipsOf = (account: string): string => `slips-${account}`

/** A bank as one client reaches it. */
export interface OpenedBank {
  readonly prefix: string
  readonly checker: BankChecker
  readonly ledger: List<PaymentLine>
}

/** The name of an account, or a read of the ledger: its size, or its lines from an index on. */
export type BankRead = string | { readonly start: number | 'size' }

export class BankReader {
  readonly balances: Map<string, number> = new Map()
  /** Null until `readSlips` has ended. */
  slips: readonly PaymentLine[] | null = null
  /** The size of the ledger. Null until it has been read. */
  size: number | null = null
  readonly #worker: Worker
  readonly #bank: OpenedBank
  readonly #tx: Transaction

  constructor(worker: Worker, bank: OpenedBank, tx: Transaction) {
    this.#worker = worker
    this.#bank = bank
    this.#tx = tx
  }

  /** Reads neighbouring accounts in rounds of random sizes. Each read of the ledger has a round of its own. */
  async read(reads: readonly BankRead[]): Promise<void> {
    const { random, clock } = this.#worker
    const { checker } = this.#bank
    for (let at = 0; at < reads.length;) {
      const next = reads.slice(at, at + random.wholeBetween(1, 3))
      const round = next.every((read) => typeof read === 'string') ? next : next.slice(0, 1)
      at += round.length
      await Promise.all(
        round.map((read) =>
          typeof read === 'string' ? this.#readAccount(read) : this.#readLedger(read.start),
        ),
      )
      const { balances, size, slips } = this
      checker.checkView(this.#name, balances)
      if (size !== null && slips !== null) checker.checkBooks(this.#name, balances, { size, slips })
      await clock.sleep(random.exponential(PAUSE_MS_MEAN))
    }
  }

  async readSlips(accounts: readonly string[] = ALL_ACCOUNTS): Promise<void> {
    const keys = accounts.map((account) => this.#bank.prefix + slipsOf(account))
    const found = await Promise.all(keys.map((key) => this.#tx.get<PaymentLine[]>(key)))
    this.slips = found.flatMap((lines) => lines ?? [])
  }

  get #name(): string {
    const { name, clock } = this.#worker
    return `a function of ${name} at ${clock.nowMs().toFixed(2)} ms`
  }

  async #readAccount(account: string): Promise<void> {
    const { prefix, checker } = this.#bank
    const entry = await this.#tx.getEntry<number>(prefix + account)
    // Only a placeholder has a deadline. An account that inherited it would lose its money long after the run.
    if (entry?.expiresAt !== undefined) checker.report(`account ${account} has a deadline`)
    this.balances.set(account, entry?.value ?? 0)
  }

  async #readLedger(start: number | 'size'): Promise<void> {
    const size = await (start === 'size' ? this.#tx.on(this.#bank.ledger).size() : this.#readLines(start))
    if (size !== (this.size ?? size))
      this.#bank.checker.report(`for ${this.#name}, the ledger has ${this.size} lines, and then ${size}`)
    this.size = size
  }

  /** Resolves with the size of the ledger. */
  async #readLines(start: number): Promise<number> {
    const { ledger, checker } = this.#bank
    const lines = await this.#tx.on(ledger).range(start, -1)
    checker.checkRange(this.#name, start, lines)
    return start + lines.length
  }
}
