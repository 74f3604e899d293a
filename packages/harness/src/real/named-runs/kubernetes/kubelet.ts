// Stands in for the kubelets of all workers. Each scheduled pod becomes a real `quorate` process with the pod's arguments and variables, in
// a network namespace with a new address. There is no image, security context, resource limit, liveness probe or restart.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { readPage } from '../../install/guide-examples.ts'
import type { NetworkNamespaces } from '../../lab/network/namespaces.ts'
import { launcher } from '../../store/quorate-serve.ts'
import { api, isOk, list, Program, volumeDirectory } from './control-plane.ts'
import { environmentOf, type Pod, type Probe } from './pod.ts'

/** The names of the network namespaces. Each is used by one pod only. */
export const SANDBOXES: readonly string[] = Array.from({ length: 14 }, (_, index) => `pod${index}`)

/** Defines `kubectl` for a shell, so that `kubectl exec POD [FLAGS] -- COMMAND` runs in the pod's network and with its variables. */
export const kubectlFunction = (directory: string): string => `
kubectl() {
  if [ "$1" != exec ]; then command kubectl --kubeconfig "$KUBECONFIG" "$@"; return; fi
  pod=$2
  while [ "$1" != -- ]; do shift; done
  shift 2; sh "${directory}/exec/$pod" "$@"
}
`

export class Kubelet {
  /** The nodes that ended by themselves, or did not exit with 0 after SIGTERM, and the errors of the kubelet itself. */
  readonly faults: string[] = []
  readonly #directory: string
  readonly #network: NetworkNamespaces
  readonly #resource: string
  /** The process of each pod that has ever been started, by the pod's uid. */
  readonly #programs = new Map<string, Program | null>()
  readonly #deleted = new Set<string>()
  #isClosed = false

  constructor(directory: string, network: NetworkNamespaces, namespace: string) {
    this.#directory = directory
    this.#network = network
    this.#resource = `/api/v1/namespaces/${namespace}`
    mkdirSync(path.join(directory, 'exec'))
  }

  /** Starts the pods that have been scheduled, and stops those that have been deleted, since the last call. */
  async sync(): Promise<void> {
    for (const pod of await list<Pod>(`${this.#resource}/pods`)) {
      const { uid, deletionTimestamp } = pod.metadata
      if (pod.spec.nodeName === undefined) continue
      if (!this.#programs.has(uid)) {
        const sandbox = SANDBOXES[this.#programs.size] ?? 'no more sandboxes'
        this.#programs.set(uid, null)
        this.#run(pod, sandbox).catch((error: unknown) => this.#fail(String(error)))
      } else if (deletionTimestamp !== undefined && !this.#deleted.has(uid)) {
        this.#deleted.add(uid)
        void this.#programs.get(uid)?.stop()
      }
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#programs.values()].map(async (program) => program?.kill()))
  }

  #fail(message: string): void {
    if (!this.#isClosed) this.faults.push(message)
  }

  /** The life of one pod, until its object is gone. */
  async #run(pod: Pod, sandbox: string): Promise<void> {
    const { name, uid } = pod.metadata
    const program = await this.#create(pod, sandbox)
    this.#programs.set(uid, program)
    program.start()
    const [code] = await Promise.all([program.ended(), this.#probe(pod, sandbox, program)])
    if (code !== 0 || !this.#deleted.has(uid)) this.#fail(`${name} exited with ${code}: ${program.logTail()}`)
    if (this.#deleted.has(uid))
      await api(`${this.#resource}/pods/${name}`, 'DELETE', { gracePeriodSeconds: 0, preconditions: { uid } })
  }

  async #create({ metadata, spec }: Pod, sandbox: string): Promise<Program> {
    const [container] = spec.containers
    const environment = { ...imageEnvironment(), ...environmentOf(container, metadata) }
    const mount = container.volumeMounts.find(({ mountPath }) => mountPath === environment['QUORATE_DATA'])
    const claim = spec.volumes.find(({ name }) => name === mount?.name)?.persistentVolumeClaim?.claimName
    if (claim === undefined) throw new Error(`the data directory of ${metadata.name} is not on a volume`)
    const bound = await api<{ spec: { volumeName: string } }>(
      `${this.#resource}/persistentvolumeclaims/${claim}`,
    )
    environment['QUORATE_DATA'] = volumeDirectory(this.#directory, bound.spec.volumeName)
    environment['TMPDIR'] = this.#temporaryDirectory(metadata.uid, spec)
    const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`)
    const command = [...variables, ...this.#network.prefix(sandbox), process.execPath, launcher]
    const script = `exec env ${command.map((word) => `'${word}'`).join(' ')} "$@"\n`
    writeFileSync(path.join(this.#directory, 'exec', metadata.name), script)
    const launch = { program: 'env', arguments: [...command, ...container.args], environment: {} }
    return new Program(metadata.name, this.#directory, launch)
  }

  /** The directory exists only if the pod mounts an `emptyDir` at /tmp, so that writes fail as on a read-only root file system. */
  #temporaryDirectory(uid: string, { containers, volumes }: Pod['spec']): string {
    const directory = path.join(this.#directory, `tmp-${uid}`)
    const mount = containers[0].volumeMounts.find(({ mountPath }) => mountPath === '/tmp')
    if (volumes.some(({ name, emptyDir }) => name === mount?.name && emptyDir !== undefined))
      mkdirSync(directory)
    return directory
  }

  /** Reports the pod's address, and its readiness while it runs. The readiness probe begins once the startup probe has passed. */
  async #probe({ metadata, spec }: Pod, sandbox: string, program: Program): Promise<void> {
    const [{ ports, startupProbe, readinessProbe }] = spec.containers
    const podIP = this.#network.address(sandbox)
    const passes = ({ httpGet }: Probe): Promise<boolean> =>
      isOk(`http://${podIP}:${ports.find(({ name }) => name === httpGet.port)?.containerPort}${httpGet.path}`)
    const report = (isReady: boolean): Promise<unknown> =>
      api(`${this.#resource}/pods/${metadata.name}/status`, 'PATCH', {
        status: {
          phase: 'Running',
          podIP,
          podIPs: [{ ip: podIP }],
          conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
        },
      })
    await report(false)
    while (program.running && !(await passes(startupProbe))) await sleep(startupProbe.periodSeconds * 1000)
    let failures = readinessProbe.failureThreshold
    while (program.running) {
      const wasReady = failures < readinessProbe.failureThreshold
      failures = (await passes(readinessProbe)) ? 0 : failures + 1
      const isReady = failures < readinessProbe.failureThreshold
      if (isReady !== wasReady) await report(isReady)
      await sleep(readinessProbe.periodSeconds * 1000)
    }
  }
}

/** Returns the variables that the Dockerfile sets. */
function imageEnvironment(): Record<string, string> {
  const pairs = /^ENV (.*)$/m.exec(readPage('docs/deploy/Dockerfile').replaceAll('\\\n', ' '))?.[1] ?? ''
  return Object.fromEntries(
    [...pairs.matchAll(/(\w+)=(\S+)/g)].map(([, name = '', value = '']) => [name, value]),
  )
}
