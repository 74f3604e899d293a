// Clients move money with `transaction`, and audit the accounts over several rounds of reads. One bank is a database, in which a Redis
// client pays too, and the other is a hash tag. `../check/bank.ts` judges each bank.
import type { Cache, OperationOptions, RedisDatabase, Transaction } from '@quorate/client'
import { QuorateError, slotOf } from '@quorate/protocol'
import { isDeepStrictEqual } from 'node:util'
import { ALL_ACCOUNTS, type Balances, BankChecker, type Payment, receiptLine } from '../check/bank.ts'
import type { Finding, Violation } from '../check/violation.ts'
import type { Operation } from '../history/history.ts'
import { unanswered } from '../store/client.ts'
import type { PlainPorts } from '../store/store.ts'
import { RedisPayer } from './bank-at-port.ts'
import { amountOf, balancesAfter, drawOrder, type Order } from './bank-orders.ts'
import { cacheOf } from './cache-of.ts'
import type { Clients } from './clients.ts'
import { answered, outcomeOfError, PINNED_DATABASE, storedKey, untilAnswered } from './program-calls.ts'
import { selectedNumberOf } from './tenant.ts'
import type { OperationSpec, Worker } from './worker.ts'
import { type Load, requireCoverage, type Tally, type Workload, type WorkloadContext } from './workload.ts'

const NAME = 'bank'
const PREFIX = 'bank:'
/** The stored database of each bank, and the prefix of its keys. Database 0 holds the client's own keys. */
const PLACES = [
  { database: PINNED_DATABASE, prefix: PREFIX },
  // The nemesis `slots` moves the lower half of a shard's slots, and this tag has slot 229.
  { database: 0, prefix: `${PREFIX}{key-1}` },
] as const
const THINK_MS = 20
/** A function pauses this long on average after a round of reads, so that others write meanwhile. */
const PAUSE_MS_MEAN = 3
const AUDIT_PROBABILITY = 0.3
const THROW_PROBABILITY = 0.05
/** Few faults strike during a commit, so some callers abort about then. Their commits have an unknown outcome, and most are applied. */
const ABORT_PROBABILITY = 0.15
const ABORT_MS_MEAN = 1
/** Some calls have so little time that their deadline ends them. */
const HURRY_PROBABILITY = 0.25
const HURRIED_MS = [2, 200] as const
/** No fault explains these errors. A conflict must start the function over, and never reach the caller. */
const UNEXPECTED_CODE = /_INVALID$|^WRONG_TYPE$|^CONFLICT$|^MIXED_VERSIONS$/

/** The exception of a function that throws on purpose. */
class Cancelled extends Error {}

interface Bank {
  readonly database: number
  readonly prefix: string
  readonly checker: BankChecker
  /** The number of functions that have committed a payment. */
  commits: number
  /** The latest of those payments. */
  latest: Payment | null
}

export const bank: Workload = {
  name: NAME,
  about: 'payments and audits with `transaction`, beside MULTI and WATCH; the total must not change',
  needs: ['quorate', 'plain-port'],
  hasShortTimeouts: true,
  simulated: {
    share: 0,
    clients: 3,
    isExclusive: true,
    readsChanges: true,
    programSlots: PLACES.map(({ database, prefix }) => slotOf(storedKey(database, prefix))),
    keyPrefixes: [PREFIX],
  },
  start: (context) => {
    if (context.plainPorts === undefined) throw new Error(`the workload ${NAME} needs the plain Redis port`)
    return new BankLoad(context, context.plainPorts).start()
  },
}

