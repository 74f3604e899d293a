// Redis clients use the plain port as one Redis: they send commands on several keys, ordered pipelines and flushes, while other
// connections read. `../check/whole-commands.ts` judges whole commands, which a check of each key cannot.
import { pinnedDatabases } from '@quorate/protocol'
import { type Violation, violationsOf } from '../check/violation.ts'
import {
  checkAudit,
  checkPipeline,
  FlushChecker,
  type FlushView,
  type PipelineView,
} from '../check/whole-commands.ts'
import type { PlainPorts } from '../store/store.ts'
import {
  type AccountGroup,
  type AccountGroups,
  accountGroups,
  drawAudit,
  drawChange,
} from './account-commands.ts'
import type { Clients } from './clients.ts'
import { endOf, PlainPortClient, valuesIn } from './plain-port-client.ts'
import { type Argv, untilAnswered } from './program-calls.ts'
import { ALL_KEYS_TOKEN } from './tenant.ts'
import type { Worker } from './worker.ts'
import { type Load, requireCoverage, type Tally, type Workload, type WorkloadContext } from './workload.ts'

const NAME = 'whole-commands'
const PREFIX = 'whole:'
const [MAIN_DATABASE, OTHER_DATABASE, FLUSHED_DATABASE] = [0, 1, 2]
/** The slots of these three databases. */
export const databaseSlots: readonly number[] = pinnedDatabases.slice(0, 3).map(({ slot }) => slot)

const THINK_MS = 100
/** The simulator would spend its time on thousands of keys, so its wide commands name mostly missing ones. */
const SIZES = {
  real: { wideShare: 0.2, wideKeys: 3_000, wideAccounts: 3_000, flushedKeys: 3_000, readsMax: 100 },
  simulated: { wideShare: 0.1, wideKeys: 1_100, wideAccounts: 4, flushedKeys: 6, readsMax: 6 },
}
/** One broken command usually spoils every later read, so only the first violations are kept. */
const VIOLATIONS_MAX = 20

export const wholeCommands: Workload = {
  name: NAME,
  about: 'transactions, scripts, pipelines and flushes at the plain Redis port, which are never seen in part',
  needs: ['plain-port'],
  simulated: { share: 0, isExclusive: true, programSlots: databaseSlots, keyPrefixes: [PREFIX] },
  start: (context) => {
    if (context.plainPorts === undefined) throw new Error(`the workload ${NAME} needs the plain Redis port`)
    return new WholeCommandLoad(context, context.plainPorts).start()
  },
}

