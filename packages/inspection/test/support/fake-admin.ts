// The administration of a cluster that is not there: it keeps a view, and a test says what moves after a change.
import type {
  Admin,
  ApplyOptions,
  ClusterView,
  Grant,
  NodeView,
  PlanChange,
  SettledOptions,
  MoveView,
} from '@quorate/client'
import { QuorateError } from '@quorate/protocol'

export const nodeView = (name: string, fields: Partial<NodeView> = {}): NodeView => ({
  name,
  dirId: `dir-${name}`,
  state: 'up',
  drained: false,
  labels: {},
  machine: fields.labels?.['host'] ?? null,
  replicas: 2,
  hostsMeta: true,
  ...fields,
})

export const moveView = (group: number, fields: Partial<MoveView> = {}): MoveView => ({
  group,
  nodes: ['n1', 'n2', 'n3'],
  coming: ['n1'],
  going: ['n4'],
  why: 'drain',
  ...fields,
})

export class FakeAdmin implements Admin {
  current: ClusterView = {
    basis: 'basis-1',
    decidedBy: 'n1',
    copies: 3,
    paused: false,
    movesAtOnce: 4,
    bytesPerSecond: 0,
    replaceAfterMs: 300_000,
    nodes: ['n1', 'n2', 'n3', 'n4'].map((name) => nodeView(name)),
    underWay: [],
    next: [],
    possible: [],
    waits: null,
  }
  /** Every operation but for views, as the client would send it. */
  readonly requests: unknown[] = []
  /** What else a change brings: the moves that follow from it. */
  follows: (change: PlanChange) => Partial<ClusterView> = () => ({})
  /** The views that `settled` meets on its way. Empty: what moves is done at once. */
  way: ClusterView[] = []
  /** Is called at each view of `way`. */
  onView: () => void = () => undefined
  failure: Error | null = null

  async createToken(name: string, grant: Grant): Promise<string> {
    await this.apply({ tokens: { add: [{ name, hash: 'hash', prefixes: [], ...grant }] } })
    return 'secret'
  }
  revokeToken(name: string): Promise<ClusterView> {
    return this.apply({ tokens: { revoke: [name] } })
  }
  async view(): Promise<ClusterView> {
    if (this.failure !== null) throw this.failure
    return this.current
  }
  async plan(change: PlanChange = {}): Promise<ClusterView> {
    const view = await this.view()
    const { copies, paused, movesAtOnce, bytesPerSecond, drain = [], undrain = [], labels = {} } = change
    const given = Object.entries({ copies, paused, movesAtOnce, bytesPerSecond })
    const { preferLeaders: before, ...rest } = view
    const { preferLeaders = before } = change
    return {
      ...rest,
      ...(preferLeaders != null && { preferLeaders }),
      ...Object.fromEntries(given.filter(([, value]) => value !== undefined)),
      nodes: view.nodes.map((node) => ({
        ...node,
        drained: drain.includes(node.name) || (node.drained && !undrain.includes(node.name)),
        labels: relabelled(node, labels[node.name] ?? {}),
      })),
      ...this.follows(change),
    }
  }
  async apply(change: PlanChange, { basis }: ApplyOptions = {}): Promise<ClusterView> {
    if (basis !== undefined && basis !== this.current.basis)
      throw new QuorateError('STALE', 'not-done', 'the cluster has changed since that plan was made')
    this.requests.push(basis === undefined ? change : { change, basis })
    this.current = { ...(await this.plan(change)), basis: `${this.current.basis}+` }
    return this.current
  }
  drain = (node: string): Promise<ClusterView> => this.apply({ drain: [node] })
  undrain = (node: string): Promise<ClusterView> => this.apply({ undrain: [node] })
  label = (node: string, labels: Readonly<Record<string, string | null>>): Promise<ClusterView> =>
    this.apply({ labels: { [node]: labels } })
  setCopies = (copies: 1 | 3 | 5): Promise<ClusterView> => this.apply({ copies })
  pause = (): Promise<ClusterView> => this.apply({ paused: true })
  resume = (): Promise<ClusterView> => this.apply({ paused: false })
  cancel = (): Promise<ClusterView> => this.apply({ moves: [] })
  async removeNode(node: string, { lost = false }: { readonly lost?: boolean } = {}): Promise<ClusterView> {
    this.requests.push(lost ? { remove: node, lost } : { remove: node })
    this.current = { ...this.current, nodes: this.current.nodes.filter(({ name }) => name !== node) }
    return this.current
  }
  onTransfer: (shard: number, node: string | undefined) => void = () => undefined
  async transferLeader(shard: number, node?: string): Promise<void> {
    this.requests.push({ transfer: shard, to: node })
    this.onTransfer(shard, node)
  }
  async settled({ signal, onProgress }: SettledOptions = {}): Promise<ClusterView> {
    const { current } = this
    const isHeld = current.paused || current.waits !== null
    const end = {
      ...current,
      underWay: [],
      next: isHeld ? current.next : [],
      nodes: current.nodes.map((node) => (node.drained && !isHeld ? { ...node, replicas: 0 } : node)),
    }
    for (const view of [...this.way, end]) {
      if (signal?.aborted === true) throw new QuorateError('ABORTED', 'not-done', 'the operation was aborted')
      onProgress?.(view)
      this.onView()
    }
    if (signal?.aborted === true) throw new QuorateError('ABORTED', 'not-done', 'the operation was aborted')
    this.current = end
    return end
  }
}

function relabelled(
  { labels }: NodeView,
  change: Readonly<Record<string, string | null>>,
): Readonly<Record<string, string>> {
  const all = Object.entries({ ...labels, ...change })
  return Object.fromEntries(all.flatMap(([name, value]) => (value === null ? [] : [[name, value]])))
}

/** Each pair is the present and the planned number of slots of a shard, from shard 1 on. A shard that is to have none is leaving. */
export function slotsView(
  ...pairs: readonly (readonly [number, number])[]
): NonNullable<ClusterView['slots']> {
  const left = pairs.reduce((sum, [slots, planned]) => sum + Math.max(0, planned - slots), 0)
  const shards = pairs.map(([slots, slotsPlanned], at) => ({
    shard: at + 1,
    state: slotsPlanned === 0 ? ('leaving' as const) : ('open' as const),
    weight: 1,
    slots,
    slotsPlanned,
  }))
  return { shards, underWay: [], left, done: 0, least: left, spread: [1, 1], maxPauseMs: 1_000, waits: null }
}
