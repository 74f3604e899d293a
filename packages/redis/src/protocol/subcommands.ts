// The subcommands that the port serves, with their arity as COMMAND reports it. HELP lists them.

type Arities = Readonly<Record<string, Readonly<Record<string, number>>>>

const withoutHelp: Arities = {
  client: {
    setname: 3,
    getname: 2,
    id: 2,
    setinfo: 4,
    'no-evict': 3,
    'no-touch': 3,
    info: 2,
    kill: -3,
    unblock: -3,
    reply: 3,
    list: -2,
    tracking: -3,
    trackinginfo: 2,
    caching: 3,
    getredir: 2,
  },
  cluster: { keyslot: 3, slots: 2, shards: 2, nodes: 2, info: 2, myid: 2, myshardid: 2 },
  command: { count: 2, list: -2, getkeys: -3, docs: -2, info: -2 },
  config: { get: -3, set: -4, resetstat: 2 },
  function: { flush: -2, list: -2 },
  latency: { doctor: 2, graph: 3, histogram: -2, history: 3, latest: 2, reset: -2 },
  memory: { usage: -3 },
  object: { encoding: 3, refcount: 3, idletime: 3 },
  pubsub: { channels: -2, shardchannels: -2, numsub: -2, shardnumsub: -2, numpat: 2 },
  script: { load: 3, exists: -3, kill: 2, flush: -2 },
  slowlog: { get: -2, len: 2, reset: 2 },
  xgroup: { create: -5, setid: -5, destroy: 4, createconsumer: 5, delconsumer: 5 },
  xinfo: { stream: -3, groups: 3, consumers: 4 },
}

export const subcommands: Arities = Object.fromEntries(
  Object.entries(withoutHelp).map(([command, arities]) => [command, { ...arities, help: 2 }]),
)
