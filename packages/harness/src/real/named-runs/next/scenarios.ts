// The cases of the run `next`. Each has its own topic, whose headline begins as `old`, and throws if it fails.
import type { Tagging } from '@quorate/client'
import assert from 'node:assert/strict'
import { printLine } from '../../../shared/command-line/output.ts'
import type { QuorateCluster } from '../../store/quorate-cluster.ts'
import { LARGE_BLOCKS, type Mode } from './application.ts'
import type { Cms } from './cms.ts'
import { TIMEOUT_MS, until, type Visitor } from './visitor.ts'

export interface Site {
  readonly a: Visitor
  readonly b: Visitor
  readonly cms: Cms
  readonly cluster: QuorateCluster
  /** The application's tags, as another program reaches them. */
  readonly scope: Tagging
}

type Scenarios = Readonly<Record<string, (site: Site, topic: string) => Promise<void>>>

/** The client's default timeout. A page that takes this long may have waited for it. */
const OUTAGE_PAGE_MS_MAX = 5_000

const common: Scenarios = {
  'after revalidateTag in one process, the other shows the new page': async (site, topic) => {
    await expectShared(site, `/${topic}`)
    assert.equal(site.cms.readsOf(topic), 1)
    for (let round = 0; round < 5; round++) await expectPublished(site, topic, `edition ${round}`)
  },
  'a page that is rendered during an invalidation is not kept': (site, topic) =>
    expectOverlapDropped(site, topic, `/${topic}`),
  'revalidatePath reaches the page and its data': async (site, topic) => {
    await expectShared(site, `/${topic}`)
    await change(site, topic, { path: `/${topic}` })
    await site.b.expectHeadline(`/${topic}`, 'new')
  },
  'a stale page is served until a render succeeds': (site, topic) =>
    expectStaleUntilRendered(site, topic, `/${topic}`),
  'a page stays stale while its unstable_cache fails': (site, topic) =>
    expectStaleUntilRendered(site, topic, `/unstable/${topic}`),
  'a page of several megabytes is shared and invalidated': async (site, topic) => {
    await expectShared(site, `/large/${topic}`)
    assert.equal(await site.b.tab.value('document.querySelector("p").textContent.length'), 88 * LARGE_BLOCKS)
    await change(site, topic)
    await site.b.expectHeadline(`/large/${topic}`, 'new')
  },
  'without the cluster, pages are rendered, and an invalidation is delivered later': async (site, topic) => {
    const { a, b, cluster, scope } = site
    await expectShared(site, `/fetched/${topic}`)
    const before = await scope.moment()
    await Promise.all(cluster.machines.map((node) => node.kill()))
    await expectPromptPages(site, topic)
    await a.headline(`/${topic}`)
    await a.publish('new')
    await cluster.start(TIMEOUT_MS)
    await untilInvalidated(scope, before)
    await b.warm(`/fetched/${topic}`)
    await b.expectHeadline(`/fetched/${topic}`, 'new')
  },
  'while all nodes hang, pages are rendered': async (site, topic) => {
    for (const node of site.cluster.machines) node.signal('SIGSTOP')
    try {
      await expectPromptPages(site, topic)
    } finally {
      for (const node of site.cluster.machines) node.signal('SIGCONT')
    }
    await site.b.warm(`/${topic}`)
  },
}

/** These count or delay the reads of one render. With `partialPrefetching`, a miss starts a second render in the background. */
const singleRender: Scenarios = {
  'a fetch that runs during an invalidation is not kept': (site, topic) =>
    expectOverlapDropped(site, topic, `/fetched/${topic}`),
  'a page that joins an older call of a cached function is not kept': async (site, topic) => {
    const { a, b, cms } = site
    const finish = await startRender(site, topic, `/${topic}`)
    await change(site, topic)
    const before = cms.readsOf('joining')
    const joined = b.request(`/nested/${topic}`)
    await until('the second page renders', () => cms.readsOf('joining') > before)
    await Promise.all([finish(), joined])
    assert.equal(cms.readsOf(topic), 1, 'the second page has not joined the call')
    await a.expectHeadline(`/nested/${topic}`, 'new')
  },
  'a dynamic page shares its fetch entry, and reloads it when it is stale': async (site, topic) => {
    const { a, b, cms } = site
    const path = `/dynamic?topic=${topic}`
    await a.warm(`/fetched/${topic}`)
    await b.expectHeadline(path, 'old')
    assert.equal(cms.readsOf(topic), 1)
    await change(site, topic, { profile: 'max' })
    await b.expectHeadline(path, 'old')
    await until('the entry is reloaded', async () => (await a.headline(path)) === 'new')
  },
  'each node in turn is killed during a render, just before its invalidation': async (site, topic) => {
    const { a, b, cluster, scope } = site
    for (const node of cluster.machines) {
      await a.warm(`/${topic}`)
      await a.headline(`/${topic}`)
      await scope.invalidate(`topic:${topic}`)
      const finish = await startRender(site, topic, `/${topic}`)
      await node.kill()
      await a.publish(`without ${node.name}`)
      await finish()
      await b.expectHeadline(`/${topic}`, `without ${node.name}`)
      await expectPublished(site, topic, `still no ${node.name}`)
      await cluster.start(TIMEOUT_MS)
    }
  },
}

