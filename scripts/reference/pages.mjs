// The pages of the API reference, and which exports each one describes.

/**
 * An export goes to the first page of its entry point whose `from` matches `FILE#NAME`, or else to the entry point's page without `from`.
 * The exports in `first` begin the page, and the others follow by name.
 */
export const pages = [
  {
    name: 'client',
    entry: 'index',
    title: 'Client',
    guide: 'client',
    covers: '`connect`, the methods of `Cache`, codecs and errors',
    first: ['connect', 'ConnectOptions', 'Cache', 'Client', 'Key', 'Duration', 'durationMs', 'QuorateError'],
  },
  {
    name: 'keyspace',
    entry: 'index',
    from: /\/keyspace\.ts#/,
    title: 'Keyspace',
    guide: 'client',
    covers: 'a typed view of the keys with one prefix',
    first: ['KeyspaceOptions', 'Keyspace'],
  },
  {
    name: 'collections',
    entry: 'index',
    from: /\/api\/collections\.ts#/,
    title: 'Collections',
    guide: 'collections',
    covers: 'sorted sets, lists, hashes and sets',
    first: ['Collections', 'CollectionOf', 'SortedSet', 'List', 'Hash', 'StringSet'],
  },
  {
    name: 'cluster',
    entry: 'index',
    from: /\/api\/(?:admin|cluster)\.ts#(?!ClientEvents|Listener)|\/observe\/|#OperationEvent|^protocol\/(?!.*errors\.ts)/,
    title: 'Administration and monitoring',
    guide: 'client',
    covers: '`cache.admin`, health, topology and traces',
    first: ['Admin', 'ClusterView', 'PlanChange'],
  },
  {
    name: 'options',
    entry: 'index',
    from: /\/api\/(?!cache|cluster|collections|duration).*#(?!(?:ConnectOptions|Key)$)/,
    title: 'Options and results',
    guide: 'client',
    covers: 'what reads, writes, loaders, tags, locks, rate limits and watches take and return',
    first: [],
  },
  {
    name: 'node',
    entry: 'node',
    title: 'Embedded node',
    guide: 'installing',
    covers: '`createNode`, its options and the methods of a node',
    first: ['createNode', 'NodeOptions', 'QuorateNode'],
  },
  {
    name: 'node-status',
    entry: 'node',
    from: /\/(?:event|measures|status)\.ts#/,
    title: 'Status of an embedded node',
    guide: 'installing',
    covers: 'status, metrics and events',
    first: ['NodeStatus', 'NodeMeasures'],
  },
  {
    name: 'testing',
    entry: 'testing',
    title: 'Test cache',
    guide: 'testing',
    covers: 'a cache in memory, for tests',
    first: ['createTestCache', 'TestCache'],
  },
  {
    name: 'next',
    entry: 'next',
    title: 'Next.js',
    guide: 'next',
    covers: 'the cache handlers',
    first: ['createCacheHandler'],
  },
  {
    name: 'express-session',
    entry: 'express-session',
    title: 'express-session',
    guide: 'adapters',
    covers: 'the session store',
    first: ['QuorateSessionStore'],
  },
  {
    name: 'keyv',
    entry: 'keyv',
    title: 'Keyv',
    guide: 'adapters',
    covers: 'the store',
    first: ['QuorateKeyv'],
  },
  {
    name: 'unstorage',
    entry: 'unstorage',
    title: 'unstorage',
    guide: 'adapters',
    covers: 'the driver',
    first: ['quorateDriver'],
  },
  {
    name: 'checker',
    entry: 'checker',
    title: 'Checker',
    guide: 'checker',
    covers: 'checking a history for linearizability',
    first: ['readHistory', 'checkHistory'],
  },
]

/** No application needs these exports: the interface between Next.js and its handlers, and what only our own tools use of a node. */
const OMITTED =
  /^next\/src\/next-types\.ts#|^node\/.*\/(?:recovery\/|flight\/|(?:settings|exposed-addresses)\.ts#)|#SlotOwner$/
/** The checker's other exports serve the harness and its pages. */
const OF_CHECKER =
  /#(?:(?:read|check)History|History\w*|CheckOptions|(?:Key)?Verdict|Outcome|Model|models|modelNamed|parseRecord|formatHtml)$/

/** Returns the page of an export, or undefined if the reference omits it. `origin` is `FILE#NAME`, with a path below `packages`. */
export function pageOf(entry, origin) {
  if (OMITTED.test(origin) || (entry === 'checker' && !OF_CHECKER.test(origin))) return undefined
  const candidates = pages.filter((page) => page.entry === entry)
  const page = candidates.find(({ from }) => from?.test(origin)) ?? candidates.find(({ from }) => !from)
  if (page === undefined)
    throw new Error(`the entry point ${entry} needs a page in scripts/reference/pages.mjs`)
  return page
}

export const importOf = ({ entry }) => (entry === 'index' ? 'quorate' : `quorate/${entry}`)

/** The pages in docs/reference that do not come from the types. People write them, around their generated blocks. */
export const otherPages = ['backup-format', 'commands', 'json', 'log-events', 'metrics'].map(
  (name) => `${name}.md`,
)