class WholeCommandLoad implements Load {
  readonly #context: WorkloadContext
  readonly #client: PlainPortClient
  readonly #sizes: (typeof SIZES)['real']
  readonly #groups: AccountGroups
  readonly #flushes = new FlushChecker()
  readonly #violations: Violation[] = []
  readonly #counts = {
    'whole commands acknowledged': 0,
    'audits of accounts': 0,
    'audits of over 1,000 keys': 0,
    'ordered pipelines': 0,
    'atomic flushes': 0,
  }
  #clients: Clients[] = []
  #rounds = 0

  constructor(context: WorkloadContext, ports: PlainPorts) {
    this.#context = context
    this.#client = new PlainPortClient(ports, (reply, operation) =>
      this.#report([violationsOf(NAME)(`a command that Redis runs got ${reply.slice(0, 200)}`, operation)]),
    )
    this.#sizes = context.slowdown === 1 ? SIZES.real : SIZES.simulated
    this.#groups = accountGroups(PREFIX, this.#sizes)
  }

  async start(): Promise<this> {
    const context = this.#context
    const { random, slowdown } = context
    const thinkMs = THINK_MS / slowdown
    const { small, wide } = this.#groups
    const pickGroup = (): AccountGroup => (random.chance(this.#sizes.wideShare) ? wide : random.pick(small))
    this.#clients = await Promise.all([
      context.repeat('changes', (worker) => this.#change(worker, pickGroup()), { thinkMs }),
      context.repeat('audits', (worker) => this.#audit(worker, pickGroup()), { thinkMs }),
      context.repeat('pipelines', (worker) => this.#sendPipeline(worker), { thinkMs }),
      // The checker takes one round after another. No fault crashes the last client of a group, so it misses none.
      context.repeat('flushes', (worker) => this.#flush(worker), { thinkMs, count: 1 }),
    ])
    return this
  }

  async stop(): Promise<void> {
    await Promise.all(this.#clients.map((clients) => clients.stop()))
    this.#client.close()
  }

  /** The last audits find what a kill has left half done. */
  async judge(): Promise<Violation[]> {
    await this.#clients[0]?.once(async (worker) => {
      for (const group of [...this.#groups.small, this.#groups.wide])
        await untilAnswered(worker, async () => (await this.#audit(worker, group)) || undefined)
    })
    this.#client.close()
    return this.#violations
  }

  lacks(): ReturnType<typeof requireCoverage> {
    const counts = this.#counts
    const flushes = counts['atomic flushes']
    return [
      ...requireCoverage(counts['whole commands acknowledged'] > 0, NAME, 'no command was acknowledged'),
      ...requireCoverage(counts['audits of accounts'] > 0, NAME, 'no audit was answered'),
      ...requireCoverage(counts['ordered pipelines'] > 0, NAME, 'no pipeline was acknowledged'),
      ...requireCoverage(flushes > 0, NAME, 'no flush was acknowledged'),
    ]
  }

  tally(): Tally {
    return { ...this.#counts, 'losses put down to a late flush': this.#flushes.excused }
  }

  async #change(worker: Worker, group: AccountGroup): Promise<void> {
    const { random } = worker
    const commands = drawChange(random, group)
    // Some transactions select their database themselves.
    const selects = commands[0]?.[0] === 'MULTI' && random.chance(0.25)
    const { operation } = await this.#client.send(
      worker,
      { f: 'set', key: group.name, argument: commands[0]?.[0] ?? null },
      selects
        ? {
            database: OTHER_DATABASE,
            commands: [...commands.toSpliced(1, 0, ['SELECT', MAIN_DATABASE]), ['SELECT', OTHER_DATABASE]],
          }
        : { database: MAIN_DATABASE, commands },
    )
    if (operation.type === 'ok') this.#counts['whole commands acknowledged'] += 1
  }

  /** Resolves with true if the read was answered. */
  async #audit(worker: Worker, group: AccountGroup): Promise<boolean> {
    const { operation, replies } = await this.#client.send(
      worker,
      { f: 'get', key: group.name },
      { database: MAIN_DATABASE, commands: drawAudit(worker.random, group) },
    )
    if (operation.type !== 'ok') return false
    const balances = valuesIn(replies.at(-1)).map(Number)
    this.#counts['audits of accounts'] += 1
    if (balances.length > 1_000) this.#counts['audits of over 1,000 keys'] += 1
    this.#report(checkAudit(operation, balances))
    return true
  }

  /** Writes data and then a flag, which may be in another database. A reader that sees the flag must then find the data. */
  async #sendPipeline(worker: Worker): Promise<void> {
    const { random } = worker
    const round = (this.#rounds += 1)
    const [data, flag] = [`${PREFIX}data:${round}`, `${PREFIX}flag:${round}`]
    const flagDatabase = random.pick([MAIN_DATABASE, OTHER_DATABASE])
    const atFlag = (command: Argv): Argv[] =>
      flagDatabase === MAIN_DATABASE
        ? [command]
        : [['SELECT', flagDatabase], command, ['SELECT', MAIN_DATABASE]]
    const send = (f: 'get' | 'set' | 'del', commands: Argv[]): ReturnType<PlainPortClient['send']> =>
      this.#client.send(worker, { f, key: flag }, { database: MAIN_DATABASE, commands })
    const writes = random.pick<Argv[]>([
      [['SET', data, round]],
      [['RPUSH', data, round]],
      [
        ['DEL', data],
        ['HSET', data, 'round', round],
      ],
      [['MULTI'], ['SADD', data, round], ['EXEC']],
    ])
    const read = async (): Promise<PipelineView | null> => {
      const { operation, replies } = await send('get', [...atFlag(['GET', flag]), ['EXISTS', data]])
      if (operation.type !== 'ok') return null
      return { read: operation, hasFlag: !replies.includes('nil'), hasData: replies.at(-1) === ':1' }
    }
    const [sent, views] = await this.#readDuring(
      send('set', [...writes, ...atFlag(['SET', flag, round])]),
      read,
    )
    const last = await read()
    const ends = sent.replies.slice(0, writes.length).map(endOf)
    this.#report(checkPipeline({ data: ends, views: last === null ? views : [...views, last] }))
    if (sent.operation.type === 'ok') this.#counts['ordered pipelines'] += 1
    await send('del', [...atFlag(['DEL', flag]), ['DEL', data]])
  }

  /** Fills the database, flushes it, and writes a marker straight after the flush. */
  async #flush(worker: Worker): Promise<void> {
    const { random } = worker
    const marker = `${PREFIX}marker:${(this.#rounds += 1)}`
    const keys = Array.from({ length: this.#sizes.flushedKeys }, (_, at) => `${marker}:${at}`)
    // A flush needs the right to all keys of its database.
    const token = ALL_KEYS_TOKEN
    const send = (
      f: 'get' | 'set' | 'del',
      commands: Argv[],
      node?: string,
    ): ReturnType<PlainPortClient['send']> =>
      this.#client.send(worker, { f, key: marker }, { database: FLUSHED_DATABASE, commands, token, node })
    const { operation: fill, connection } = await send('set', [['MSET', ...keys.flatMap((key) => [key, 1])]])
    if (fill.type !== 'ok') return
    const node = connection?.node
    const read = async (): Promise<FlushView | null> => {
      const { operation, replies } = await send('get', [['MGET', marker, ...keys]])
      if (operation.type !== 'ok') return null
      const [mark, ...values] = valuesIn(replies[0])
      return { read: operation, hasMarker: mark !== null, keysLeft: values.filter(Boolean).length }
    }
    const form = random.pick(['alone', 'pipelined', 'transaction'] as const)
    const mark: Argv = ['SET', marker, 1]
    /** Resolves with the replies to the flush and to the marker. The flush uses the connection that has just worked. */
    const write = async (): Promise<readonly (string | undefined)[]> => {
      if (form === 'pipelined') return (await send('del', [['FLUSHDB'], mark], node)).replies
      if (form === 'alone') {
        const [flushed] = (await send('del', [['FLUSHDB']], node)).replies
        return endOf(flushed) === 'done' ? [flushed, ...(await send('set', [mark])).replies] : [flushed]
      }
      // The flush must also delete what its own transaction has written before it.
      const commands = [['MULTI'], ['SET', keys[0] ?? '', 2], ['FLUSHDB'], mark, ['EXEC']]
      const executed = (await send('del', commands, node)).replies.at(-1)
      return executed?.startsWith('[') === true
        ? executed
            .slice(1, -1)
            .split(/, (?=[+-])/)
            .slice(1)
        : [executed, executed]
    }
    const [[flushed, marked], views] = await this.#readDuring(write(), read)
    const ends = { flush: endOf(flushed), marker: endOf(marked) }
    const round = { keys: keys.length, isTransaction: form === 'transaction', ...ends, views }
    this.#report(this.#flushes.check({ ...round, last: await read() }))
    if (ends.flush === 'done') this.#counts['atomic flushes'] += 1
  }

  /** Repeats `read` until `write` has ended. Resolves with the result of the write, and with those of the reads that were answered. */
  async #readDuring<Result, View>(
    write: Promise<Result>,
    read: () => Promise<View | null>,
  ): Promise<[Result, View[]]> {
    const progress = { isWritten: false }
    const written = write.finally(() => (progress.isWritten = true))
    const views: View[] = []
    for (let reads = 0; reads < this.#sizes.readsMax && !progress.isWritten; reads += 1) {
      const view = await read()
      if (view !== null) views.push(view)
    }
    return [await written, views]
  }

  #report(violations: readonly Violation[]): void {
    this.#violations.push(...violations.slice(0, VIOLATIONS_MAX - this.#violations.length))
  }
}