const classic: Scenarios = {
  'with dynamicParams = false, only the listed pages exist, also after an invalidation': async (
    site,
    topic,
  ) => {
    await expectShared(site, '/fixed/news')
    await change(site, 'news')
    await site.b.expectHeadline('/fixed/news', 'new')
    assert.equal((await site.b.request(`/fixed/${topic}`)).status, 404)
  },
  'a page of the Pages Router is shared and regenerated': async (site, topic) => {
    await expectShared(site, `/props/${topic}`)
    site.cms.headlines.set(topic, 'new')
    await site.a.request(`/api/regenerate?path=/props/${topic}`)
    await site.b.expectHeadline(`/props/${topic}`, 'new')
  },
}

export const scenarios: Readonly<Record<Mode, Scenarios>> = {
  example: common,
  blocking: singleRender,
  classic: { ...classic, ...singleRender, ...common },
}

async function expectShared({ a, b }: Site, path: string): Promise<void> {
  await a.warm(path)
  assert(await b.isCached(path), `the second process has rendered ${path} again`)
  await b.expectHeadline(path, 'old')
}

async function expectPublished({ a, b }: Site, topic: string, headline: string): Promise<void> {
  await b.warm(`/${topic}`)
  await a.headline(`/${topic}`)
  await a.publish(headline)
  await b.expectHeadline(`/${topic}`, headline)
}

async function expectOverlapDropped(site: Site, topic: string, path: string): Promise<void> {
  const finish = await startRender(site, topic, path)
  await change(site, topic)
  // A second request lets the rendering process learn of a later moment, which the running render must not use.
  await site.b.request('/news')
  await finish()
  await site.a.expectHeadline(path, 'new')
  await site.b.warm(path)
  await site.b.expectHeadline(path, 'new')
}

async function expectStaleUntilRendered(site: Site, topic: string, path: string): Promise<void> {
  const { b, cms } = site
  await expectShared(site, path)
  await change(site, topic, { profile: 'max' })
  cms.headlines.delete(topic)
  const before = cms.readsOf(topic)
  await until('three renders have failed', async () => {
    await b.expectHeadline(path, 'old')
    return cms.readsOf(topic) >= before + 3
  })
  cms.headlines.set(topic, 'new')
  await until('the page is rendered again', async () => (await b.headline(path)) === 'new')
}

async function expectPromptPages({ b, cms }: Site, topic: string): Promise<void> {
  const timesMs: number[] = []
  for (let page = 0; page < 5; page++) {
    cms.headlines.set(`${topic}-${page}`, 'uncached')
    await b.expectHeadline(`/nested/${topic}-${page}`, 'uncached')
    timesMs.push(
      Math.round(Number(await b.tab.value('performance.getEntriesByType("navigation")[0].responseEnd'))),
    )
  }
  printLine(`       five pages took ${timesMs.join(', ')} ms`)
  assert(Math.max(...timesMs) < OUTAGE_PAGE_MS_MAX, 'a page has waited for the cluster')
}

/** Lets the second process render the page up to its read of the headline. The returned function lets it finish. */
async function startRender({ b, cms }: Site, topic: string, path: string): Promise<() => Promise<void>> {
  const [before, headline] = [cms.readsOf(topic), cms.headlines.get(topic)]
  const release = cms.delayNextRead(topic)
  const shown = b.headline(path).catch((error: unknown) => error)
  await until('the render reads its headline', () => cms.readsOf(topic) > before)
  return async () => {
    release()
    assert.equal(await shown, headline)
  }
}

/** Changes the headline to `new`, and invalidates it in a Route Handler of the first process, which answers before it is done. */
async function change(
  { a, cms, scope }: Site,
  topic: string,
  how: { profile?: string; path?: string } = {},
): Promise<void> {
  cms.headlines.set(topic, 'new')
  const before = await scope.moment()
  await a.request('/api/revalidate', {
    method: 'POST',
    body: JSON.stringify({ tag: `topic:${topic}`, ...how }),
  })
  await untilInvalidated(scope, before)
}

const untilInvalidated = (scope: Tagging, before: string): Promise<void> =>
  until('the cluster has the invalidation', async () => (await scope.moment()) > before)
