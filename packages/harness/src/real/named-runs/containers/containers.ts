// Follows "In containers" of docs/operations/start.md on a real engine. Inside its containers, the addresses for clients lead nowhere, or
// to the wrong node.
//
// The engine is Podman 4.3 with Docker Compose, and the base image is Debian with Node, in place of `node:26-slim`. The run does not cover
// clients in the Compose network, Docker's own engine, rootless containers or `compose-cores.yaml`.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { buildVersion, messageOf } from '@quorate/runtime'
import { checkRun } from '../../command-line/check-run.ts'
import { location } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { UnsupportedEnvironmentError } from '../../../shared/os/errors.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { Engine } from './engine.ts'

const IMAGE = `quorate:${buildVersion}`
const STEP_MS_MAX = 120_000
/** The engine would wait 150 s before it kills the process. */
const STOP_MS_MAX = 30_000

export const containers: NamedRun = checkRun({
  name: 'containers',
  about: 'build the image, start the Compose files with Podman, and use the nodes from outside',
  flags: { debian: location('a root file system from debootstrap with libatomic1, which saves making one') },
  packages: {
    podman: 'podman',
    buildah: 'buildah',
    runc: 'runc',
    iptables: 'iptables',
    debootstrap: 'debootstrap',
    'aardvark-dns': '/usr/lib/podman/aardvark-dns',
    netavark: '/usr/lib/podman/netavark',
  },
  network: 'loopback',
  prepare: async ({ debian }, directory) => {
    if (process.getuid?.() !== 0) throw new UnsupportedEnvironmentError('this engine needs root')
    await new Engine(directory).build(IMAGE, debian)
  },
  check: async (_, directory) => {
    const engine = new Engine(directory)
    const stop = await engine.serve()
    try {
      await followManual(engine)
      return []
    } catch (error) {
      printLine(await engine.compose('logs', '--tail', '15').catch(messageOf))
      return [messageOf(error)]
    } finally {
      await engine.podman('rm', '--all', '--force', '--time=0')
      await engine.podman('network', 'prune', '--force')
      stop()
    }
  },
})

async function followManual(engine: Engine): Promise<void> {
  const inside = (node: string, ...args: string[]): Promise<string> =>
    engine.compose('exec', '-T', node, 'quorate', ...args)
  const untilHealthy = async (node: string): Promise<void> => {
    const said = await waitFor(() => inside(node, 'health').catch(() => null), STEP_MS_MAX)
    assert(said !== null, `the cluster is not healthy at ${node}`)
  }
  await step('the image refuses to start without consent', () => checkRefusal(engine))
  await step('the nodes start', async () => {
    await engine.compose('up', '--detach')
    await untilHealthy('n1')
  })
  await step('HEALTHCHECK and commands work in a container', async () => {
    const container = (await engine.compose('ps', '--quiet', 'n2')).trim()
    // A single probe gives up after a second, so engines repeat it too.
    const passed = await waitFor(
      () => engine.podman('healthcheck', 'run', container).catch(() => null),
      STEP_MS_MAX,
    )
    assert(passed !== null, 'the container stays unhealthy')
    const nodes = JSON.parse(await inside('n2', 'status', '-o', 'json')) as { id: string; state: string }[]
    assert.deepEqual(nodes.map(({ id, state }) => `${id} ${state}`).toSorted(), [
      'n1 serving',
      'n2 serving',
      'n3 serving',
    ])
    await inside('n3', 'rebalance', 'set', '--leaders', 'even', '--yes')
  })
  await runApplications('all', 7451)
  await step('reports and the dashboard answer', async () => {
    for (const report of ['hot', 'clients', 'events']) await inside('n2', report)
    const page = await fetch('http://127.0.0.1:7600/', { headers: { accept: 'text/html' } })
    assert.match(await page.text(), /<title>Quorate/)
  })
  await step('n1 is killed', () => engine.compose('kill', 'n1'))
  await runApplications('killed', 7451)
  await step('the disk of n1 is replaced', async () => {
    const survivors = await engine.compose('ps', '--quiet', 'n2', 'n3')
    await engine.compose('rm', '--stop', '--force', 'n1')
    await engine.podman('volume', 'rm', 'deploy_n1')
    await engine.compose('up', '--detach', 'n1')
    await untilHealthy('n2')
    assert.equal(
      await engine.compose('ps', '--quiet', 'n2', 'n3'),
      survivors,
      'the other nodes were recreated',
    )
    assert.match(await inside('n1', 'get', '--db', '0', 'plain:all:7'), /^plain:all:7$/m)
  })
  await runApplications('replaced', 7450)
  await step('the containers stop', () => engine.compose('stop'), STOP_MS_MAX)
}

async function checkRefusal(engine: Engine): Promise<void> {
  const settings = ['ID=n1', 'ADVERTISE=n1:7400', 'PEER_ADVERTISE=n1:7500', 'BOOTSTRAP=n1=n1:7500']
  const variables = settings.map((setting) => `--env=QUORATE_${setting}`)
  await assert.rejects(
    engine.podman('run', '--name=refused', '--network=none', ...variables, IMAGE),
    /0\.0\.0\.0:7400 is not a loopback address[^]*QUORATE_INSECURE_NETWORK=true/,
  )
  assert.equal((await engine.podman('wait', 'refused')).trim(), '2')
}

async function runApplications(round: string, redisPort: number): Promise<void> {
  // BullMQ takes long to load, which every other run would pay for.
  const { applications } = await import('./applications.ts')
  for (const [name, run] of Object.entries(applications)) await step(`  ${name}`, () => run(round, redisPort))
}

async function step(
  name: string,
  run: () => Promise<unknown>,
  msMax: number = 2 * STEP_MS_MAX,
): Promise<void> {
  const startedMs = performance.now()
  const overdue = sleep(msMax, undefined, { ref: false }).then(() => assert.fail(`over ${msMax} ms`))
  await Promise.race([run(), overdue]).catch((error: unknown) => {
    throw new Error(`${name.trim()}: ${messageOf(error)}`, { cause: error })
  })
  printLine(`${name}: ok, ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`)
}
