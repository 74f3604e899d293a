// Grows a cluster from three nodes to six and removes the first three, under four libraries in cluster mode. Redis Cluster takes the same
// steps for comparison, and is not judged.
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'ioredis'
import { checkRun } from '../../command-line/check-run.ts'
import { text } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { checkout, installInto, runIn } from '../../install/package.ts'
import { outputOf } from '../../../shared/os/restartable-process.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { type ChangingCluster, startQuorate, startRedisCluster } from './changing-clusters.ts'
import { ClientProgram } from './client-program.ts'

const LIBRARIES = {
  ioredis: [process.execPath, 'node-clients.mjs', 'ioredis'],
  'node-redis': [process.execPath, 'node-clients.mjs', 'node-redis'],
  'redis-py': ['python3', 'redis_py.py'],
  'go-redis': ['./go-redis'],
}
const STORES = new Map([
  ['quorate', startQuorate],
  ['redis', startRedisCluster],
])
const KEYS = 1_000
const CHANNELS = 30
const PUBLISH_MS = 50
/** The time that the clients have to follow a step. */
const FOLLOW_MS = 10_000
/** A message counts as lost if it has not arrived after this long. */
const DELIVERY_MS = 1_000

export const redisGrowth: NamedRun = checkRun({
  name: 'redis-growth',
  about:
    'replace all nodes under ioredis, node-redis, redis-py and go-redis in cluster mode, beside Redis Cluster',
  flags: { stores: text('comma-separated clusters to run', [...STORES.keys()].join()) },
  packages: { 'redis-server': 'redis-server' },
  check: async ({ stores }, directory) => {
    const project = path.join(directory, 'project')
    await installInto(project, '--ignore-scripts', 'ioredis@6.2.0', 'redis@6.4.0')
    cpSync(path.join(checkout, 'packages/redis/suite/cluster-clients'), project, { recursive: true })
    await runIn(project, 'python3', '-c', 'import redis.cluster')
    await buildGoClient(project)
    const violations: string[] = []
    for (const store of stores.split(',')) {
      const start = STORES.get(store)
      if (start === undefined) throw new Error(`--stores takes quorate and redis, not ${store}`)
      printLine(store)
      mkdirSync(path.join(directory, store))
      const cluster = await start(path.join(directory, store))
      const found = await replaceNodes(cluster, project)
      await cluster.kill()
      if (store === 'quorate') violations.push(...found)
    }
    return violations
  },
})

/** Without modules, Go resolves an import that ends in `/v9` only for a package that lies in the GOPATH and has a go.mod. */
async function buildGoClient(project: string): Promise<void> {
  cpSync(path.join(project, 'main.go'), path.join(project, 'src/client/main.go'))
  writeFileSync(path.join(project, 'src/client/go.mod'), 'module client\n')
  const GOPATH = [project, process.env['GOPATH'] ?? '/usr/share/gocode'].join(path.delimiter)
  const env = { ...process.env, GO111MODULE: 'off', GOPATH }
  await outputOf('go', ['build', '-o', 'go-redis', 'client'], { cwd: project, env })
}

async function replaceNodes(cluster: ChangingCluster, project: string): Promise<string[]> {
  const writer = new Cluster([{ host: '127.0.0.1', port: cluster.port }], { slotsRefreshInterval: 1_000 })
  writer.on('error', () => undefined)
  await Promise.all(Array.from({ length: KEYS }, (_, at) => writer.set(`key:${at}`, 1)))
  const clients = Object.entries(LIBRARIES).map(
    ([library, command]) => new ClientProgram(library, [...command, String(cluster.port)], project),
  )
  try {
    // A program answers its first scan once it has subscribed.
    await scanAll(clients)
    const violations: string[] = []
    for (const step of ['grow', 'drain', 'remove'] as const)
      violations.push(...(await runStep(step, cluster, writer, clients)))
    return violations
  } finally {
    writer.disconnect()
    for (const client of clients) client.kill()
  }
}

const scanAll = (clients: readonly ClientProgram[]): Promise<(readonly string[])[]> =>
  Promise.all(clients.map((client) => client.scan()))

async function runStep(
  step: 'grow' | 'drain' | 'remove',
  cluster: ChangingCluster,
  writer: Cluster,
  clients: readonly ClientProgram[],
): Promise<string[]> {
  let sent = 0
  const publish = async (): Promise<string> => {
    const message = `${step}:${(sent += 1)}`
    await writer.spublish(`room:${sent % CHANNELS}`, message)
    return message
  }
  const meanwhile: string[] = []
  const timer = setInterval(
    () =>
      void publish().then(
        (message) => meanwhile.push(message),
        () => undefined,
      ),
    PUBLISH_MS,
  ).unref()
  await cluster[step]()
  const [early] = await Promise.all([scanAll(clients), sleep(FOLLOW_MS)])
  clearInterval(timer)
  const afterwards = await Promise.all(Array.from({ length: CHANNELS }, publish))
  const [late] = await Promise.all([scanAll(clients), sleep(DELIVERY_MS)])
  return clients.flatMap((client, at) => {
    const [first, last] = [new Set(early[at]).size, new Set(late[at]).size]
    const [during, after] = [client.tally(meanwhile), client.tally(afterwards)]
    const errors = client.errors.splice(0)
    const line = [
      `${step}, ${client.library}: ${first} keys at once, ${last} later (${(late[at]?.length ?? 0) - last} duplicates)`,
      `of ${meanwhile.length} messages meanwhile, ${during.repeated} repeated and ${during.lost} lost`,
      `of ${CHANNELS} afterwards, ${after.repeated} repeated and ${after.lost} lost`,
      `${errors.length} errors`,
      ...errors.slice(0, 1),
    ].join('; ')
    printLine(`  ${line}`)
    // redis-py never moves a subscription, so its subscriber fails once when its node stops.
    const losesSubscriber = step === 'remove' && client.library === 'redis-py'
    // redis-py also closes the subscriber's socket when a node leaves its map, which fails a read that is under way.
    const isInterrupted = step === 'drain' && errors[0]?.startsWith('of the subscriber') === true
    const isRight =
      first === KEYS &&
      last === KEYS &&
      after.repeated === 0 &&
      (losesSubscriber ? errors.length <= 1 : after.lost === 0 && errors.length === Number(isInterrupted))
    return isRight ? [] : [line]
  })
}
