// @vitest-environment happy-dom
// Renders every view of `viewTitles` for every scene, because the compiler cannot check the props in `htm` templates.
import { h, render } from 'preact'
import { act } from 'preact/test-utils'
import { describe, expect, test, vi } from 'vitest'
import { type ViewName, viewTitles } from '../../src/route.ts'
import { Clients } from '../../src/views/clients.ts'
import { element, flaws, serve, show, texts } from '../support/browser.ts'
import { node } from '../fixtures.ts'
import { details, nothingHot, row, type Scene, scenes, shard, well } from '../support/scenes.ts'

type SceneName = keyof typeof scenes

/** The text of the elements that match each selector. The rows of a table have ` | ` between their cells. */
type Content = Readonly<Record<string, readonly unknown[]>>

const TILES = '.tile'
const CHARTS = '.chart header'
const TITLES = '.panel:not(.chart) h2'
const ALERTS = '[role=alert]'
const EMPTY = '.empty b'
const NO_LEADER = ['shard 2 has no leader']
const anyText = expect.stringMatching(/\d/)

const contents: Readonly<Record<ViewName, Readonly<Record<SceneName, Content>>>> = {
  overview: {
    healthy: {
      [TILES]: [
        'Keys 12,000 internal keys included',
        'Size 82 MiB cache and databases',
        'Hit rate 75 % in the last minute',
        'Operations/s 850 50 writes/s',
        'Latency, p99 2 ms median 1 ms',
        'Evictions 17 3 per second',
      ],
      '.databases li': [
        'Cache 64 MiB of 128 MiB',
        'Database 0 9.0 MiB of 10 MiB, never evicted',
        'Database 1 9.0 MiB of 10 MiB, allkeys-lru',
      ],
      [TITLES]: ['2 nodes, 2 shards', 'Recent events on n1'],
      '.node': ['n1 1 2 750 ops/s · memory 90 MiB', 'n2 1 2 0 ops/s · memory 80 MiB'],
      '.health header > a': ['All events'],
      '.event > bdi': ['leads shard 2 now', 'has formed the cluster'],
      [CHARTS]: [
        'Ops/s reads 700 writes 50 near 100',
        'Hit rate hits 75 %',
        'Latency p50 1 ms p99 2 ms',
        'Keys keys 12k',
        'Size used 82 MiB',
        'Removals/s expired 4 evicted 3',
      ],
    },
    degraded: {
      '.groups h3': ['zone a', 'zone b'],
      '.node': ['n1 1 2 disk full', 'n2 2 unreachable', 'n3 1 lag 450 0 ops/s · memory 1 B · m3'],
      'footer.moving': [
        '3 replica moves running, 2 planned blocked: no node has room',
        '192 of 1,000 slots moved',
      ],
      '.moves li': [
        'shard 1: n2 → n3 drain 8.0 MiB of 32 MiB copied',
        'shard 2: add n3 copies',
        'the meta group: remove n2 drain rolling back',
        'shard 2 → 1 1.0 MiB of 4.0 MiB copied',
      ],
      '.finding': [
        'Problem n2 is unreachable Shard 2 has no majority. Fix: start it, or: quorate node remove n2 Copy',
        'Advice n3 lags It is catching up. Fix: wait',
      ],
      '.annotations b': ['n2 down'],
      '.missing': [expect.stringMatching(/^History is missing from n2 \(29 s\), n3 \(4 s\)\./)],
    },
    unreachable: {
      '.tile .value': ['–', '–', '–', '–', '–', '–'],
      '.load': ['1,200 succeeded 3 failed waiting 2 s Demo load'],
      '.node': ['n1 Start unreachable'],
    },
    empty: { '.tile .value': ['0', '0 B', '–', '0', '–', '0'], '.node': ['n1 1 0 ops/s · memory 1 B'] },
  },
  cluster: {
    healthy: {
      [TITLES]: ['2 nodes, 2 shards', 'Shards', 'Nodes'],
      '.legend:has(.copy)': ['leader follower catching up down'],
      '[aria-label=Shards] tbody tr': [
        '1 | n1 | n1 n2 | 8,192 | 6,000 | 32 MiB | 3 | 2',
        '2 | n1 | n1 n2 | 8,192 | 6,000 | 32 MiB | 3 | 2',
      ],
      '[aria-label=Nodes] tbody tr': [
        'n1 | serving | 2 | 700 | 50 | 1.5 ms | 25 % | 2 ms | 90 MiB of 512 MiB',
        'n2 | serving | 0 | 0 | 0 | 1 ms | 0 % | 1 ms | 80 MiB',
      ],
      [CHARTS]: [
        'Reads/s n1 700 n2 0',
        'Writes/s n1 50 n2 0',
        'Mean latency n1 1.5 ms n2 –',
        'Event loop utilization n1 25 % n2 0 %',
        'Disk write latency n1 2 ms n2 1 ms',
        'Memory n1 90 MiB n2 80 MiB',
      ],
    },
    degraded: {
      '[aria-label=Shards] tbody tr': [
        '1 | n1 | n1 n3 lag 450 | 8,192 → 9,000 | 6,000 | 32 MiB | 3 | 450',
        '2 | none | n1 n2 | 8,192 → 7,384 | 6,000 | 32 MiB | 3 | 0',
      ],
      '[aria-label=Nodes] .badge': ['disk full', 'unreachable', 'serving'],
    },
    unreachable: { '[aria-label=Nodes] tbody tr': ['n1 | unreachable | – | – | – | – | – | – | –'] },
    empty: { '[aria-label=Shards] tbody tr': ['1 | n1 | n1 | 16,384 | 0 | 0 B | 3 | 0'] },
  },
  keys: {
    healthy: {
      'tbody tr': ['object | user:1 | 10 min | 2.0 KiB', 'number | visits | none | 9 B'],
      '.key-list footer': ['2 keys · search complete'],
      [EMPTY]: ['No key selected'],
    },
    degraded: { [ALERTS]: NO_LEADER },
    unreachable: { [ALERTS]: NO_LEADER },
    empty: { [EMPTY]: ['No keys found', 'No key selected'] },
  },
  hot: {
    healthy: {
      '.caption p': [
        '750 operations per second in 2 shards led by n1. Sizes come from 50 % of the entries, and include the key and 64 bytes.',
      ],
      '.rankings > *': [
        'Busiest keys user:1 100/s cluster db 3 cart 10/s',
        'Busiest prefixes user: 400/s',
        'Largest keys report 1.0 MiB',
        'Largest prefixes page: 20 MiB',
        'Most missed prefixes None The count found no keys.',
      ],
    },
    degraded: { [ALERTS]: NO_LEADER },
    unreachable: { '.caption p': [expect.stringMatching(/^Nothing was counted/)] },
    empty: { [EMPTY]: ['None', 'None', 'None', 'None', 'None'] },
  },
  clients: {
    healthy: {
      [TITLES]: ['2 connections to n1'],
      'input[aria-label="Filter clients"]': [''],
      'tbody tr': [
        '10.0.0.7:5001 | n1 | 1,500 | native | web | 2 | – | 45 s',
        '10.0.0.8:5002 | n1 | 3 | redis | – | 2 | 4 s | 45 s',
      ],
    },
    degraded: { [ALERTS]: NO_LEADER },
    unreachable: { [TITLES]: ['0 connections to 0 of 1 node'] },
    empty: { [EMPTY]: ['No matching clients'] },
  },
  events: {
    healthy: {
      '.panel header': ['2 events on n1 Warnings and errors'],
      // The time depends on the machine's zone and locale.
      time: [anyText, anyText],
      'td.wide': ['leads shard 2 now', 'has formed the cluster'],
    },
    degraded: {
      'td .badge': ['warn', 'error', 'info'],
      'td.wide': ['has lost a connection to n2', 'reports disk full (free (bytes: 0))', 'is stopping'],
      'td code': ['peer_lost', 'disk_full', 'stopping'],
    },
    unreachable: { [TITLES]: ['0 events on all nodes'] },
    empty: { [EMPTY]: ['No matching events'] },
  },
}

