// Tests `quorate/next` from the packed package, with two processes of docs/examples/next on three nodes, in Chromium.
import { connect } from '@quorate/client'
import { messageOf } from '@quorate/runtime'
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import { checkRun } from '../../command-line/check-run.ts'
import { text } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { packPackage } from '../../install/package.ts'
import { Browser, browserPackages, desktop } from '../../browser/browser.ts'
import { freePorts } from '../../processes/free-ports.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { buildApplication, installDependencies, type Mode, modes, NextServer } from './application.ts'
import { Cms } from './cms.ts'
import { scenarios, type Site } from './scenarios.ts'
import { TIMEOUT_MS, until, Visitor } from './visitor.ts'

export const nextJs: NamedRun = checkRun({
  name: 'next',
  about: 'test two processes of the Next.js example in Chromium, while nodes fail; needs the registry',
  flags: { next: text("the version of Next.js, instead of the example's", '') },
  packages: browserPackages,
  network: 'loopback',
  prepare: async ({ next }, directory) => installDependencies(directory, await packPackage(directory), next),
  check: async (_, directory) => {
    const browser = await Browser.open()
    try {
      const failures: string[] = []
      for (const mode of Object.keys(modes) as Mode[])
        failures.push(...(await checkMode(mode, browser, directory)))
      return failures
    } finally {
      await browser.close()
    }
  },
})

async function checkMode(mode: Mode, browser: Browser, directory: string): Promise<string[]> {
  const [folder, nodesFolder] = [path.join(directory, mode), path.join(directory, `${mode}-nodes`)]
  mkdirSync(nodesFolder)
  const cluster = await QuorateCluster.open({ nodes: 3, shards: 4, directory: nodesFolder })
  const cms = new Cms()
  cms.headlines.set('news', 'old').set('joining', '')
  const environment = { QUORATE_ENDPOINTS: cluster.endpoints.join(), CMS_PORT: String(await cms.listen()) }
  const servers = (await freePorts(2)).map((port) => new NextServer(folder, port, environment))
  const scope = await connect(cluster.endpoints, { lazy: true, tagScope: 'next:', timeout: TIMEOUT_MS })
  try {
    await buildApplication(folder, mode, environment)
    printLine(`ok     ${mode}: next build works without the cluster`)
    await cluster.start(TIMEOUT_MS)
    const [a, b] = (await Promise.all(servers.map((server) => startAndVisit(server, browser)))) as [
      Visitor,
      Visitor,
    ]
    return await runScenarios(mode, { a, b, cms, cluster, scope })
  } finally {
    cms.close()
    await scope.close()
    await Promise.all([cluster, ...servers].map((running) => running.kill()))
  }
}

async function startAndVisit(server: NextServer, browser: Browser): Promise<Visitor> {
  server.start()
  const tab = await browser.page('about:blank', desktop)
  // Next.js allows a browser to show a page from its own cache while it revalidates.
  await tab.disableCache()
  const visitor = new Visitor(tab, server.url)
  await until(`${server.name} serves from the cache`, () => visitor.isCached('/news').catch(() => false))
  return visitor
}

async function runScenarios(mode: Mode, site: Site): Promise<string[]> {
  const chosen = Object.entries(scenarios[mode])
  const failures: string[] = []
  for (const [index, [name, scenario]] of chosen.entries()) {
    // A failed scenario may have left nodes dead.
    await site.cluster.start(TIMEOUT_MS)
    const topic = `topic-${index}`
    site.cms.headlines.set(topic, 'old')
    const failure = await scenario(site, topic).then(() => null, messageOf)
    printLine(`${failure === null ? 'ok    ' : 'FAILED'} ${mode}: ${name}`)
    if (failure === null) continue
    printLine(`       ${failure}`)
    failures.push(`${mode}: ${name}`)
  }
  return failures
}
