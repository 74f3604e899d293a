// Sends transfers to a bank, and keeps the balances that the acknowledged transfers must have left.
import { xorshift32 } from '../../load/keys.ts'
import { sum } from '../../measurement.ts'

const OPENING_BALANCE = 1_000_000
const AMOUNT_MAX = 100

/** Accounts are numbered from 0. */
export interface Transfer {
  readonly from: number
  readonly to: number
  readonly amount: number
}

/** The accounts in one system, and the clients that reach them. */
export interface Bank {
  setBalance(account: number, balance: number): Promise<unknown>
  /** Resolves with NaN if the account is missing. */
  balanceOf(account: number): Promise<number>
  /** Reads and writes both accounts in one transaction of the given client. Resolves with the number of runs of its function. */
  transfer(client: number, transfer: Transfer): Promise<number>
  close(): Promise<unknown>
}

export interface TransferLoad {
  readonly callers: number
  readonly clients: number
  /** The transfers use the first accounts of the bank. At least 2. */
  readonly accounts: number
}

export interface TransferCounts {
  readonly transfers: number
  readonly runs: number
}

/** The number of calls in flight while accounts are opened or audited. */
const ACCOUNTS_AT_ONCE = 200

export class TransferLedger {
  readonly #bank: Bank
  readonly #balances: number[]
  readonly #draw: () => number

  constructor(bank: Bank, accounts: number, seed: number) {
    this.#bank = bank
    this.#balances = Array.from({ length: accounts }, () => OPENING_BALANCE)
    this.#draw = xorshift32(seed)
  }

  async openAccounts(): Promise<void> {
    await this.#mapAccounts((account) => this.#bank.setBalance(account, OPENING_BALANCE))
  }

  /** Each caller sends one transfer after the other until `isOver`. The transfers in flight then still end, and count. */
  async transferUntil(load: TransferLoad, isOver: () => boolean): Promise<TransferCounts> {
    const counts = { transfers: 0, runs: 0 }
    const repeat = async (client: number): Promise<void> => {
      do {
        const transfer = this.#drawTransfer(load.accounts)
        const runs = await this.#bank.transfer(client, transfer)
        this.#add(transfer.from, -transfer.amount)
        this.#add(transfer.to, transfer.amount)
        counts.transfers += 1
        counts.runs += runs
      } while (!isOver())
    }
    await Promise.all(Array.from({ length: load.callers }, (_, caller) => repeat(caller % load.clients)))
    return counts
  }

  /** Returns a message for each violation. The total alone would hide a transfer that was lost as a whole, or applied twice. */
  async audit(): Promise<string[]> {
    const stored = await this.#mapAccounts((account) => this.#bank.balanceOf(account))
    const [total, opened] = [sum(stored), stored.length * OPENING_BALANCE]
    const wrong = stored.filter((balance, account) => balance !== this.#balances[account]).length
    return [
      ...(total === opened ? [] : [`the accounts hold ${total} instead of ${opened}`]),
      ...(wrong === 0 ? [] : [`balances that differ from the acknowledged transfers: ${wrong}`]),
    ]
  }

  #drawTransfer(accounts: number): Transfer {
    const from = this.#draw() % accounts
    const to = (from + 1 + (this.#draw() % (accounts - 1))) % accounts
    return { from, to, amount: 1 + (this.#draw() % AMOUNT_MAX) }
  }

  #add(account: number, amount: number): void {
    this.#balances[account] = (this.#balances[account] ?? Number.NaN) + amount
  }

  async #mapAccounts<Value>(call: (account: number) => Promise<Value>): Promise<Value[]> {
    const accounts = [...this.#balances.keys()]
    const values: Value[] = []
    while (accounts.length > 0)
      values.push(...(await Promise.all(accounts.splice(0, ACCOUNTS_AT_ONCE).map(call))))
    return values
  }
}