const verdicts: Readonly<Record<SceneName, string>> = {
  healthy: 'All is well: 24 checks found nothing wrong',
  degraded: '1 thing is wrong, and 1 of 2 shards is served',
  unreachable: '1 thing is wrong',
  empty: 'All is well: 24 checks found nothing wrong',
}

function expectContent(content: Content): void {
  expect(flaws()).toEqual([])
  expect(Object.keys(content)).not.toEqual([])
  expect(Object.fromEntries(Object.keys(content).map((selector) => [selector, texts(selector)]))).toEqual(
    content,
  )
}

const answering = (answers: Scene['answers']): Scene => ({
  ...scenes.healthy,
  answers: { ...scenes.healthy.answers, ...answers },
})

describe.each(Object.keys(viewTitles) as ViewName[])('the view "%s"', (view) => {
  test.each(Object.keys(scenes) as SceneName[])('shows the data of a cluster that is %s', async (scene) => {
    expect(contents, 'a new view needs its expected content').toHaveProperty([view, scene])
    await show(`#/${view}`, scenes[scene])
    expectContent({
      h1: [viewTitles[view]],
      '[aria-current=page]': [viewTitles[view]],
      '.verdict': [verdicts[scene]],
    })
    expectContent(contents[view][scene])
  })
})

test('the totals are lower bounds while a shard has no reachable copy, and its row has no figures', async () => {
  const lost = shard(2, {
    leader: null,
    term: null,
    keys: null,
    bytes: null,
    copies: [{ node: 'n2', role: 'down', lag: null }],
  })
  const scene = { ...scenes.healthy, picture: { ...well, placement: [shard(1), lost] } }
  await show('#/overview', scene)
  expect(texts(TILES)).toEqual(
    expect.arrayContaining([
      'Keys ≥12,000 1 shard unknown',
      'Size ≥82 MiB 1 shard unknown',
      'Evictions ≥17 1 shard unknown',
    ]),
  )
  await show('#/cluster', scene)
  expect(texts('[aria-label=Shards] tbody tr')[1]).toBe('2 | none | n2 | 8,192 | – | – | – | –')
})

