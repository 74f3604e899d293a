// A counter that a long string holds in four places, which SETBIT, BITFIELD, SETRANGE and APPEND change.
//
// The four places must agree, and the counter must be linearizable.
import { checkLinearizable } from '../check/linearizable.ts'
import {
  callProgram,
  evalOf,
  inBursts,
  paceOf,
  PINNED_DATABASE,
  PLANNED_ERROR,
  programsSimulated,
  untilAnswered,
} from './program-calls.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

const PREFIX = 'long-string-'
/** Clients switch to a new string this often, so that no key's history has too many unknown outcomes to check. */
const ROTATION_MS = 10_000
/** With the tiny rows of a simulated run, a string of this length has pages. In one row, a change is a splice with several ranges. */
const FIRST_LENGTH = 1_500

/** Returns -1, which no history explains, if the four places disagree. */
const COUNT = `local key = KEYS[1]
  local count = math.max(0, redis.call('STRLEN', key) - ${FIRST_LENGTH})
  if redis.call('BITFIELD_RO', key, 'GET', 'u32', 2500)[1] ~= count
    or (tonumber(redis.call('GETRANGE', key, 630, 637)) or 0) ~= count
    or redis.call('BITCOUNT', key, 900, 999) ~= count % 2 then return -1 end`
const CHANGE = `${COUNT}
  if count == 0 then redis.call('SETBIT', key, ${8 * FIRST_LENGTH - 1}, 0) end
  count = count + 1
  redis.call('BITFIELD', key, 'INCRBY', 'u32', 2500, 1)
  redis.call('SETRANGE', key, 630, string.format('%08d', count))
  redis.call('SETBIT', key, 7600, count % 2)
  redis.call('APPEND', key, '.')`

const read = (worker: Worker, key: string): ReturnType<typeof callProgram> =>
  callProgram(
    worker,
    { f: 'get', key },
    // A missing string counts as a missing counter.
    {
      database: PINNED_DATABASE,
      commands: [evalOf(`${COUNT} return count > 0 and count`, [key])],
      isReadOnly: true,
    },
  )

function step(worker: Worker, key: string): Promise<unknown> {
  const { random } = worker
  if (random.chance(0.3)) return read(worker, key)
  const source = `${CHANGE} ${random.chance(0.2) ? `error('${PLANNED_ERROR}')` : 'return count'}`
  const call = { database: PINNED_DATABASE, commands: [evalOf(source, [key])] }
  return callProgram(worker, { f: 'incr', key, argument: 1 }, call)
}

export const longStrings: Workload = {
  name: 'long-strings',
  about: 'scripts that change parts of a long string: nobody sees half a change, and each counts once',
  needs: ['quorate'],
  simulated: { ...programsSimulated, extraShardBytes: 10_000, keyPrefixes: [PREFIX] },
  start: async (context) => {
    const keys = new Set<string>()
    const keyNow = (): string => {
      const key = `${PREFIX}${Math.floor(context.clock.nowMs() / ROTATION_MS)}`
      keys.add(key)
      return key
    }
    const clients = await context.repeat(
      'long-strings',
      inBursts((worker) => step(worker, keyNow())),
      paceOf(context),
    )
    const changes = (): number =>
      clients.history.filter(({ f, type }) => f === 'incr' && type === 'ok').length
    return {
      stop: () => clients.stop(),
      judge: async () => {
        await clients.once(async (worker) => {
          for (const key of keys) await untilAnswered(worker, async () => (await read(worker, key)).reply)
        })
        return checkLinearizable(Map.groupBy(clients.history, ({ key }) => key))
      },
      lacks: () => requireCoverage(changes() > 0, 'long-strings', 'no string was changed'),
      tally: () => ({ 'long strings changed': changes() }),
    }
  },
}