class BankLoad implements Load {
  readonly #context: WorkloadContext
  readonly #banks: readonly Bank[]
  readonly #redis: RedisPayer
  readonly #counts = {
    'audits by functions': 0,
    'runs of audits discarded': 0,
    'runs of payments discarded': 0,
    'payments with an unknown outcome': 0,
  }
  #clients: Clients[] = []

  constructor(context: WorkloadContext, ports: PlainPorts) {
    const [inDatabase, inTag] = [openBank('database', PLACES[0]), openBank('hash tag', PLACES[1])]
    this.#context = context
    this.#banks = [inDatabase, inTag]
    this.#redis = new RedisPayer(ports, 0, inDatabase.prefix, inDatabase.checker)
  }

  async start(): Promise<this> {
    const context = this.#context
    const thinkMs = THINK_MS / context.slowdown
    this.#clients = await Promise.all([
      // With two workers, the functions of one client conflict too. The bursts fill near caches, which no function may read.
      context.repeat('functions', (worker) => this.#step(worker), {
        workers: 2,
        thinkMs,
        bursts: { keys: (random) => nativeAccountsOf(random.pick(this.#banks)) },
      }),
      context.repeat('redis', (worker) => this.#redis.pay(worker), { count: 2, thinkMs }),
    ])
    return this
  }

  async stop(): Promise<void> {
    await Promise.all(this.#clients.map((clients) => clients.stop()))
    this.#redis.close()
  }

  async judge(): Promise<Violation[]> {
    await this.#clients[0]?.once(async (worker) => {
      for (const one of this.#banks) await untilAnswered(worker, () => this.#checkLedger(worker, one))
    })
    return this.#banks.flatMap(({ checker }) => checker.violations)
  }

  lacks(): Finding[] {
    const counts = this.#counts
    const redis = this.#redis.counts
    const discarded = counts['runs of audits discarded'] + counts['runs of payments discarded']
    return [
      ...this.#banks.flatMap(({ commits, prefix }) =>
        requireCoverage(commits > 0, NAME, `no function committed a payment in ${prefix}`),
      ),
      ...requireCoverage(counts['audits by functions'] > 0, NAME, 'no audit was answered'),
      ...requireCoverage(discarded > 0, NAME, 'no function met a conflict'),
      ...requireCoverage(redis['payments by MULTI'] > 0, NAME, 'no MULTI was acknowledged'),
    ]
  }

  tally(): Tally {
    const [inDatabase = 0, inTag = 0] = this.#banks.map(({ commits }) => commits)
    return {
      'payments by functions in a database': inDatabase,
      'payments by functions in a hash tag': inTag,
      ...this.#counts,
      ...this.#redis.counts,
    }
  }

  #step(worker: Worker): Promise<unknown> {
    const { random } = worker
    const one = random.pick(this.#banks)
    const options = random.chance(HURRY_PROBABILITY) ? { timeout: random.wholeOfAnyScale(...HURRIED_MS) } : {}
    return random.chance(AUDIT_PROBABILITY)
      ? this.#audit(worker, one, options)
      : this.#pay(worker, one, drawOrder(random), options)
  }

  async #pay(worker: Worker, one: Bank, order: Order, options: OperationOptions): Promise<void> {
    const { checker, prefix } = one
    const payment = checker.begin(order.from, order.to)
    const receipt = prefix + payment.receipt
    const { random, clock } = worker
    const [throws, aborts] = [random.chance(THROW_PROBABILITY), random.chance(ABORT_PROBABILITY)]
    const abort = new AbortController()
    let runs = 0
    const pay = async (tx: Transaction): Promise<number> => {
      runs += 1
      const [balances, lines = ''] = await Promise.all([
        readAccounts(worker, one, tx, order.reads),
        tx.get<string>(receipt),
      ])
      const amount = amountOf(order, balances)
      if (amount === 0) return 0
      for (const [account, balance] of balancesAfter(order, balances))
        if (balance === 0) tx.del(prefix + account)
        else tx.set(prefix + account, balance)
      tx.set(receipt, lines + receiptLine(amount))
      if (throws) throw new Cancelled()
      if (aborts) void clock.sleep(random.exponential(ABORT_MS_MEAN)).then(() => abort.abort())
      return amount
    }
    const spec = { f: 'set', key: prefix, argument: payment.receipt } as const
    const { operation, result = 0 } = await this.#transact(worker, one, spec, pay, {
      ...options,
      signal: abort.signal,
    })
    this.#counts['runs of payments discarded'] += Math.max(0, runs - 1)
    if (operation.type === 'info') this.#counts['payments with an unknown outcome'] += 1
    else payment.paid = result
    if (result === 0) return
    one.commits += 1
    one.latest = payment
  }

  /** Reads all accounts, and the receipt of a payment that ended before the call. Resolves with undefined if the call fails. */
  async #audit(worker: Worker, one: Bank, options: OperationOptions = {}): Promise<Balances | undefined> {
    const { checker, prefix, latest } = one
    const accounts = worker.random.shuffle(ALL_ACCOUNTS)
    let runs = 0
    const audit = async (tx: Transaction): Promise<Balances> => {
      runs += 1
      const [balances] = await Promise.all([
        readAccounts(worker, one, tx, accounts),
        latest && tx.get<string>(prefix + latest.receipt).then((text) => checker.checkReceipt(latest, text)),
      ])
      return balances
    }
    const { operation, result } = await this.#transact(worker, one, { f: 'get', key: prefix }, audit, options)
    // The receipt is read in the first round, so it allows no further run.
    if (runs > accounts.length) checker.report(`an audit of ${accounts.length} accounts ran ${runs} times`)
    if (operation.type === 'info') checker.report(`an audit rejected with ${operation.error} as unknown`)
    this.#counts['runs of audits discarded'] += Math.max(0, runs - 1)
    if (operation.type === 'ok') this.#counts['audits by functions'] += 1
    return result
  }

  /** Calls `transaction`, and records the call as `spec`. */
  async #transact<Result>(
    worker: Worker,
    one: Bank,
    spec: OperationSpec,
    fn: (tx: Transaction) => Promise<Result>,
    options: OperationOptions,
  ): Promise<{ operation: Operation; result: Result | undefined }> {
    let result: Result | undefined
    const operation = await worker.run(spec, async () => {
      try {
        result = await viewOf(worker, one).transaction(fn, options)
        return answered(spec.f !== 'get', null)
      } catch (error) {
        if (error instanceof Cancelled) return unanswered('fail', 'CANCELLED')
        if (error instanceof QuorateError && UNEXPECTED_CODE.test(error.code)) throw error
        return outcomeOfError(error)
      }
    })
    return { operation, result }
  }

  /** Resolves with undefined if it must be repeated: a payment with an unknown outcome may still be applied between its reads. */
  async #checkLedger(worker: Worker, one: Bank): Promise<true | undefined> {
    const { checker, prefix } = one
    const names = checker.payments.map(({ receipt }) => receipt)
    const balances = await this.#audit(worker, one)
    if (balances === undefined) return undefined
    const found = await viewOf(worker, one).getMany<string>(names.map((name) => prefix + name))
    if (!isDeepStrictEqual(balances, await this.#audit(worker, one))) return undefined
    checker.checkLedger(balances, new Map(names.map((name) => [name, found.get(prefix + name)])))
    return true
  }
}

