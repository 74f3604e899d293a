// Applies docs/deploy/kubernetes.yaml to a real control plane, and runs the commands of docs/operations/kubernetes.md under write load.
// Writes may fail only while pods are missing by mistake, and no acknowledged write may be lost.
//
// Kubernetes 1.34's API server (with that page's feature gate), scheduler, controllers and `kubectl` are real. Each pod is a real node with
// the pod's arguments and variables, and an address of its own. Quorate's client and ioredis write through the Service. The workers, the
// kubelet with its startup and readiness probes, `kubectl exec`, the volumes, DNS and kube-proxy are imitated.
//
// The run does not cover the image in a pod, the liveness probe, resource limits or the eviction of pods. The profile `restricted` admits
// the security context, and the API server validates the NetworkPolicy, but nothing enforces either.
import { strict as assert } from 'node:assert'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkRun } from '../../command-line/check-run.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { blockOf, readPage } from '../../install/guide-examples.ts'
import { checkout } from '../../install/package.ts'
import { NetworkNamespaces } from '../../lab/network/namespaces.ts'
import { outputOf } from '../../../shared/os/restartable-process.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { WritingApplication } from './application.ts'
import {
  addStorageClass,
  addWorker,
  installControlPlane,
  isOk,
  kubectlEnvironment,
  list,
  startControlPlane,
  until,
  type Worker,
  ZONE_LABEL,
} from './control-plane.ts'
import { kubectlFunction, Kubelet, SANDBOXES } from './kubelet.ts'
import type { Pod } from './pod.ts'
import { Services } from './services.ts'

const PAGE = 'docs/operations/kubernetes.md'
/** The namespace that the page creates. */
const NAMESPACE = 'cache'
const SYNC_MS = 500
const COMMANDS_TIMEOUT_MS = 300_000
/** A readiness probe of /readyz would have failed often enough by then to take a pod out of the Service. */
const OUTAGE_SECONDS = 15

/** The workers of zone a have the most room, so the scheduler would choose only them if the manifest did not spread the pods. */
const FIRST_WORKERS: readonly Worker[] = [
  { name: 'control', zone: 'a', cores: 64, taint: 'node-role.kubernetes.io/control-plane' },
  { name: 'a1', zone: 'a', cores: 64 },
  { name: 'a2', zone: 'a', cores: 64 },
]
const MORE_WORKERS: readonly Worker[] = [
  { name: 'a3', zone: 'a', cores: 64 },
  { name: 'b1', zone: 'b', cores: 8 },
  { name: 'b2', zone: 'b', cores: 8 },
  { name: 'c1', zone: 'c', cores: 8 },
]

export const kubernetes: NamedRun = checkRun({
  name: 'kubernetes',
  about:
    "apply the manifest to Kubernetes's control plane, then restart and scale it under load as the manual says",
  flags: {},
  network: 'machines',
  prepare: (_, directory) => installControlPlane(directory),
  check: async (_, directory) => {
    const network = await NetworkNamespaces.open(path.join(directory, 'network'), 'home', SANDBOXES)
    const services = await Services.open(directory, NAMESPACE)
    const programs = await startControlPlane(directory, network.address('home'))
    const kubelet = new Kubelet(directory, network, NAMESPACE)
    const ended = new AbortController()
    const sync = async (): Promise<string[]> => {
      while (!ended.signal.aborted && kubelet.faults.length === 0)
        await Promise.all([kubelet.sync(), services.sync(), sleep(SYNC_MS)])
      return kubelet.faults
    }
    const syncing = sync()
    try {
      return await Promise.race([syncing, followPage(directory, services)])
    } finally {
      ended.abort()
      await Promise.allSettled([syncing])
      services.close()
      await Promise.all([kubelet.close(), ...programs.map((program) => program.kill())])
      await network.dispose()
    }
  },
})

async function followPage(directory: string, services: Services): Promise<string[]> {
  await addStorageClass()
  for (const worker of FIRST_WORKERS) await addWorker(directory, worker)
  await checkTwoWorkers(directory)
  for (const worker of MORE_WORKERS) await addWorker(directory, worker)
  await shell(directory, commandsOf('Install'))
  await until('the Service has three pods', () => services.endpoints('quorate-client').length === 3)
  const application = await WritingApplication.start(urlOf('quorate'), urlOf('redis'))
  const { acknowledged, failures } = application
  const violations: string[] = []
  let stepStartMs = performance.now()
  const report = (step: string, result: string): void => {
    printLine(`${step} (${((performance.now() - stepStartMs) / 1000).toFixed()} s): ${result}`)
    stepStartMs = performance.now()
  }
  const step = async (heading: string, nodes: number): Promise<void> => {
    const before = acknowledged.length
    await shell(directory, commandsOf(heading))
    const placement = await checkPlacement(application, nodes)
    const failed = failures.splice(0)
    report(heading, `${acknowledged.length - before} writes, ${failed.length} failed; ${placement}`)
    if (acknowledged.length === before) violations.push(`${heading}: no write was acknowledged`)
    violations.push(...failed.map((failure) => `${heading}: ${failure}`))
  }
  try {
    printLine(`Install: ${await checkPlacement(application, 3)}`)
    await step('Import or restore', 3)
    assert.equal(await application.cache.get('greeting'), 'hello')
    await step('Restart or upgrade', 3)
    await step('Add nodes', 5)
    await step('Remove nodes', 3)
    // The names of the removed nodes can be used again.
    await step('Add nodes', 5)
    await scaleDownByMistake(directory, application, services)
    report('scaled down without a drain', `${failures.splice(0).length} writes failed`)
    await shell(directory, commandsOf('If you scaled down without a drain'))
    await checkPlacement(application, 5)
    report('scaled up again', `${failures.splice(0).length} writes failed`)
    await step('Remove nodes', 3)
    const lost = await application.finish()
    printLine(`${lost.length} of ${acknowledged.length} acknowledged writes are lost`)
    return [...violations, ...failures, ...lost.map((key) => `${key} was acknowledged, but is lost`)]
  } finally {
    await application.close()
  }
}

