import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'

const root = path.resolve(import.meta.dirname, '..', '..')
const docs = path.join(root, 'docs')
const read = (name: string) => readFileSync(path.join(docs, name), 'utf8')

/** Everything that people read or write: documents, code, tests, mutants, the files of CI. Paths begin at the root of the repository. */
const texts = new Map(
  ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md', 'docs', 'packages', 'scripts', '.ci']
    .flatMap(filesIn)
    .filter((file) => /\.(?:md|ts|mjs|js|txt|ya?ml|service)$|\/(?:Dockerfile|run)$/.test(file))
    .map((file) => [file, readFileSync(path.join(root, file), 'utf8')]),
)

function filesIn(name: string): string[] {
  if (!statSync(path.join(root, name)).isDirectory()) return [name]
  return readdirSync(path.join(root, name))
    .filter((entry) => entry !== 'node_modules' && entry !== 'dist')
    .flatMap((entry) => filesIn(`${name}/${entry}`))
}

const withoutCode = (text: string): string => text.replaceAll(/^ *```.*?^ *```/gms, '')
const headingsOf = (page: string): string[] =>
  [...withoutCode(texts.get(page) ?? '').matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => heading)
/** Makes an anchor of a heading, as GitHub does. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-')

test('every relative link in a document points to an existing file and heading', () => {
  const dead = [...texts]
    .filter(([file]) => file.endsWith('.md'))
    .flatMap(([file, text]) =>
      [...withoutCode(text).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]+))?\)/g)]
        .filter(([, target = '', anchor]) => {
          const page = target === '' ? file : path.posix.join(path.posix.dirname(file), target)
          if (!existsSync(path.join(root, page))) return true
          return anchor !== undefined && !headingsOf(page).map(anchorOf).includes(anchor)
        })
        .map(([link]) => `${file}: ${link}`),
    )
  expect(dead).toEqual([])
})

/** Returns the pointers of a text that lead nowhere, or do not say plainly where: CONTRIBUTING.md, "Comments". */
function lostPointers(text: string): string[] {
  // A comment may break a pointer at the end of a line.
  const flowing = text.replaceAll(/\s*\n\s*(?:\/\/|\*(?!\/)|#)?\s*/g, ' ')
  const decisions = flowing.matchAll(/\bdecision (\d+)/g)
  const pointers = flowing.matchAll(
    /(?<![\w/.-])((?:docs|packages)\/[\w/-]+\.md|[a-z-]+\.md)(?:, "([^"]+)"(?: and "([^"]+)")?|(, (?!rules? \d)[^ ]*))?/g,
  )
  const lostPages = [...pointers]
    .filter(([, page = '', heading, second, unclear]) => {
      if (!page.includes('/')) return pageNames.has(page)
      const headings = headingsOf(page)
      const isLost = (name: string | undefined): boolean => name !== undefined && !headings.includes(name)
      return !texts.has(page) || isLost(heading) || isLost(second) || unclear !== undefined
    })
    .map(([pointer]) => pointer)
  const lostDecisions = [...decisions]
    .filter(([, number]) => !decisionTitles.some((title) => title.startsWith(`${number}. `)))
    .map(([pointer]) => pointer)
  return [...lostPages, ...lostDecisions]
}
const decisionTitles = headingsOf('docs/decisions/README.md')
/** The names of pages. A pointer without the folder is refused, as only somebody who knows the page would find it. */
const pageNames = new Set(
  [...texts.keys()].filter((file) => file.startsWith('docs/')).map((file) => path.basename(file)),
)

test('every reference to a document in a comment points to an existing page and heading', () => {
  const lost = [...texts]
    .filter(([file]) => !file.endsWith('.md') && file !== 'scripts/test/docs.test.ts')
    .flatMap(([file, text]) => lostPointers(text).map((pointer) => `${file}: ${pointer}`))
  expect(lost).toEqual([])
})

test.each([
  ['// (docs/internals/time.md, "Leases").', []],
  ['/** The age (docs/internals/time.md, "The age\n * of a stale read"). */', []],
  ['# rule 7 of docs/correctness.md; docs/correctness.md, rule 7', []],
  ['// (docs/internals/tim.md)', ['docs/internals/tim.md']],
  ['// (docs/internals/time.md, "Lease")', ['docs/internals/time.md, "Lease"']],
  ['// (docs/internals/time.md, leases)', ['docs/internals/time.md, leases)']],
  ['// (time.md)', ['time.md']],
  ['// (decision 12)', []],
  ['// (decision 9)', ['decision 9']],
  ['// (decision 1200)', ['decision 1200']],
])('in the comment %j, the broken document references are %j', (text, lost) => {
  expect(lostPointers(text)).toEqual(lost)
})

/** The links in the messages, help texts, alert rules, dashboards and deployment files of the last release. */
const releasedLinks = [
  'docs/guide/errors.md',
  'docs/operations/grow-and-shrink.md, "How many shards"',
  'docs/operations/kubernetes.md',
  'docs/operations/kubernetes.md, "Remove nodes"',
  'docs/operations/limits.md',
  'docs/operations/monitoring.md',
  'docs/operations/monitoring.md#the-four-numbers',
  'docs/operations/security.md',
  'docs/operations/security.md#changing-secrets',
  'docs/operations/security.md, "Replace the authority"',
  'docs/operations/settings.md',
  'docs/operations/settings.md#connection-limits',
  'docs/operations/settings.md, "Memory"',
  'docs/operations/sizing.md, "More cores"',
  'docs/operations/start.md',
  'docs/operations/start.md, "Behind a proxy"',
  'docs/operations/tasks.md#let-the-cluster-heal',
  'docs/operations/tasks.md#when-a-clock-is-wrong',
  'docs/operations/tasks.md#when-a-disk-is-full',
  'docs/operations/tasks.md#when-a-node-does-not-come-back',
  'docs/operations/tasks.md#when-a-redis-database-is-full',
  'docs/operations/tasks.md#when-a-shard-has-stopped',
  'docs/operations/tasks.md#when-a-shard-is-not-served',
  'docs/operations/tasks.md#when-the-cluster-is-slow',
  'docs/operations/tasks.md, "When a shard has stopped"',
  'docs/operations/tasks.md, "When most copies are lost"',
  'docs/operations/troubleshooting.md#health',
  'docs/operations/troubleshooting.md, "Nodes are starved of CPU"',
  'docs/operations/troubleshooting.md, "One client slows the others"',
]

/** Checks a pointer that begins at the root of the repository, and names its heading by an anchor or in quotes. */
function leadsSomewhere(link: string): boolean {
  const [page = '', anchor] = link.split('#')
  if (lostPointers(page).length > 0) return false
  return anchor === undefined || headingsOf(page).map(anchorOf).includes(anchor)
}

test('every link that a released program prints still leads to its page and heading', () => {
  const dead = ['docs/operations/task.md', 'docs/operations/tasks.md#no-such-heading']
  expect([...dead, ...releasedLinks].filter((link) => !leadsSomewhere(link))).toEqual(dead)
})

test("every anchor in today's sources, alert rules and Grafana dashboard names a heading", () => {
  const sources = [...texts].filter(([file]) => /^packages\/[^/]+\/src\/|^docs\/deploy\//.test(file))
  const links = [read('deploy/grafana.json'), ...sources.map(([, text]) => text)].flatMap(
    (text) => text.match(/docs\/[\w/-]+\.md#[\w-]+/g) ?? [],
  )
  expect(links.length).toBeGreaterThan(10)
  expect(links.filter((link) => !leadsSomewhere(link))).toEqual([])
})

test('every source file that docs/internals/raft.md names exists', () => {
  const named = [...read('internals/raft.md').matchAll(/`([\w./-]+\.ts)`/g)].map(([, file = '']) =>
    file.includes('/') ? file : `packages/raft/${file.endsWith('.test.ts') ? 'test' : 'src'}/${file}`,
  )
  expect(named.length).toBeGreaterThan(10)
  expect(named.filter((file) => !existsSync(path.join(root, file)))).toEqual([])
})

test('every source file that a document names exists', () => {
  const sources = [...texts.keys()].map((file) => `/${file}`)
  const missing = [...texts]
    .filter(([file]) => file.endsWith('.md') && !file.includes('/released/'))
    .flatMap(([file, text]) => {
      // The README of a package speaks of its own files, unless it gives the whole path.
      const home = /^packages\/[^/]+\//.exec(file)?.[0] ?? ''
      return [...withoutCode(text).matchAll(/`([\w./-]+\.ts)`/g)]
        .map(([, name = '']) => name)
        .filter(
          (name) => !sources.some((source) => source.startsWith(`/${home}`) && source.endsWith(`/${name}`)),
        )
        .filter((name) => !texts.has(name))
        .map((name) => `${file}: ${name}`)
    })
  expect(missing).toEqual([])
})

test('the rules of correctness have at most 2,500 words, and are numbered without a gap', () => {
  const rules = read('correctness.md')
  const numbers = (rules.match(/^\d+(?=\. )/gm) ?? []).map(Number)
  expect(rules.trim().split(/\s+/).length).toBeLessThanOrEqual(2_500)
  expect(numbers.length).toBeGreaterThanOrEqual(55)
  expect(numbers).toEqual(numbers.map((_, at) => at + 1))
})

test('the page on upgrades has at most 900 words', () => {
  expect(read('operations/upgrade.md').trim().split(/\s+/).length).toBeLessThanOrEqual(900)
})

test('every npm script is mentioned in the documentation', () => {
  const { scripts } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as { scripts: object }
  const pages = [...texts].filter(([file]) => file.endsWith('.md') && file !== 'CHANGELOG.md')
  const isNamed = (name: string): boolean =>
    pages.some(([, text]) => new RegExp(`(?:npm (?:run )?${name}(?![\\w-])|\`${name}\`)`).test(text))
  expect(['no-such-script', ...Object.keys(scripts)].filter((name) => !isNamed(name))).toEqual([
    'no-such-script',
  ])
})

test('no page or message lets npx fetch a package that is named after one of our other programs', () => {
  expect([...texts].filter(([, text]) => /npx\s+quorate-/.test(text)).map(([file]) => file)).toEqual([])
})

test('no tracked text file has the markers of a merge conflict', () => {
  const search = ['grep', '-I', '--line-number', '--extended-regexp', '^(<{7}|>{7})( |$)']
  const { status, stdout, stderr } = spawnSync('git', search, { cwd: root, encoding: 'utf8' })
  // Git exits with 1 if it has searched and found nothing.
  expect({ status, stdout, stderr }).toEqual({ status: 1, stdout: '', stderr: '' })
})

/** Returns the names of source files in a page. Its examples may name the reader's own files, and it may link to `docs/examples`. */
function sourcePointers(text: string): string[] {
  return (
    withoutCode(text).match(
      /[\w./-]*\w\.ts\b|[\w./-]*\b(?:packages|scripts)\/[\w./-]*\.(?:[cm]?js|txt)\b|packages\/[\w-]+\/(?:src|test)\b/g,
    ) ?? []
  )
}

test('no page for users points to a source file, because the package ships none', () => {
  const pages = [...texts].filter(([file]) =>
    /^(?:README|docs\/(?:guide|operations|reference)\/.*)\.md$/.test(file),
  )
  expect(pages.length).toBeGreaterThan(40)
  expect(pages.flatMap(([file, text]) => sourcePointers(text).map((name) => `${file}: ${name}`))).toEqual([])
})

test.each([
  ['`files/expiry.ts` lists all forms.', ['files/expiry.ts']],
  ['[the script](../../scripts/setup.mjs)', ['../../scripts/setup.mjs']],
  ['See `packages/next/src/`.', ['packages/next/src']],
  ['[an example](../examples/keyv.mjs), [the format](../../packages/protocol/README.md)', []],
])('in the text %j, the pointers to sources are %j', (text, pointers) => {
  expect(sourcePointers(text)).toEqual(pointers)
})

test('the troubleshooting page lists exactly the checks of /readyz', () => {
  const code = ['node/src', 'protocol/src', 'server/src']
    .flatMap((folder) => filesIn(`packages/${folder}`))
    .map((file) => texts.get(file))
    .join('\n')
  const names = code.match(/(?<=healthCheck\(\s*')[^']+|(?<=name: ')[^']+(?=',\s+ok\b)/g) ?? []
  const section = read('operations/troubleshooting.md').split('\n## Health\n')[1]?.split('\n## ')[0] ?? ''
  const listed = section.match(/(?<=^\* (?:`[^`]+`, )*`)[^`]+/gm)
  // The name of a shard's check is computed.
  expect(new Set(listed)).toEqual(new Set([...names, 'shard N']))
})

/** The pages that may name a release: the upgrade steps, the changelog, the formats, and the pages on testing and releasing. */
const pagesOnReleases = new Set([
  'CHANGELOG.md',
  'docs/operations/upgrade.md',
  'docs/internals/storage-formats.md',
  'docs/reference/backup-format.md',
  'packages/protocol/README.md',
  'docs/contributing/testing.md',
  'docs/contributing/releasing.md',
  'packages/harness/test/released/README.md',
])
const releases = [
  ...(texts.get('packages/harness/test/released/README.md') ?? '').matchAll(/^\| (\d+\.\d+\.\d+) \|/gm),
].map(([, release = '']) => release)

/** Returns the releases that a page names. Generated text is left out, because it repeats doc comments, which may name one. */
function releasesIn(page: string): string[] {
  if (page.startsWith('<!-- Generated from the types')) return []
  const written = page
    .replaceAll(/^<!-- generated: .*?^<!-- end -->$/gms, '')
    .replace(/^## Mixed versions$.*?(?=^## |$(?!\n))/ms, '')
  return (written.match(/(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)/g) ?? []).filter((name) => releases.includes(name))
}

test('only the pages on upgrades, formats, testing and releasing name an earlier release', () => {
  const pages = [...texts].filter(([file]) => file.endsWith('.md') && !pagesOnReleases.has(file))
  expect(pages.flatMap(([file, text]) => releasesIn(text).map((name) => `${file}: ${name}`))).toEqual([])
})

test.each([
  ['Nodes up to 0.9.0 send none, and neither does 0.10.0.', ['0.9.0', '0.10.0']],
  ['Listen on 10.0.1.0 or 0.1.0.7, with Node 22.2.0.', []],
  ['## Mixed versions\n\nSince 0.5.0.\n\n## Leaders\n\nSince 0.6.0.\n', ['0.6.0']],
  ['<!-- generated: fields -->\nMissing up to 0.4.0.\n<!-- end -->\n', []],
])('in the page %j, the named releases are %j', (page, named) => {
  expect(releasesIn(page)).toEqual(named)
})
