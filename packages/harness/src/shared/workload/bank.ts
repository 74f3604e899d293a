// Clients move money with `transaction`, and audit the accounts and the ledger over several rounds of reads. One bank is a database, in
// which a Redis client pays too, and the other is a hash tag. `../check/bank.ts` judges each bank.
import type { Cache, OperationOptions, RedisDatabase, Transaction } from '@quorate/client'
import { QuorateError, slotOf } from '@quorate/protocol'
import { ALL_ACCOUNTS, BankChecker, type Payment, type PaymentLine } from '../check/bank.ts'
import type { Finding, Violation } from '../check/violation.ts'
import type { Operation } from '../history/history.ts'
import { unanswered } from '../store/client.ts'
import type { PlainPorts } from '../store/store.ts'
import { RedisPayer } from './bank-at-port.ts'
import { amountOf, balancesAfter, drawOrder, type Order } from './bank-orders.ts'
import { type BankRead, BankReader, LEDGER, type OpenedBank, slipsOf } from './bank-reader.ts'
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
/** A transaction without collections takes another path, so some payments and audits leave the ledger alone. */
const PLAIN_PROBABILITY = 0.3
/** An audit reads up to this many lines that others have already seen. */
const OVERLAP_MAX = 8
const AUDIT_PROBABILITY = 0.3
const THROW_PROBABILITY = 0.05
/** Few faults strike during a commit, so some callers abort about then. Their commits have an unknown outcome, and most are applied. */
const ABORT_PROBABILITY = 0.15
const ABORT_MS_MEAN = 1
/** Some calls have so little time that their deadline ends them. */
const HURRY_PROBABILITY = 0.25
const HURRIED_MS = [2, 200] as const
/** No fault explains these errors. A conflict must start the function over, and never reach the caller. */
const UNEXPECTED_CODE = /_INVALID$|^WRONG_TYPE$|^CONFLICT$|^VALUE_TOO_LARGE$/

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

