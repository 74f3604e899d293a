// Plays the same requests against Next.js's own cache in one process, and against `quorate/next` in two, and lists each difference.
//
// The run installs Next.js 15 and 16, and fails on a difference that docs/guide/next.md does not list.
import { connect } from '@quorate/client'
import { mkdtempSync } from 'node:fs'
import path from 'node:path'
import { checkRun } from '../../command-line/check-run.ts'
import { text, toggle } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { packPackage } from '../../install/package.ts'
import { freePorts } from '../../processes/free-ports.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { installDependencies, NextServer } from './application.ts'
import { Cms } from './cms.ts'
import { type Answer, intendedDifferences, play, resetContent } from './compare-play.ts'
import { buildSite, type Deployments } from './compare-site.ts'
import { TIMEOUT_MS, until } from './visitor.ts'

const DAY_MS = 86_400_000

type Answers = ReadonlyMap<string, Answer>

export const nextCompare: NamedRun = checkRun({
  name: 'next-compare',
  about: "compare the answers of quorate/next with those of Next.js's own cache; needs the registry",
  flags: {
    next: text('the versions of Next.js, separated by commas', '15.5.31,16.5.3'),
    otherBundler: toggle('build with Turbopack in Next.js 15, and with webpack in later versions'),
  },
  network: 'loopback',
  prepare: async ({ next }, directory) => {
    const tarball = await packPackage(directory)
    for (const version of next.split(','))
      await installDependencies(path.join(directory, version), tarball, version)
  },
  check: async ({ next, otherBundler }, directory) => {
    const violations: string[] = []
    for (const version of next.split(','))
      violations.push(...(await checkVersion(directory, version, otherBundler)))
    return violations
  },
})

async function checkVersion(directory: string, version: string, otherBundler: boolean): Promise<string[]> {
  const major = Number.parseInt(version, 10)
  const cms = new Cms()
  const [unusedPort] = await freePorts(1)
  const environment = { CMS_PORT: String(await cms.listen()), QUORATE_ENDPOINTS: `127.0.0.1:${unusedPort}` }
  try {
    resetContent(cms)
    const flags = otherBundler ? [major === 15 ? '--turbopack' : '--webpack'] : []
    const deployments = await buildSite(path.join(directory, version), major, flags, environment)
    const run = { directory, major, cms, environment, deployments }
    const own = await playAgainst('own', run)
    const violations: string[] = []
    for (const name of ['start', 'standalone'] as const)
      violations.push(...compare(`${version} ${name}`, major, own, await playAgainst(name, run)))
    return violations
  } finally {
    cms.close()
  }
}

interface Run {
  readonly directory: string
  readonly major: number
  readonly cms: Cms
  readonly environment: Readonly<Record<string, string>>
  readonly deployments: Deployments
}

async function playAgainst(name: keyof Deployments, run: Run): Promise<Answers> {
  const { cms, major } = run
  const isOwn = name === 'own'
  const cluster = await QuorateCluster.open({
    nodes: 1,
    shards: 2,
    directory: mkdtempSync(path.join(run.directory, 'node-')),
  })
  const environment = { ...run.environment, QUORATE_ENDPOINTS: cluster.endpoints.join() }
  const servers = (await freePorts(isOwn ? 1 : 2)).map(
    (port) => new NextServer(run.deployments[name], port, environment, name === 'standalone'),
  )
  const scope = await connect(cluster.endpoints, { lazy: true, tagScope: 'next:', timeout: TIMEOUT_MS })
  try {
    if (!isOwn) {
      await cluster.start(TIMEOUT_MS)
      // The build's pages are served only on a prefix that was in use before the build.
      const record = { moment: await scope.moment(), atMs: Date.now() - DAY_MS }
      await scope.keyspace('next:', { codec: 'json' }).set('moments', [record])
    }
    for (const server of servers) server.start()
    for (const { url } of servers)
      await until(`${url} answers`, () =>
        fetch(`${url}/dot.png`).then(
          ({ ok }) => ok,
          () => false,
        ),
      )
    return await play({ urls: servers.map(({ url }) => url), cms, scope: isOwn ? null : scope }, major)
  } finally {
    await scope.close()
    await Promise.all([cluster, ...servers].map((running) => running.kill()))
  }
}

/** Prints each difference, and returns those that are not intended. */
function compare(title: string, major: number, own: Answers, shared: Answers): string[] {
  const violations: string[] = []
  for (const [step, theirs] of own) {
    const intended = intendedDifferences.find((one) => one.step === step && one.major === major)
    for (const field of ['status', 'body', 'Cache-Control'] as const) {
      const [ours, expected] = [shared.get(step)?.[field] ?? '', intended?.expected[field]]
      if (ours === theirs[field]) continue
      const line = `${title}, ${step}: ${field} is ${summaryOf(ours)} instead of ${summaryOf(theirs[field])}`
      if (expected !== undefined && ours.includes(expected)) printLine(`intended  ${line}`)
      else violations.push(line)
    }
  }
  // Both sides run the same edge code, so a comparison says nothing about it.
  if (shared.get('edge: /edge')?.body.includes('needs Node.js') !== true)
    violations.push(`${title}: a client in an edge route does not say that it needs Node.js`)
  printLine(`${title}: compared ${own.size} answers`)
  return violations
}

function summaryOf(value: string): string {
  const headline = /<h1[^>]*>(.*?)<\/h1>/.exec(value)?.[1]
  return headline === undefined
    ? JSON.stringify(value.slice(0, 100))
    : `"${headline}" in ${value.length} bytes`
}
