// Stands in for the cluster's DNS and for kube-proxy. Both follow the EndpointSlices that the real controller writes. Only full names
// resolve, as for an application in another namespace. It replaces files in /etc, so it needs a mount namespace of its own.
import { writeFileSync } from 'node:fs'
import { connect, createServer, type Server } from 'node:net'
import path from 'node:path'
import { pipeline } from 'node:stream'
import { execute } from '../../lab/network/namespaces.ts'
import { list } from './control-plane.ts'

/** The hosts file is overwritten at this length and never truncated, so that no lookup finds it empty. */
const HOSTS_BYTES = 4096

interface Service {
  readonly metadata: { readonly name: string }
  readonly spec: {
    readonly clusterIP: string
    readonly ports: readonly { readonly port: number; readonly targetPort: number }[]
  }
}

interface Endpoint {
  readonly addresses: readonly [string]
  readonly hostname?: string
  readonly conditions: { readonly ready: boolean }
}

interface EndpointSlice {
  readonly metadata: { readonly labels: Readonly<Record<string, string>> }
  readonly endpoints: readonly Endpoint[] | null
}

export class Services {
  readonly #hostsFile: string
  readonly #namespace: string
  /** The listeners of each cluster IP. */
  readonly #proxies = new Map<string, Server[]>()
  #slices: readonly EndpointSlice[] = []
  #connections = 0

  private constructor(hostsFile: string, namespace: string) {
    this.#hostsFile = hostsFile
    this.#namespace = namespace
  }

  static async open(directory: string, namespace: string): Promise<Services> {
    const files = { hosts: '127.0.0.1 localhost\n', 'nsswitch.conf': 'hosts: files\n' }
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(path.join(directory, name), text)
      await execute(['mount', '--bind', path.join(directory, name), `/etc/${name}`])
    }
    return new Services(path.join(directory, 'hosts'), namespace)
  }

  /** Returns the pods to which the Service leads. */
  endpoints(service: string): Endpoint[] {
    return this.#slices
      .filter(({ metadata }) => metadata.labels['kubernetes.io/service-name'] === service)
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter(({ conditions }) => conditions.ready)
  }

  async sync(): Promise<void> {
    this.#slices = await list(`/apis/discovery.k8s.io/v1/namespaces/${this.#namespace}/endpointslices`)
    const lines = ['127.0.0.1 localhost']
    for (const service of await list<Service>(`/api/v1/namespaces/${this.#namespace}/services`)) {
      const { metadata, spec } = service
      const domain = `${metadata.name}.${this.#namespace}.svc.cluster.local`
      if (spec.clusterIP === 'None') {
        for (const { addresses, hostname } of this.endpoints(metadata.name))
          lines.push(`${addresses[0]} ${hostname}.${domain}`)
      } else {
        if (!this.#proxies.has(spec.clusterIP)) await this.#listen(service)
        lines.push(`${spec.clusterIP} ${domain}`)
      }
    }
    writeFileSync(this.#hostsFile, lines.join('\n').padEnd(HOSTS_BYTES, '\n'), { flag: 'r+' })
  }

  close(): void {
    for (const server of [...this.#proxies.values()].flat()) server.close()
  }

  /** Passes each connection to the next pod in turn. */
  async #listen({ metadata, spec }: Service): Promise<void> {
    await execute(['ip', 'address', 'add', `${spec.clusterIP}/32`, 'dev', 'lo'])
    const servers = spec.ports.map(({ port, targetPort }) =>
      createServer({ noDelay: true }, (client) => {
        const endpoints = this.endpoints(metadata.name)
        const host = endpoints[this.#connections++ % endpoints.length]?.addresses[0]
        if (host === undefined) client.destroy()
        else
          pipeline(client, connect({ host, port: targetPort, noDelay: true }), client, () => client.destroy())
      }).listen(port, spec.clusterIP),
    )
    this.#proxies.set(spec.clusterIP, servers)
  }
}
