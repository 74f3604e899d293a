// The Redis client of the workload `bank`. It pays with MULTI, or with WATCH and MULTI, at the plain port.
import { ALL_ACCOUNTS, type BankChecker, type PaymentLine } from '../check/bank.ts'
import type { PlainPorts } from '../store/store.ts'
import { LEDGER } from './bank-reader.ts'
import { amountOf, balancesAfter, drawOrder, type Order } from './bank-orders.ts'
import { endOf, PlainPortClient, type SentPipeline, valuesIn } from './plain-port-client.ts'
import type { Argv } from './program-calls.ts'
import type { Worker } from './worker.ts'

/** A WATCH lasts this long on average, so that functions meet its placeholders. */
const WATCH_MS_MEAN = 15

export class RedisPayer {
  readonly counts = { 'payments by MULTI': 0, 'payments by WATCH': 0, 'missing accounts watched': 0 }
  readonly #client: PlainPortClient
  readonly #database: number
  readonly #prefix: string
  readonly #checker: BankChecker

  constructor(ports: PlainPorts, database: number, prefix: string, checker: BankChecker) {
    this.#client = new PlainPortClient(ports, (reply) =>
      checker.report(`a command that Redis runs got ${reply}`),
    )
    this.#database = database
    this.#prefix = prefix
    this.#checker = checker
  }

  async pay(worker: Worker): Promise<void> {
    const order = drawOrder(worker.random)
    const { from, to, amount } = order
    if (typeof amount !== 'number') return this.#payWatching(worker, order)
    const writes = [
      ['DECRBY', this.#prefix + from, amount],
      ['INCRBY', this.#prefix + to, amount],
    ]
    if (await this.#commit(worker, order, amount, writes)) this.counts['payments by MULTI'] += 1
  }

  close(): void {
    this.#client.close()
  }

  async #payWatching(worker: Worker, order: Order): Promise<void> {
    // A watch of all accounts seldom commits, but leaves more placeholders.
    const accounts = worker.random.chance(0.5) ? ALL_ACCOUNTS : order.reads
    const keys = accounts.map((account) => this.#prefix + account)
    const watch = await this.#send(worker, 'WATCH', [
      ['WATCH', ...keys],
      ['MGET', ...keys],
    ])
    // The next payment on this connection must not inherit a part of the watch.
    if (watch.operation.type !== 'ok') return watch.connection?.close()
    const values = valuesIn(watch.replies.at(-1))
    const balances = new Map(accounts.map((account, at) => [account, Number(values[at])]))
    this.#checker.checkView(`the MGET of ${worker.name}`, balances)
    if (values.includes(null)) this.counts['missing accounts watched'] += 1
    await worker.clock.sleep(worker.random.exponential(WATCH_MS_MEAN))
    const amount = amountOf(order, balances)
    if (amount === 0) return void (await this.#send(worker, 'UNWATCH', [['UNWATCH']], watch))
    const writes = balancesAfter(order, balances).map(([account, balance]) =>
      balance === 0 ? ['DEL', this.#prefix + account] : ['SET', this.#prefix + account, balance],
    )
    if (await this.#commit(worker, order, amount, writes, watch)) this.counts['payments by WATCH'] += 1
  }

  /** Resolves with true if the payment was acknowledged. */
  async #commit(
    worker: Worker,
    { from, to }: Order,
    amount: number,
    writes: readonly Argv[],
    after?: SentPipeline,
  ): Promise<boolean> {
    const payment = this.#checker.begin(from, to)
    const line = JSON.stringify([payment.id, amount] satisfies PaymentLine)
    const { replies } = await this.#send(
      worker,
      `payment-${payment.id}`,
      [['MULTI'], ...writes, ['RPUSH', this.#prefix + LEDGER, line], ['EXEC']],
      after,
    )
    const executed = replies.at(-1)
    if (executed === 'nil list' || endOf(executed) === 'refused') payment.paid = 0
    else if (endOf(executed) === 'done') payment.paid = amount
    return payment.paid === amount
  }

  #send(
    worker: Worker,
    argument: string,
    commands: readonly Argv[],
    after?: SentPipeline,
  ): Promise<SentPipeline> {
    const pipeline = { database: this.#database, commands, after }
    return this.#client.send(worker, { f: 'set', key: this.#prefix, argument }, pipeline)
  }
}
