// Connects the node's Redis ports to the cluster plan and to the ports of other nodes. The ports open before the node starts.
import type { ClusterContact, PortAccess, PortLink, PortReadCounter, RedisSettings } from '@quorate/protocol'
import type { AccessControl } from '../access/access.ts'
import { AuditLog } from '../access/audit.ts'
import { membersOf, reachesLeader } from './cluster-contact.ts'
import type { NodeDeps } from './node-deps.ts'

/** `isConfirmed` is false until the plan has come from the cluster. */
type SettingsListener = (settings: RedisSettings, isConfirmed: boolean) => void

export class RedisPorts {
  readonly #listeners: SettingsListener[] = []
  readonly #tokenListeners: (() => void)[] = []
  readonly #access: Pick<AccessControl, 'callerOf'>
  readonly #countReads: PortReadCounter['countReads']
  /** It has a rate limit of its own. A shard's leader logs a refused key first, and would leave no room for the client's address. */
  #audit: AuditLog | null = null
  #deps: NodeDeps | null = null
  #handler: Parameters<PortLink['listen']>[0] | null = null

  /** Has no peers until the node has started. */
  readonly link: PortLink & ClusterContact & PortAccess & PortReadCounter = {
    countReads: (count, isHit) => this.#countReads(count, isHit),
    nodeNumber: () => this.#deps?.broker.ports.nodeNumber() ?? 0,
    ask: async (request, wanted) => this.#deps?.broker.ports.ask(request, wanted) ?? [],
    listen: (handler) => {
      this.#handler = handler
      this.#deps?.broker.ports.listen(handler)
    },
    reachesLeader: () => this.#deps !== null && reachesLeader(this.#deps),
    hasLevel: (level) =>
      this.#deps === null || this.#deps.plan.record.epoch === 0 || this.#deps.level.has(level),
    members: () => (this.#deps === null ? [] : membersOf(this.#deps)),
    shardMap: () => this.#deps?.map.withCurrentLimit ?? null,
    clockAheadMs: () => this.#deps?.peerHealth.clockAheadMs() ?? null,
    refusalOf: (token) => {
      const found = this.#access.callerOf({ remote: '', token })
      return 'code' in found && found.code === 'NOT_ALLOWED' ? found.message : null
    },
    nameOf: (token) => {
      const found = this.#access.callerOf({ remote: '', token })
      return 'code' in found ? null : found.name
    },
    isAdmin: (token) => {
      const found = this.#access.callerOf({ remote: '', token })
      // A node that requires no tokens accepts any password, and gives its caller no name.
      return !('code' in found) && found.name !== null && found.rights.has('admin') && found.prefixes === null
    },
    tokens: () => this.#deps?.plan.record.plan.tokens ?? [],
    watchTokens: (listener) => void this.#tokenListeners.push(listener),
    logRefusal: (refusal) => this.#audit?.logRefusal({ ...refusal, port: 'redis' }),
  }

  constructor(access: Pick<AccessControl, 'callerOf'>, countReads: PortReadCounter['countReads']) {
    this.#countReads = countReads
    this.#access = access
  }

  watchSettings(listener: SettingsListener): void {
    this.#listeners.push(listener)
    this.#report([listener])
  }

  attach(deps: NodeDeps): void {
    this.#deps = deps
    if (this.#handler !== null) deps.broker.ports.listen(this.#handler)
    this.#audit = new AuditLog(deps.now, deps.event)
    deps.plan.onChange(() => {
      for (const listener of this.#tokenListeners) listener()
      this.#report(this.#listeners)
    })
    this.#report(this.#listeners)
  }

  #report(listeners: readonly SettingsListener[]): void {
    if (this.#deps === null) return
    const { record, isFromDisk } = this.#deps.plan
    // An unreadable plan has the defaults, which would close the plain port.
    if (!record.isReadable) return
    for (const listener of listeners) listener(record.plan.redis, record.epoch > 0 && !isFromDisk)
  }
}