test('the hot keys view groups below a prefix, which stays text, and marks the sizes that the sample cannot support', async () => {
  const prefix = '<b>:'
  const accesses = [{ prefix: `${prefix}a:`, reads: 50, misses: 25, writes: 5 }]
  const largestPrefixes = [
    { prefix, bytes: 2_048, standardError: 0 },
    { prefix: `${prefix}a:`, bytes: 1_024, standardError: 512 },
  ]
  const hot = [{ ...nothingHot, prefix, accesses, largestPrefixes, unsampledBytes: 4_096 }]
  await show('#/hot?prefix=%3Cb%3E%3A', answering({ hot }))
  expectContent({
    '.below bdi': [prefix],
    '.ranking li': [
      '<b>: ≥2.0 KiB',
      '<b>:a: too few samples',
      '<b>:a: 5/s reads 10/s, misses 5/s, writes 1/s',
    ],
  })
  expect(element('.ranking li:nth-child(2) a').getAttribute('href')).toBe('#/hot?prefix=%3Cb%3E%3Aa%3A')
})

test('the key browser shows the facts and the value of the chosen key', async () => {
  const { id } = row('user:1')
  expect(await show(`#/keys?key=${id}`, scenes.healthy)).toContain(`page/entry?id=${id}&from=`)
  expectContent({
    '[aria-current=true]': ['user:1'],
    '.entry h2': ['object user:1'],
    '.facts dd': ['Quorate clients', '2.0 KiB', '10 min', '41', '2', '77', 'yes', anyText, 'users'],
    '[aria-label=Value]': ['{ "name" : "Ada" }'],
  })
})

test('the key browser keeps a long key out of the URLs of its requests', async () => {
  const { id } = row('k'.repeat(16_384))
  const requests = await show(`#/keys?key=${id}&cursor=1-${id}`, scenes.healthy)
  expect(requests).toEqual(expect.arrayContaining(['page/entry', 'page/entries']))
})

test('the key browser marks entries that are invalidated, stale or unchecked, but not valid ones', async () => {
  const statuses = ['valid', 'invalidated', 'stale', 'unchecked'] as const
  const rows = statuses.map((tagStatus, at) => row(`user:${at}`, { tagStatus }))
  const entries = { rows, next: null, scanned: 4, progress: 1 }
  await show('#/keys?key=ab', answering({ entries, entry: details({ tagStatus: 'invalidated' }) }))
  expectContent({
    '.key-list tbody a': ['user:0', 'invalidated user:1', 'stale user:2', 'tags unchecked user:3'],
    '.entry h2': ['object invalidated user:1'],
    '.entry .note': [expect.stringContaining('reads miss this entry')],
  })
})

test('the key browser links to the neighbouring pages of keys and of members', async () => {
  const members = {
    length: 250,
    offset: 50,
    columns: ['Field', 'Value'],
    rows: [['name', 'Ada']],
    next: 'm2',
  }
  const rows = Array.from({ length: 100 }, (_, at) => row(`user:${at}`))
  const entries = { rows, next: 'k2', scanned: 400, progress: 0.25 }
  await show(
    '#/keys?cursor=k1&key=ab&from=m1',
    answering({ entries, entry: details({ type: 'hash', value: null, members }) }),
  )
  expectContent({
    '.members tbody tr': ['name | Ada'],
    footer: ['100 keys of 400 scanned · 25 % of the slots searched First Next', '51–51 of 250 First Next'],
  })
  expect([...document.querySelectorAll('a[rel]')].map((link) => link.getAttribute('href'))).toEqual([
    '#/keys?db=all&key=ab&from=m1',
    '#/keys?db=all&cursor=k2&key=ab&from=m1',
    '#/keys?db=all&cursor=k1&key=ab',
    '#/keys?db=all&cursor=k1&key=ab&from=m2',
  ])
})

