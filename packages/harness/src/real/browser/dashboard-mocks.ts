// Overviews of states that are hard to produce on one machine. The real page gets them in the place of its server's answers.
import type { ClusterOverview } from '@quorate/dashboard'

/** Returns a script that answers the page's polls with these overviews in turn. */
export const mockScript = (pictures: readonly ClusterOverview[]): string => `{
  const pictures = ${JSON.stringify(pictures)}
  window.polls = 0
  window.fetch = async (path) => Response.json(path.startsWith('page/picture') ? pictures[polls++ % pictures.length] : [])
}`

export const withFullDisk = (real: ClusterOverview): ClusterOverview => ({
  ...real,
  nodes: real.nodes.map((node, index) => ({ ...node, isDiskFull: index === 1 })),
  findings: [
    {
      check: 'disks have space',
      level: 'wrong',
      what: 'the disk of n2 is full',
      means: 'the shards it leads refuse writes, and it accepts no new replicas',
      do: 'free up disk space; writes resume automatically',
    },
  ],
})

const NODES = 300
const SHARDS = 1024
const RECOVERING = 4
/** A name that contains HTML must be rendered as plain text. */
const nameOf = (index: number): string => (index === RECOVERING ? '<i>n5</i>' : `n${index + 1}`)

export function withManyNodes({ demo: _demo, ...real }: ClusterOverview, turn: number): ClusterOverview {
  const placement = Array.from({ length: SHARDS }, (_, at) => {
    const hosts = [0, 1, 2].map((copy) => (at + copy) % NODES)
    const leader = hosts.find((host) => host !== RECOVERING) ?? 0
    const copies = hosts.map((host) => ({
      node: nameOf(host),
      role: host === leader ? ('leader' as const) : ('follower' as const),
      lag: host === RECOVERING ? 4200 : 0,
    }))
    return {
      shard: at + 1,
      leader: nameOf(leader),
      term: 2,
      slots: 16,
      slotsPlanned: 16,
      keys: 12,
      bytes: 34_000,
      copies,
    }
  })
  const nodes = Array.from({ length: NODES }, (_, index) => ({
    name: nameOf(index),
    zone: `eu-${'abc'[index % 3]}`,
    state: index === RECOVERING ? 'recovering' : 'serving',
    leads: placement.filter(({ leader }) => leader === nameOf(index)).length,
    readsPerSecond: 200 + ((index * 371) % 1400) + 100 * Math.sin(turn + index),
    writesPerSecond: 40 + ((index * 17) % 90),
    requestMs: 2 + (index % 9) / 4,
    busy: 0.1 + (index % 5) / 20,
    diskMs: 1 + (index % 7) / 5,
    isDiskFull: false,
    memoryBytes: (300 + index) * 2 ** 20,
    memoryBytesMax: null,
  }))
  const finding = {
    check: 'nodes serve',
    level: 'wrong',
    what: `${nameOf(RECOVERING)} is recovering`,
    means: 'it is not serving requests yet',
    do: 'wait a moment',
  } as const
  return {
    ...real,
    servedBy: 'n1',
    findings: [finding],
    shards: SHARDS,
    servedShards: SHARDS,
    nodes,
    placement,
  }
}
