// The requests and revalidations of the run `next-compare`, and the differences from Next.js's own cache that are intended.
import type { Tagging } from '@quorate/client'
import type { Cms } from './cms.ts'
import { TIMEOUT_MS, until } from './visitor.ts'

export interface Answer {
  readonly status: string
  readonly body: string
  readonly 'Cache-Control': string
}

export interface Stage {
  /** Requests go to these processes in turn. */
  readonly urls: readonly string[]
  readonly cms: Cms
  /** Null for Next.js's own cache. */
  readonly scope: Tagging | null
}

interface IntendedDifference {
  readonly major: number
  readonly step: string
  /** The fields that may differ, each with a part of Quorate's answer. */
  readonly expected: Partial<Answer>
}

const STALE = { 'Cache-Control': 's-maxage=1,' }

/** The guide lists these too (docs/guide/next.md, "Differences from Next.js's own cache"). */
export const intendedDifferences: readonly IntendedDifference[] = [
  { major: 16, step: 'origin down, after the profile hours: /open/sport', expected: STALE },
  { major: 16, step: 'after the profile max: /open/news', expected: STALE },
  {
    major: 15,
    step: 'after revalidateTag: /fixed/about',
    expected: { body: '404', ...STALE },
  },
  {
    major: 15,
    step: 'after the render: /fixed/about',
    expected: { status: '200', body: '<h1>edited', 'Cache-Control': 's-maxage=31536000' },
  },
  {
    major: 15,
    step: 'after the loss of all entries: /post/draft',
    expected: { status: '404', body: '404', ...STALE },
  },
]

/** Gives the CMS the content with which the application is built. */
export function resetContent({ headlines }: Cms): void {
  for (const topic of ['news', 'sport', 'about', 'feed', 'home', 'post', 'fresh', 'later'])
    headlines.set(topic, 'built')
  headlines.set('draft', 'none')
}

/** Resolves with the answer of each step, by its name. */
export async function play(stage: Stage, major: number): Promise<Map<string, Answer>> {
  const player = new Player(stage)
  const { headlines } = stage.cms
  headlines.clear()
  const built = ['/', '/open/news', '/open/sport', '/fixed/about', '/feed', '/post/post', '/post/draft']
  await player.visit('origin down, from the build', ...built)
  await player.visit('origin down, from the build again', ...built.toReversed())
  await player.visit('not listed', '/fixed/other')
  await player.visit('middleware', '/alias')
  await player.visit('edge', '/edge')
  resetContent(stage.cms)
  for (const round of ['first', 'second'])
    await player.visit(`${round} image`, '/_next/image?url=/dot.png&w=64&q=75')
  for (const path of ['/open/fresh', '/post/later']) {
    await player.visit('not in the build', path)
    await player.visit('in the next process', path)
  }

  for (const topic of headlines.keys()) headlines.set(topic, 'edited')
  await player.revalidate({ tag: 'topic:news' })
  await player.visit('after revalidateTag', '/open/news', '/open/sport')
  await player.revalidate({ path: '/feed' })
  await player.visit('after revalidatePath', '/feed')
  await player.revalidate({ tag: 'topic:about' })
  await player.visit('after revalidateTag', '/fixed/about')
  if (stage.scope !== null) await player.waitFor('/fixed/about', 'edited')
  await player.visit('after the render', '/fixed/about')
  for (const path of ['/', '/post/post', '/post/draft']) {
    await player.request(`/api/regenerate?path=${path}`)
    await player.visit('after res.revalidate()', path)
  }
  if (major > 15) await playProfiles(player, headlines)
  await stage.scope?.invalidate('quorate:all')
  await player.visit('after the loss of all entries', '/post/post', '/post/draft')
  await player.waitFor('/post/draft', 'edited')
  await player.visit('after the render', '/post/draft')
  return player.answers
}

async function playProfiles(player: Player, headlines: Map<string, string>): Promise<void> {
  headlines.set('news', 'again')
  await player.revalidate({ tag: 'topic:news', profile: 'max' })
  await player.visit('after the profile max', '/open/news')
  await player.waitFor('/open/news', 'again')
  await player.visit('after the render', '/open/news')
  headlines.delete('sport')
  await player.revalidate({ tag: 'topic:sport', profile: 'hours' })
  await player.visit('origin down, after the profile hours', '/open/sport')
}

class Player {
  readonly answers = new Map<string, Answer>()
  readonly #stage: Stage
  #requests = 0

  constructor(stage: Stage) {
    this.#stage = stage
  }

  async visit(situation: string, ...paths: readonly string[]): Promise<void> {
    for (const path of paths) this.answers.set(`${situation}: ${path}`, await this.request(path))
  }

  /** Asks every process, because Next.js repeats a stale answer until the process's own render has ended. */
  waitFor(path: string, headline: string): Promise<void> {
    return until(`${path} shows "${headline}"`, async () => {
      const answers = await Promise.all(this.#stage.urls.map(() => this.request(path)))
      return answers.every(({ body }) => body.includes(`<h1>${headline}`))
    })
  }

  async request(path: string, init: RequestInit = {}): Promise<Answer> {
    const { urls } = this.#stage
    const url = `${urls[this.#requests++ % urls.length]}${path}`
    const response = await fetch(url, {
      ...init,
      redirect: 'manual',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    // The body of a redirect can name the process's port.
    const body = Buffer.from(await response.arrayBuffer())
      .toString('latin1')
      .replaceAll(/localhost:\d+/g, 'localhost')
    return {
      status: String(response.status),
      body,
      'Cache-Control': response.headers.get('cache-control') ?? 'none',
    }
  }

  /** A Route Handler answers before its invalidation has reached the cluster, so this waits for the next moment. */
  async revalidate(body: object): Promise<void> {
    const { scope } = this.#stage
    const before = (await scope?.moment()) ?? ''
    await this.request('/revalidate', { method: 'POST', body: JSON.stringify(body) })
    if (scope !== null)
      await until('the cluster has the invalidation', async () => (await scope.moment()) > before)
  }
}
