// A real Kubernetes control plane without kubelets: etcd, the API server, the scheduler and a few controllers. Its ports are fixed, so it
// needs a network namespace of its own.
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { UnsupportedEnvironmentError } from '../../../shared/os/errors.ts'
import { type Launch, RestartableProcess } from '../../../shared/os/restartable-process.ts'
import { installFromCondaForge, isOnPath } from '../../processes/conda-forge.ts'

const PROGRAMS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kubectl']
const PACKAGES = ['etcd', 'kubernetes-server=1.34', 'kubernetes-client=1.34']
/** The controller of the nodes' life cycle is left out, because it would evict the pods of workers that send no heartbeats. */
const CONTROLLERS = [
  'statefulset-controller',
  'serviceaccount-controller',
  'endpointslice-controller',
  'persistentvolume-binder-controller',
  'persistentvolumeclaim-protection-controller',
]
/** `kubectl proxy` adds TLS and the token to the requests that arrive here. */
const PROXY = 'http://127.0.0.1:8001'
const TIMEOUT_MS = 180_000
/** A volume is not used again after its claim is deleted. */
const VOLUMES_PER_WORKER = 4

export const ZONE_LABEL = 'topology.kubernetes.io/zone'

export class Program extends RestartableProcess {
  readonly #launch: Launch

  constructor(name: string, directory: string, launch: Launch) {
    super(name, path.join(directory, `${name}.log`))
    this.#launch = launch
  }

  protected launches(): readonly Launch[] {
    return [this.#launch]
  }
}

/** Installs the programs into `directory`, unless all are on the PATH. It needs the host's network. */
export async function installControlPlane(directory: string): Promise<void> {
  if (PROGRAMS.every(isOnPath)) return
  if (!(await installFromCondaForge(path.join(directory, 'programs'), PACKAGES)))
    throw new UnsupportedEnvironmentError(`the PATH needs micromamba, or ${PROGRAMS.join(', ')}`)
}

/** Returns the variables with which a shell finds the programs, and kubectl this control plane and no other. */
export const kubectlEnvironment = (directory: string): Record<string, string> => ({
  PATH: `${path.join(directory, 'programs/bin')}:${process.env['PATH']}`,
  KUBECONFIG: path.join(directory, 'kubeconfig'),
  KUBECACHEDIR: path.join(directory, 'kubectl-cache'),
})

/** Resolves with the running programs. `address` is one of this host that is not loopback, which the API server insists on. */
export async function startControlPlane(directory: string, address: string): Promise<Program[]> {
  writeCredentials(directory)
  const environment = kubectlEnvironment(directory)
  const start = (name: string, ...flags: string[]): Program => {
    const program = new Program(name, directory, { program: name, arguments: flags, environment, directory })
    program.start()
    return program
  }
  const programs = [
    start('etcd', '--data-dir=etcd'),
    start(
      'kube-apiserver',
      '--etcd-servers=http://127.0.0.1:2379',
      '--bind-address=127.0.0.1',
      `--advertise-address=${address}`,
      '--service-cluster-ip-range=10.96.0.0/24',
      '--cert-dir=.',
      '--token-auth-file=tokens.csv',
      '--service-account-issuer=https://kubernetes.default.svc',
      '--service-account-key-file=accounts.key',
      '--service-account-signing-key-file=accounts.key',
      // This plugin taints each new worker until the controller of the nodes' life cycle has seen it.
      '--disable-admission-plugins=TaintNodesByCondition',
      // It is on by default since 1.35.
      '--feature-gates=PodTopologyLabelsAdmission=true',
    ),
    start('kubectl', 'proxy', '--kubeconfig=kubeconfig'),
  ]
  await until('the API server is ready', () => isOk(`${PROXY}/readyz`))
  const common = ['--kubeconfig=kubeconfig', '--leader-elect=false', '--secure-port=0']
  return [
    ...programs,
    start('kube-controller-manager', ...common, `--controllers=${CONTROLLERS.join()}`),
    start('kube-scheduler', ...common),
  ]
}

function writeCredentials(directory: string): void {
  const token = randomUUID()
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  // The API server signs its own certificate, and only this run can reach its port.
  const cluster = { server: 'https://127.0.0.1:6443', 'insecure-skip-tls-verify': true }
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'run', cluster }],
    users: [{ name: 'run', user: { token } }],
    contexts: [{ name: 'run', context: { cluster: 'run', user: 'run' } }],
    'current-context': 'run',
  }
  writeFileSync(path.join(directory, 'accounts.key'), privateKey.export({ type: 'sec1', format: 'pem' }))
  writeFileSync(path.join(directory, 'tokens.csv'), `${token},admin,admin,system:masters\n`)
  writeFileSync(path.join(directory, 'kubeconfig'), JSON.stringify(kubeconfig))
}

/** Sends a request to the API server. The caller names the type of the answer. */
export async function api<Answer>(resource: string, method: string = 'GET', body?: object): Promise<Answer> {
  const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json'
  const response = await fetch(`${PROXY}${resource}`, {
    method,
    headers: { 'content-type': type },
    ...(body && { body: JSON.stringify(body) }),
  })
  if (!response.ok) throw new Error(`${method} ${resource}: ${await response.text()}`)
  return (await response.json()) as Answer
}

export const list = async <Item>(resource: string): Promise<Item[]> =>
  (await api<{ items: Item[] }>(resource)).items

/** Creates the default storage class, whose volumes are directories that each belong to one worker. */
export async function addStorageClass(): Promise<void> {
  await api('/apis/storage.k8s.io/v1/storageclasses', 'POST', {
    metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  })
}

export interface Worker {
  readonly name: string
  readonly zone: string
  readonly cores: number
  readonly taint?: string
}

export const volumeDirectory = (directory: string, volume: string): string =>
  path.join(directory, 'volumes', volume)

/** Registers a Node object and its volumes. */
export async function addWorker(directory: string, { name, zone, cores, taint }: Worker): Promise<void> {
  const host = 'kubernetes.io/hostname'
  for (let index = 0; index < VOLUMES_PER_WORKER; index += 1) {
    const volume = `${name}-${index}`
    mkdirSync(volumeDirectory(directory, volume), { recursive: true })
    const onWorker = { matchExpressions: [{ key: host, operator: 'In', values: [name] }] }
    await api('/api/v1/persistentvolumes', 'POST', {
      metadata: { name: volume },
      spec: {
        storageClassName: 'local',
        accessModes: ['ReadWriteOnce'],
        capacity: { storage: '100Gi' },
        local: { path: volumeDirectory(directory, volume) },
        nodeAffinity: { required: { nodeSelectorTerms: [onWorker] } },
      },
    })
  }
  await api('/api/v1/nodes', 'POST', {
    metadata: { name, labels: { [host]: name, [ZONE_LABEL]: zone } },
    spec: { taints: taint === undefined ? [] : [{ key: taint, effect: 'NoSchedule' }] },
    status: { capacity: { cpu: String(cores), memory: `${4 * cores}Gi`, pods: '110' } },
  })
}

/** Returns whether a GET succeeds within a second, which is the default timeout of a probe. */
export async function isOk(url: string): Promise<boolean> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(1000) })
    await response.arrayBuffer()
    return response.ok
  } catch {
    return false
  }
}

/** Throws if the condition does not come true in time. */
export async function until(condition: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
  if ((await waitFor(async () => (await isTrue()) || null, TIMEOUT_MS)) === null)
    throw new Error(`timed out while waiting until ${condition}`)
}