test('the clients view waits for a slow answer, instead of asking again', async () => {
  serve({})
  const slow = vi.fn<typeof fetch>(() => new Promise(() => undefined))
  vi.stubGlobal('fetch', slow)
  for (const later of [10_000, 20_000]) {
    const props = { picture: well, query: {}, now: Date.now() + later }
    await act(() => render(h(Clients as () => null, props), document.body))
  }
  expect(slow).toHaveBeenCalledOnce()
})

test('the bar of the room for writes is short if little room is left', async () => {
  const used = { log: 100, tables: 200, values: 300, garbage: 100, other: 200 }
  const nodes = [node('n1', { disk: { freeBytes: 600, reserveBytes: 500, used } })]
  await show('#/cluster', { ...scenes.healthy, picture: { ...well, nodes } })
  expect(element('[aria-label=Disks] .bar i').getAttribute('style')).toMatch(/width: 10%/)
})

test('the cluster view draws a large cluster as squares, and finds a node by its name', async () => {
  const nodes = Array.from({ length: 20 }, (_, at) => node(`n${at + 1}`))
  const placement = Array.from({ length: 40 }, (_, at) => shard(at + 1))
  await show('#/cluster?node=n2', { ...scenes.healthy, picture: { ...well, nodes, placement } })
  expectContent({
    '.squares a': nodes.map(() => ''),
    '.panel:has(> .nodes) h2': ['Matching nodes'],
    'input[aria-label="Find a node"]': [''],
    '.node b': ['n2'],
    '.node a': ['+8'],
    'button.small': ['Show all 40'],
  })
})

test.each(['overview', 'cluster'])(
  'the buttons in the view "%s" send their orders to `quorate dev`',
  async (view) => {
    const onAction = vi.fn<(path: string) => void>()
    await show(
      `#/${view}`,
      { ...scenes.unreachable, picture: { ...scenes.unreachable.picture, shards: 2 } },
      { onAction },
    )
    vi.stubGlobal('confirm', () => true)
    for (const selector of ['.load input', '#add-shard', 'button.start']) element(selector).click()
    expect(onAction.mock.calls.flat()).toEqual(['load?on=false', 'add-shard?shards=2', 'start?node=n1'])
  },
)

test('the frame keeps the last data and says why if the server has stopped answering', async () => {
  await show('#/overview', scenes.healthy, { fault: 'The server is not responding' })
  expectContent({
    [ALERTS]: ['The server is not responding'],
    '.source': ['Served by n1 Not connected'],
    '.verdict': [],
    '.outdated .node b': ['n1', 'n2'],
  })
})

describe('the databases of the plain port', () => {
  test('the key browser opens on all keys, and offers the numbers of both ports', async () => {
    const requests = await show('#/keys', answering({}))
    expect(requests).toContainEqual(expect.stringContaining('page/entries?db=all&'))
    const numbers = Array.from({ length: 16 }, (_, number) => `db ${number}`)
    const ofCluster = numbers.slice(1).map((one) => `cluster ${one}`)
    expectContent({
      option: ['All keys', ...numbers, 'Quorate clients', ...ofCluster],
      'option[value="16"]': ['db 0'],
    })
  })

  test("the overview has the clients' numbers, and the cache beside them", async () => {
    await show('#/overview', answering({}))
    expectContent({
      '.databases a[href="#/keys?db=16"]': ['Database 0'],
      '.databases a[href="#/keys?db=0"]': ['Cache'],
    })
  })

  test("hot keys have the clients' numbers, and tags their names", async () => {
    const busiestKeys = ['\0db17\0{17}job', '\0tags{0000}tag/users', 'page'].map((key) => ({
      key,
      operations: 5,
    }))
    await show('#/hot', answering({ hot: [{ ...nothingHot, busiestKeys }] }))
    expectContent({ '.ranking a': ['db 1 job', 'tag users', 'page'] })
    expect(element('.ranking li:last-child a').getAttribute('href')).toBe('#/keys?db=0&match=page')
  })
})
