// What a program in TypeScript says of the package since 02fa112. It is compiled, with the types of today, and never run.
import {
  type BytesAs,
  type Cache,
  type CloseOptions,
  connect,
  type ConnectOptions,
  type ErrorCode,
  type GetOrSetOptions,
  type KeyspaceOptions,
  type LeadOptions,
  type Lock,
  type LockContext,
  type LockedWork,
  type Locking,
  type LockOptions,
  type Watch,
  type WatchEvent,
  type WatchOptions,
  type WatchTarget,
  type WhenAway,
} from 'quorate'
import { createNode, type QuorateNode } from 'quorate/node'

const bytes: BytesAs = 'buffer'
const connecting: ConnectOptions = { lazy: true, bytes, nearCacheBytes: 2 ** 26, consistency: 'lease' }

export async function nearCache(): Promise<boolean | undefined> {
  const cache: Cache = await connect('quorate://127.0.0.1:7400', connecting)
  const shared: KeyspaceOptions = { consistency: 'lease', frozen: true, near: true, bytes }
  cache.keyspace('flags:', shared)
  const flags = cache.keyspace<{ isOn: boolean }>('flags:', { consistency: 'lease', frozen: true })
  const whenAway: WhenAway = 'fail'
  const loading: GetOrSetOptions = { ttl: 1_000, consistency: 'lease', whenAway }
  await cache.getOrSet('report', () => 1, loading)
  const isOn = (await flags.get('checkout'))?.isOn
  const closing: CloseOptions = { timeout: 5_000 }
  await cache.close(closing)
  return isOn
}

export async function locks(cache: Cache, signal: AbortSignal): Promise<number> {
  const locking: Locking = cache
  const leading: LeadOptions = { ttl: 15_000, holder: 'web-1', signal }
  const waiting: LockOptions = { ...leading, timeout: 0 }
  const lock: Lock = await locking.lock('import', waiting)
  await lock.release()
  await using held = await cache.lock('import')
  const work: LockedWork<number> = ({ token }: LockContext) => token
  await cache.lead('cron', work, leading)
  held.signal.throwIfAborted()
  return (await cache.lock('a', work)) + (await cache.lock('b', waiting, work)) + held.token
}

export async function watches(cache: Cache, signal: AbortSignal): Promise<readonly WatchEvent[]> {
  const target: WatchTarget = { prefix: 'room:' }
  const options: WatchOptions = { current: true, renewals: true, signal }
  const watch: Watch = cache.watch(target, options)
  await watch.ready
  const seen: WatchEvent[] = []
  for await (const change of watch) seen.push(change)
  const rooms = cache.keyspace<{ guests: number }>('room:')
  for await (const change of rooms.watch({ key: '7' }, { cursor: watch.cursor })) {
    if (change.type === 'set') console.log(change.value.guests, change.ttl?.toFixed(), change.cursor.length)
    else if (change.type === 'gone') console.log(change.key.length, change.version, change.why === 'evicted')
    else if (change.type === 'gap' || change.type === 'current') break
  }
  return seen
}

export async function limit(cache: Cache): Promise<number | undefined> {
  const { forecast } = await cache.admin.plan({ maxBytes: 2 ** 30 })
  const { maxBytes, nodes } = await cache.admin.apply({ maxBytes: 2 ** 30 })
  console.log(forecast?.bytes, forecast?.maxBytesLeast, nodes[0]?.machine)
  return maxBytes
}

export const refusals: readonly ErrorCode[] = ['LOCK_HELD', 'LOCK_LOST', 'NOT_A_LOCK']

export function embedded(): number | undefined {
  const node: QuorateNode = createNode({ name: 'n1', dataDirectory: 'data', memory: 2 ** 28 })
  const { version, near, memory, busyMs } = node.status()
  console.log(version, near?.recalls, memory?.entryBytes)
  return busyMs
}