/** Returns the first block of commands under a heading of the page. */
function commandsOf(heading: string): string {
  const sections = readPage(PAGE).split(/^## /m)
  return blockOf(sections.find((section) => section.startsWith(`${heading}\n`)) ?? '', 'sh')
}

/** Returns the URL that the page gives to applications. */
const urlOf = (scheme: string): string => new RegExp(`\`(${scheme}://.+?)\``).exec(readPage(PAGE))?.[1] ?? ''

/** Rejects at the first command that fails, with the output of all commands. */
async function shell(directory: string, commands: string): Promise<void> {
  const env = { ...process.env, ...kubectlEnvironment(directory) }
  const script = `exec >&2${kubectlFunction(directory)}${commands}`
  await outputOf('sh', ['-ec', script], { cwd: checkout, env, timeout: COMMANDS_TIMEOUT_MS })
}

const podsIn = (namespace: string): Promise<Pod[]> => list(`/api/v1/namespaces/${namespace}/pods`)
const zoneOf = ({ metadata }: Pod): string | undefined => metadata.labels[ZONE_LABEL]

/** With two workers and a tainted control plane, the third pod must wait. No kubelet runs the pods of this namespace. */
async function checkTwoWorkers(directory: string): Promise<void> {
  await shell(directory, 'kubectl apply --namespace default --filename docs/deploy/kubernetes.yaml')
  await until('two pods have a worker each, and the third waits because of its anti-affinity', async () => {
    const pods = await podsIn('default')
    const workers = new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))
    const conditions = pods.flatMap(({ status }) => status.conditions ?? [])
    return workers.size === 2 && conditions.some(({ message }) => message?.includes('anti-affinity'))
  })
  printLine('two workers: each has one pod, and the third pod waits')
}

/** Waits until the cluster consists of these pods and each has replicas. Checks their workers and zones, and describes them. */
async function checkPlacement({ cache }: WritingApplication, count: number): Promise<string> {
  const pods = await podsIn(NAMESPACE)
  const expected = pods.map((pod) => `${pod.metadata.name} up in ${zoneOf(pod)}`)
  await until(`the nodes are ${expected.join(', ')}, and all have their replicas`, async () => {
    const { nodes, underWay, next } = await cache.admin.view()
    const found = nodes.map(({ name, state, labels }) => `${name} ${state} in ${labels['zone']}`)
    const isSettled = underWay.length + next.length === 0 && nodes.every(({ replicas }) => replicas > 0)
    return isSettled && found.toSorted().join() === expected.join()
  })
  const placement = pods.map(({ metadata, spec }) => `${metadata.name} on ${spec.nodeName}`).join(', ')
  assert.equal(new Set(pods.map(({ spec }) => spec.nodeName)).size, count, placement)
  assert.deepEqual(new Set(pods.map(zoneOf)), new Set(['a', 'b', 'c']), placement)
  return placement
}

/** Takes two pods from a shard. /readyz must then fail at its third node, and the Service must keep that node. */
async function scaleDownByMistake(
  directory: string,
  application: WritingApplication,
  services: Services,
): Promise<void> {
  const pods = await podsIn(NAMESPACE)
  const third = pods.find((pod) => !pods.slice(3).map(zoneOf).includes(zoneOf(pod)))
  assert.ok(third)
  const move = `--move 1=${third.metadata.name},quorate-3,quorate-4`
  await shell(directory, `kubectl exec quorate-0 -- quorate rebalance apply ${move} --yes --wait`)
  assert.deepEqual(application.failures, [])
  await shell(directory, 'kubectl scale statefulset quorate --replicas 3')
  const operatorPort = `http://${third.status.podIP}:7600`
  // The alert QuorateNodeSilent reads this metric.
  await until('the metrics show a silent peer, and a write has failed', async () => {
    await sleep(SYNC_MS)
    const metrics = await (await fetch(`${operatorPort}/metrics`)).text()
    const silence = /^quorate_peer_silence_seconds\{.*peer="quorate-4".*\} (.+)$/m.exec(metrics)?.[1]
    return Number(silence) > OUTAGE_SECONDS && application.failures.length > 0
  })
  assert.equal(await isOk(`${operatorPort}/readyz`), false, '/readyz passes although a shard has no leader')
  assert.equal(services.endpoints('quorate-client').length, 3, 'the Service has dropped a running pod')
}