function openBank(name: string, place: Pick<Bank, 'database' | 'prefix'>): Bank {
  return { ...place, checker: new BankChecker(`the bank in a ${name}`), commits: 0, latest: null }
}

const viewOf = ({ client }: Worker, { database }: Bank): Cache | RedisDatabase =>
  database === 0 ? cacheOf(client) : cacheOf(client).database(selectedNumberOf(database))

const nativeAccountsOf = ({ database, prefix }: Bank): string[] =>
  ALL_ACCOUNTS.map((account) => storedKey(database, prefix + account).toString())

/** Reads the accounts in rounds of random sizes. It checks them inside the function, so that a run that is discarded is checked too. */
async function readAccounts(
  { name, random, clock }: Worker,
  { prefix, checker }: Bank,
  tx: Transaction,
  accounts: readonly string[],
): Promise<Balances> {
  const balances = new Map<string, number>()
  const read = async (account: string): Promise<void> => {
    const entry = await tx.getEntry<number>(prefix + account)
    // Only a placeholder has a deadline. An account that inherited it would lose its money long after the run.
    if (entry?.expiresAt !== undefined) checker.report(`account ${account} has a deadline`)
    balances.set(account, entry?.value ?? 0)
  }
  while (balances.size < accounts.length) {
    await Promise.all(accounts.slice(balances.size, balances.size + random.wholeBetween(1, 3)).map(read))
    checker.checkView(`a function of ${name} at ${clock.nowMs().toFixed(2)} ms`, balances)
    await clock.sleep(random.exponential(PAUSE_MS_MEAN))
  }
  return balances
}
