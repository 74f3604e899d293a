// What a Redis command does to the entries of model.ts. It knows no tags: it cannot read a tagged value, which exists until it expires.
import { collectionModel } from './collection-model.ts'
import { ANY, eachKey, either, refuse, step } from './execution.ts'
import {
  type Call,
  type CollectionCall,
  type CollectionType,
  KEYS,
  LARGE,
  LOCK,
  type Value,
} from './program.ts'
import { noteLoads, now, stored, unexpired, write } from './state.ts'

export function redisModel(call: Call): unknown {
  if (call.method === 'KEYS') return eachKey(KEYS, (key) => isListed(key) || undefined)
  if (call.method !== 'FLUSHDB') return step(call.keys, () => carryOut(call))
  // The cluster port deletes key by key.
  if (call.inDatabase === true) step(KEYS, () => KEYS.forEach(flush))
  else eachKey(KEYS, flush)
  return 'OK'
}

function flush(key: string): void {
  if (stored(key)?.value !== LOCK) write(key, undefined)
}

/** A listing of keys includes stale values, so that a purge reaches them. */
function isListed(key: string): boolean {
  const entry = stored(key)
  return entry !== undefined && entry.value !== LOCK && now() < entry.deadline + (entry.windowMs ?? 0)
}

function carryOut({ method, keys: [key = ''], operand, options }: Call): unknown {
  const entry = unexpired(key)
  if (method in collectionCommands) return carryOutOnCollection(key, method, operand as unknown[])
  if ((entry?.tagging ?? entry?.collection) && (method === 'GET' || method === 'INCR')) return refuse(ANY)
  // The cluster port does not look into a large value, so it may count a stale one.
  const mayCount = (): boolean => !entry && stored(key)?.value === LARGE && isListed(key) && either()
  switch (method) {
    case 'GET':
      return entry?.value
    case 'EXISTS':
      return Number(entry !== undefined)
    case 'SET':
      if (entry ? options.ifAbsent : options.ifPresent) return undefined
      write(key, { value: operand as Value, deadline: now() + (options.ttl ?? Infinity), evict: ANY })
      return 'OK'
    case 'DEL': {
      const counts = entry !== undefined || mayCount()
      write(key, undefined)
      return Number(counts)
    }
    case 'INCR': {
      const { value = 0, deadline = Infinity } = entry ?? {}
      if (typeof value !== 'number') return refuse('ERR')
      write(key, { value: value + 1, deadline, evict: ANY })
      return value + 1
    }
    case 'PEXPIRE':
      // The command changes the fill lease of a running load, which then stores nothing.
      if (!stored(key) && either()) write(key, undefined)
      if (mayCount()) return 1
      if (entry) write(key, { ...entry, deadline: now() + (operand as number), windowMs: 0 })
      return Number(entry !== undefined)

    case 'WATCH':
      noteLoads(key, { wasBusy: true })
      return 'OK'
    default:
      throw new Error(`the model has no command ${method}`)
  }
}

/** Each command means the same as a call of the client with the codec `text`. */
const collectionCommands: Record<string, [CollectionType, method: string]> = {
  ZADD: ['sortedSet', 'add'],
  ZINCRBY: ['sortedSet', 'incr'],
  ZSCORE: ['sortedSet', 'score'],
  RPUSH: ['list', 'push'],
  LPOP: ['list', 'shift'],
  LRANGE: ['list', 'range'],
  HSET: ['hash', 'set'],
  HGET: ['hash', 'get'],
  SADD: ['stringSet', 'add'],
  SMEMBERS: ['stringSet', 'getAll'],
}

/** A command has the score before the member, and its reply has only text and integers. */
function carryOutOnCollection(key: string, command: string, words: readonly unknown[]): unknown {
  const [type, method] = collectionCommands[command]
  const args = type === 'sortedSet' ? words.toReversed() : words
  const call: CollectionCall = { type, codec: 'text', method, args, options: {} }
  const result = collectionModel(key, call)
  if (typeof result === 'boolean') return Number(result)
  return type === 'sortedSet' ? (result as number | undefined)?.toString() : result
}
