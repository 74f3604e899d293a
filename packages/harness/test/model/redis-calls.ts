// Sends one Redis command of a program, and brings its reply into the form of the model.
import { isError, type PortConnection } from '../../src/shared/workload/port-connection.ts'
import { type Call, KEYS, LARGE, LOCK, RATE_LIMIT, usesCollection } from './program.ts'

export function commandOf({ method, keys, operand, options }: Call): (string | number)[] {
  return [
    method,
    ...(method === 'KEYS' ? ['*'] : keys),
    ...(operand === undefined ? [] : [operand as number].flat()),
    ...(options.ttl === undefined ? [] : ['PX', options.ttl]),
    ...(options.ifAbsent ? ['NX'] : options.ifPresent ? ['XX'] : []),
  ]
}

/** At the cluster port, `KEYS` covers one node, so it goes to all. */
export async function callRedis(connections: readonly PortConnection[], call: Call): Promise<unknown> {
  const asked = call.method === 'KEYS' ? connections : connections.slice(0, 1)
  const reply = (await Promise.all(asked.map((connection) => connection.send([commandOf(call)])))).join()
  if (reply.startsWith('-WRONGTYPE')) throw Object.assign(new Error(reply), { code: 'WRONG_TYPE' })
  if (isError(reply)) throw Object.assign(new Error(reply), { code: reply.slice(1).split(' ')[0] })
  if (call.method === 'KEYS')
    return Object.fromEntries(KEYS.map((key) => [key, reply.includes(`"${key}"`) || undefined]))
  if (reply === 'nil') return undefined
  if (usesCollection(call)) {
    const parsed: unknown = JSON.parse(reply.replace(/^:/, ''))
    return call.method === 'SMEMBERS' ? (parsed as string[]).toSorted() : parsed
  }
  if (reply.includes('holder')) return LOCK
  if (reply.includes('quorateLimit')) return RATE_LIMIT
  if (reply.length > 1_000 || reply.includes('xxx')) return LARGE
  const text = reply.replaceAll(/^[:+]|"/g, '')
  return /^\d+$/.test(text) ? Number(text) : text
}