interface BankCall extends OperationOptions {
  /** False if the function uses no collection. */
  readonly hasLedger: boolean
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
    'audits of the ledger': 0,
    'payments without collections': 0,
    'functions refused for the level': 0,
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
    const ledgerCalls = counts['audits of the ledger'] + counts['functions refused for the level']
    return [
      ...this.#banks.flatMap(({ commits, prefix }) =>
        requireCoverage(commits > 0, NAME, `no function committed a payment in ${prefix}`),
      ),
      ...requireCoverage(counts['audits by functions'] > 0, NAME, 'no audit was answered'),
      ...requireCoverage(ledgerCalls > 0, NAME, 'no audit has read the ledger'),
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
    const call = { ...options, hasLedger: !random.chance(PLAIN_PROBABILITY) }
    return random.chance(AUDIT_PROBABILITY)
      ? this.#audit(worker, one, call)
      : this.#pay(worker, one, drawOrder(random), call)
  }

  async #pay(worker: Worker, one: Bank, order: Order, call: BankCall): Promise<void> {
    const opened = openedBy(worker, one)
    const { checker, prefix, ledger } = opened
    const payment = checker.begin(order.from, order.to)
    const { random, clock } = worker
    const [throws, aborts] = [random.chance(THROW_PROBABILITY), random.chance(ABORT_PROBABILITY)]
    const abort = new AbortController()
    let runs = 0
    const pay = async (tx: Transaction): Promise<number> => {
      runs += 1
      const reader = new BankReader(worker, opened, tx)
      await Promise.all([reader.read(order.reads), reader.readSlips(call.hasLedger ? [] : [order.from])])
      const { balances, slips } = reader
      const amount = amountOf(order, balances)
      if (amount === 0) return 0
      for (const [account, balance] of balancesAfter(order, balances))
        if (balance === 0) tx.del(prefix + account)
        else tx.set(prefix + account, balance)
      const line: PaymentLine = [payment.id, amount]
      if (call.hasLedger) tx.on(ledger).push(line)
      else tx.set(prefix + slipsOf(order.from), [...(slips ?? []), line])
      if (throws) throw new Cancelled()
      if (aborts) void clock.sleep(random.exponential(ABORT_MS_MEAN)).then(() => abort.abort())
      return amount
    }
    const spec = { f: 'set', key: prefix, argument: `payment-${payment.id}` } as const
    const { operation, result = 0 } = await this.#transact(worker, one, spec, pay, {
      ...call,
      signal: abort.signal,
    })
    this.#counts['runs of payments discarded'] += Math.max(0, runs - 1)
    if (operation.type === 'info') this.#counts['payments with an unknown outcome'] += 1
    else payment.paid = result
    if (result === 0) return
    if (!call.hasLedger) this.#counts['payments without collections'] += 1
    one.commits += 1
    one.latest = payment
  }

  /** Resolves with the reader of the last run, or with undefined if the call fails. */
  async #audit(worker: Worker, one: Bank, call: BankCall): Promise<BankReader | undefined> {
    const { random } = worker
    const { checker, prefix, latest } = one
    const { knownSize } = checker
    const range = { start: Math.max(0, knownSize - random.wholeBetween(1, OVERLAP_MAX)) }
    const ofLedger = random.pick<BankRead[]>([[range], [range, { start: 'size' }]])
    const reads = random.shuffle([...ALL_ACCOUNTS, ...(call.hasLedger ? ofLedger : [])])
    let runs = 0
    const audit = async (tx: Transaction): Promise<BankReader> => {
      runs += 1
      const reader = new BankReader(worker, openedBy(worker, one), tx)
      // The slips share the first round, unless it is the ledger's.
      if (typeof reads[0] !== 'string') await reader.readSlips()
      await Promise.all([reader.slips ?? reader.readSlips(), reader.read(reads)])
      const { size, slips } = reader
      if (size === null || slips === null) return reader
      if (size < knownSize) checker.report(`the ledger has shrunk from ${knownSize} lines to ${size}`)
      if (latest !== null) checker.checkPayments({ size, slips }, [latest])
      return reader
    }
    const { operation, result } = await this.#transact(worker, one, { f: 'get', key: prefix }, audit, call)
    // Each run gets further by at least one round, and the slips may have their own.
    if (runs > reads.length + 1) checker.report(`an audit with ${reads.length} reads ran ${runs} times`)
    if (operation.type === 'info') checker.report(`an audit rejected with ${operation.error} as unknown`)
    this.#counts['runs of audits discarded'] += Math.max(0, runs - 1)
    if (operation.type === 'ok') this.#counts['audits by functions'] += 1
    if (operation.type === 'ok' && call.hasLedger) this.#counts['audits of the ledger'] += 1
    return result
  }

  /** Calls `transaction`, and records the call as `spec`. */
  async #transact<Result>(
    worker: Worker,
    one: Bank,
    spec: OperationSpec,
    fn: (tx: Transaction) => Promise<Result>,
    { hasLedger, ...options }: BankCall,
  ): Promise<{ operation: Operation; result: Result | undefined }> {
    let result: Result | undefined
    const operation = await worker.run(spec, async () => {
      try {
        result = await viewOf(worker, one).transaction(fn, options)
        return answered(spec.f !== 'get', null)
      } catch (error) {
        if (error instanceof Cancelled) return unanswered('fail', 'CANCELLED')
        if (error instanceof QuorateError && UNEXPECTED_CODE.test(error.code)) throw error
        if (error instanceof QuorateError && error.code === 'MIXED_VERSIONS') {
          if (!hasLedger || this.#context.hasOlderNodes !== true) throw error
          this.#counts['functions refused for the level'] += 1
        }
        return outcomeOfError(error)
      }
    })
    return { operation, result }
  }

  /**
   * Reads the ledger outside the function, because the cluster may still lack the level for that. Resolves with undefined if it must be
   * repeated: a payment with an unknown outcome may still be applied between its reads.
   */
  async #checkLedger(worker: Worker, one: Bank): Promise<true | undefined> {
    const { checker, ledger } = openedBy(worker, one)
    const lines = await ledger.range(0, -1)
    const reader = await this.#audit(worker, one, { hasLedger: false })
    if (reader?.slips == null || (await ledger.size()) !== lines.length) return undefined
    const books = { size: lines.length, slips: reader.slips }
    checker.checkRange('the last audit', 0, lines)
    checker.checkBooks('the last audit', reader.balances, books)
    checker.checkPayments(books)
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

function openedBy(worker: Worker, one: Bank): OpenedBank {
  const { prefix, checker } = one
  return { prefix, checker, ledger: viewOf(worker, one).list(prefix + LEDGER) }
}
