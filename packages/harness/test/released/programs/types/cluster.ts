// The types of administration, events and traces. The file is compiled, and never run.
import type {
  Admin,
  AdminOptions,
  ApplyOptions,
  Cache,
  CallTrace,
  ClientEvents,
  ClusterView,
  CommandTrace,
  Copies,
  EvictionPolicy,
  GetOrSetOutcome,
  Grant,
  Health,
  Labels,
  Listener,
  MoveReason,
  MoveView,
  NodeReport,
  NodeView,
  PlanChange,
  RedisSettings,
  RetryTrace,
  Right,
  SettledOptions,
  ShardHealth,
  ShardMap,
  TopologyView,
} from 'quorate'

export async function administration(admin: Admin, call: AdminOptions): Promise<readonly MoveView[]> {
  const copies: Copies = 5
  const change: PlanChange = { copies, drain: ['n4'], shards: { do: 'split', shard: 3 }, leaders: 'even' }
  const { basis }: ClusterView = await admin.plan(change, call)
  const applying: ApplyOptions = { ...call, basis }
  await admin.apply(change, applying)
  const settled: SettledOptions = { timeout: 1_000, onProgress: ({ next }) => console.log(next.length) }
  const { nodes, underWay } = await admin.settled(settled)
  const silent: readonly NodeView[] = nodes.filter(({ state }) => state === 'silent' || state === 'lost')
  const labels: Labels | undefined = silent[0]?.labels
  const reasons: readonly MoveReason[] = underWay.map(({ why }) => why)
  const rights: readonly Right[] = ['read', 'write', 'admin']
  const grant: Grant = { rights, prefixes: ['sessions:'] }
  const secret: string = await admin.createToken('web', grant)
  await admin.removeNode('n4', { lost: true })
  console.log(labels?.['zone'], reasons, secret.length)
  return underWay
}

export async function sizeLimit(cache: Cache): Promise<number | undefined> {
  const { forecast } = await cache.admin.plan({ maxBytes: 2 ** 30 })
  const { maxBytes, nodes } = await cache.admin.apply({ maxBytes: 2 ** 30 })
  console.log(forecast?.bytes, forecast?.maxBytesLeast, nodes[0]?.machine)
  return maxBytes
}

export async function settings(
  cache: Cache,
  policy: EvictionPolicy = 'allkeys-lru',
): Promise<boolean | undefined> {
  const redis: RedisSettings = { standalone: true, policies: { 17: policy }, lockPrefixes: ['lock:'] }
  await cache.admin.apply({ redis })
  return (await cache.admin.view()).redis?.standalone
}

export async function preferZone({ admin }: Cache, zone: string | null): Promise<string | undefined> {
  await admin.apply({ preferLeaders: zone === null ? null : { zone } })
  return (await admin.view()).preferLeaders?.['zone']
}

export const reason: MoveReason = 'full'

export async function awaited({ admin }: Cache): Promise<readonly string[]> {
  return (await admin.view()).awaitedNodes ?? []
}

export const copied = ({ underWay }: ClusterView): unknown[] =>
  underWay.map((move) => [move.coming.length, move.bytes, move.copiedBytes])

export async function observing(cache: Cache): Promise<string> {
  const hear: Listener<'leader'> = ({ shard, address }) => console.log(shard.toFixed(), address.length)
  const off: () => void = cache.on('leader', hear)
  off()
  cache.on('reconnecting', ({ code, message }: ClientEvents['reconnecting']) => console.log(code, message))
  const { status, shards }: Health = await cache.health()
  const unserved: readonly ShardHealth[] = shards.filter(({ leader }) => leader === null)
  const view: TopologyView = cache.topology()
  const map: ShardMap = cache.shardMap()
  const reports: readonly NodeReport[] = await cache.status()
  await cache.close()
  switch (status) {
    case 'ok':
      return `${map.epoch} ${view.nodes[0]?.name ?? ''}`
    case 'degraded':
      return `${unserved.length}`
    case 'unavailable':
      return reports[0]?.error?.hint ?? ''
  }
}

export function alert(cache: Cache, log: (line: string) => void): void {
  cache.on('away', ({ error }) => log(error.message))
  cache.on('back', ({ awayMs }) => log(awayMs.toFixed(0)))
}

export const attribute = (trace: CommandTrace, retry: RetryTrace): string =>
  `${trace['db.operation.name']} ${trace['error.type'] ?? ''} ${retry.attempts} ${retry.code ?? ''}`

export const loadOutcomes: readonly GetOrSetOutcome[] = ['hit', 'stale', 'waited', 'loaded', 'not-stored']

export function lockWait(trace: CallTrace): number | undefined {
  return trace['quorate.outcome'] === 'waited' ? trace['quorate.wait_ms'] : undefined
}
