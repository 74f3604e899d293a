// A few kept entries that nobody reads, in a cache that other keys fill many times over (docs/internals/eviction.md, "Classes").
//
// The clients write sessions, rate limits, claims and sets, each only once, and then pages without end. The run fails if a kept entry is
// evicted or missing. The kept entries take far less than half of a shard, unless a plan leaves a shard almost without slots.
import { AS_KEPT, AS_LOADED, QuorateError, slotOf } from '@quorate/protocol'
import type { Violation } from '../check/violation.ts'
import { cacheOf } from './cache-of.ts'
import {
  type Argv,
  callProgram,
  inBursts,
  paceOf,
  programsSimulated,
  untilAnswered,
} from './program-calls.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

const KEPT = 'kept-'
const PAGE = 'page-'
const HOUR_MS = 3_600_000
const PAGE_VALUE = '.'.repeat(200)
const PAGE_ELEMENTS = Array.from({ length: 8 }, () => '.'.repeat(40))
/** The simulator moves the slots of these hash tags often. */
const TAGS = ['{k1}', '{k2}']

type Write = (worker: Worker, key: string) => Promise<boolean>

const byClient =
  (call: (cache: ReturnType<typeof cacheOf>, key: string) => Promise<unknown>): Write =>
  ({ client }, key) =>
    call(cacheOf(client), key).then(
      () => true,
      (error: unknown) => {
        if (error instanceof QuorateError) return false
        throw error
      },
    )

const byProgram =
  (commandsOf: (key: string) => readonly Argv[]): Write =>
  async (worker, key) =>
    (await callProgram(worker, { f: 'set', key }, { database: 0, commands: commandsOf(key) })).operation
      .type === 'ok'

const keptWrites: Readonly<Record<string, Write>> = {
  session: byClient((cache, key) => cache.set(key, 'ada', { ...AS_KEPT, ttl: HOUR_MS })),
  limit: byClient((cache, key) => cache.limit(key, { max: 1_000, window: HOUR_MS })),
  claim: byProgram((key) => [
    ['HSETNX', key, 'owner', 'ada'],
    ['PEXPIRE', key, HOUR_MS],
  ]),
  set: byProgram((key) => [['SADD', key, 'job']]),
}

const nativePage = byClient(async (cache, key) => {
  await cache.set(key, PAGE_VALUE, { ...AS_LOADED, ttl: HOUR_MS })
  // Pages that are read reach the main queue, and turn its clock.
  await cache.get(key)
})

const pageWrites: readonly Write[] = [
  nativePage,
  byProgram((key) => [
    ['RPUSH', key, ...PAGE_ELEMENTS],
    ['PEXPIRE', key, HOUR_MS],
  ]),
]

export const keptEntries: Workload = {
  name: 'kept-entries',
  about:
    'sessions, rate limits, claims and sets that nobody reads outlast many times the size limit in pages',
  needs: ['quorate'],
  simulated: {
    ...programsSimulated,
    programSlots: TAGS.map((tag) => slotOf(Buffer.from(tag))),
    extraShardBytes: 6_000,
    keyPrefixes: [KEPT, PAGE],
    toleratesEviction: (key) => key.includes(PAGE),
  },
  start: async (context) => {
    const unwritten = TAGS.flatMap((tag) =>
      Object.entries(keptWrites).map(([kind, write]) => ({ key: `${KEPT}${tag}${kind}`, write })),
    )
    const confirmed: string[] = []
    let pages = 0
    const step = async (worker: Worker): Promise<void> => {
      const next = unwritten.pop()
      if (next === undefined) await worker.random.pick(pageWrites)(worker, `${PAGE}${(pages += 1)}`)
      else if (await next.write(worker, next.key)) confirmed.push(next.key)
      else unwritten.push(next)
    }
    const clients = await context.repeat('kept-entries', inBursts(step), paceOf(context))
    return {
      stop: () => clients.stop(),
      judge: () => clients.once((worker) => missingOf(worker, confirmed)),
      lacks: () => requireCoverage(confirmed.length > 0, 'kept-entries', 'no kept entry was written'),
      tally: () => ({ 'kept entries written': confirmed.length, 'pages beside kept entries': pages }),
    }
  },
}

async function missingOf(worker: Worker, keys: readonly string[]): Promise<Violation[]> {
  const violations: Violation[] = []
  for (const key of keys) {
    const read = { database: 0, commands: [['EXISTS', key]], isReadOnly: true }
    const exists = await untilAnswered(
      worker,
      async () => (await callProgram(worker, { f: 'get', key }, read)).reply,
    )
    if (exists !== 1)
      violations.push({ checker: 'kept-entries', message: `${key} is missing`, operations: [] })
  }
  return violations
}
