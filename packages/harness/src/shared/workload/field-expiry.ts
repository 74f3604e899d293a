// Hashes whose fields expire, while the key itself gets and loses a deadline.
//
// Each field is written once. Every script also reads the time to live of a key that is never written again, which tells the time of its
// run on the log clock, whatever the nodes' clocks do.
import { QuorateError } from '@quorate/protocol'
import { checkFieldExpiry, type FieldRead, type FieldWrite } from '../check/field-expiry.ts'
import { cacheOf } from './cache-of.ts'
import { checkLeaks } from './hidden-rows.ts'
import {
  callProgram,
  evalOf,
  HOT_TAGS,
  inBursts,
  paceOf,
  programsSimulated,
  stringsIn,
  untilAnswered,
} from './program-calls.ts'
import { nativeKeyOf } from './tenant.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

const PREFIX = 'fields-'
const HOUR_MS = 3_600_000
const TTLS_MS = [5, 30, 200, 1_000]
/** The fields of this hash are few and brief, so it often loses its last one. The other hash gets pages. */
const [SPARSE_TAG] = HOT_TAGS

const NOW = `-redis.call('PTTL', KEYS[2])`
/** The arguments are the field, its time to live or 0, and whether one command writes both. */
const WRITE = `redis.call('SET', KEYS[2], 1, 'NX', 'PX', ${24 * HOUR_MS})
  if ARGV[2] ~= '0' and ARGV[3] == 'true' then redis.call('HSETEX', KEYS[1], 'PX', ARGV[2], 'FIELDS', 1, ARGV[1], 'v')
  else
    redis.call('HSET', KEYS[1], ARGV[1], 'v')
    if ARGV[2] ~= '0' then redis.call('HPEXPIRE', KEYS[1], ARGV[2], 'FIELDS', 1, ARGV[1]) end
  end
  return ${NOW}`
const READ = `return { ${NOW}, redis.call('EXISTS', KEYS[1]), redis.call('HLEN', KEYS[1]), redis.call('HKEYS', KEYS[1]) }`

const keysOf = (tag: string): [hash: string, clock: string] => [
  `${PREFIX}{${tag}}`,
  `${PREFIX}{${tag}}-clock`,
]

class ExpiringFields {
  readonly writes: FieldWrite[] = []
  readonly reads: FieldRead[] = []
  #fields = 0
  /** Orders the beginnings and ends of the calls. */
  #events = 0

  step(worker: Worker): Promise<unknown> {
    const { random } = worker
    const tag = random.pick(HOT_TAGS)
    if (random.chance(tag === SPARSE_TAG ? 0.7 : 0.4)) return this.read(worker, tag)
    return random.chance(0.2) ? redateKey(worker, keysOf(tag)[0]) : this.#write(worker, tag)
  }

  async read(worker: Worker, tag: string): Promise<true | undefined> {
    const [key] = keysOf(tag)
    const began = (this.#events += 1)
    const call = { commands: [evalOf(READ, keysOf(tag))], isReadOnly: true }
    const { reply } = await callProgram(worker, { f: 'get', key }, call)
    if (reply === undefined) return undefined
    const [now, exists, length, ...fields] = stringsIn(reply)
    const ended = (this.#events += 1)
    this.reads.push({
      key,
      began,
      ended,
      now: Number(now),
      exists: exists === '1',
      length: Number(length),
      fields,
    })
    return true
  }

  async #write(worker: Worker, tag: string): Promise<void> {
    const { random } = worker
    const [key] = keysOf(tag)
    const field = `f${(this.#fields += 1)}`
    const ttl =
      tag === SPARSE_TAG ? random.pick(TTLS_MS.slice(0, 2)) : random.chance(0.03) ? 0 : random.pick(TTLS_MS)
    const commands = [evalOf(WRITE, keysOf(tag), [field, ttl, String(random.chance(0.5))])]
    const { reply } = await callProgram(worker, { f: 'set', key }, { commands })
    if (typeof reply === 'number')
      this.writes.push({
        key,
        field,
        ended: (this.#events += 1),
        deadline: ttl === 0 ? Infinity : reply + ttl,
      })
  }
}

/** The key's own deadline never passes during a run, so it must change nothing that a read sees. */
async function redateKey(worker: Worker, key: string): Promise<void> {
  const { client, random, tenant } = worker
  const persists = random.chance(0.5)
  if (random.chance(0.5)) {
    const command = persists ? ['PERSIST', key] : ['PEXPIRE', key, HOUR_MS]
    return void (await callProgram(worker, { f: 'set', key }, { commands: [command] }))
  }
  const name = nativeKeyOf(tenant, key)
  await (persists ? cacheOf(client).persist(name) : cacheOf(client).touch(name, HOUR_MS)).catch(
    (error: unknown) => {
      if (!(error instanceof QuorateError)) throw error
    },
  )
}

async function deleteHashes(worker: Worker): Promise<void> {
  for (const [key] of HOT_TAGS.map(keysOf))
    await callProgram(worker, { f: 'del', key }, { commands: [['DEL', key]] })
}

export const fieldExpiry: Workload = {
  name: 'field-expiry',
  about:
    'hashes whose fields expire: no read shows an expired field or an empty hash, and no field comes back',
  needs: ['quorate'],
  simulated: {
    ...programsSimulated,
    judgesEvictions: false,
    extraShardBytes: 100_000,
    keyPrefixes: [PREFIX],
  },
  start: async (context) => {
    const hashes = new ExpiringFields()
    const step = inBursts((worker) => hashes.step(worker))
    const clients = await context.repeat('field-expiry', step, paceOf(context))
    return {
      stop: () => clients.stop(),
      judge: () =>
        clients.once(async (worker) => {
          for (const tag of HOT_TAGS) await untilAnswered(worker, () => hashes.read(worker, tag))
          const leaks = await checkLeaks(worker, () => deleteHashes(worker))
          return [...checkFieldExpiry(hashes.writes, hashes.reads), ...leaks]
        }),
      lacks: () => requireCoverage(hashes.writes.length > 0, 'field-expiry', 'no field was written'),
      tally: () => ({ 'expiring fields written': hashes.writes.length, 'hashes read': hashes.reads.length }),
    }
  },
}
