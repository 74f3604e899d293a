// Today's command understands the files of docs/deploy: their settings, probes and exit codes, and the metrics of their alerts.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { isDeepStrictEqual } from 'node:util'
import { buildVersion } from '@quorate/runtime'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { type Container, environmentOf } from '../../../harness/src/real/named-runs/kubernetes/pod.ts'
import { machineVariables, unitCommand } from '../../../harness/src/real/store/quorate-systemd-unit.ts'
import { exitCodes } from '../../src/exit-code.ts'
import { openTerminal } from '../support/fake-cache.ts'

const docs = path.resolve(import.meta.dirname, '../../../../docs')
const read = (name: string): string => readFileSync(path.join(docs, 'deploy', name), 'utf8')

type Environment = Readonly<Record<string, string>>

interface Printed {
  readonly setting: string
  readonly value: unknown
  readonly source: string
}

afterEach(() => vi.unstubAllEnvs())

/** Returns the settings with which `quorate ARGS` would run. Each variable of the environment has to belong to a setting. */
async function settingsOf(
  args: readonly string[],
  environment: Environment,
): Promise<Record<string, unknown>> {
  for (const name of Object.keys(process.env)) if (name.startsWith('QUORATE_')) vi.stubEnv(name, undefined)
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value)
  const { code, out, err } = await openTerminal().type('config', 'print', ...args, '-o', 'json')
  expect({ code, err }).toEqual({ code: 0, err: '' })
  const printed = JSON.parse(out) as Printed[]
  const sources = printed.map(({ source }) => source)
  for (const name of Object.keys(environment).filter((one) => one.startsWith('QUORATE_')))
    expect(sources).toContain(`environment ${name}`)
  return Object.fromEntries(printed.map(({ setting, value }) => [setting, value]))
}

/** The instructions of the Dockerfile, with continued lines as one. */
const instructions = read('Dockerfile')
  .replaceAll(/^#.*\n/gm, '')
  .replaceAll('\\\n', ' ')
  .trim()
  .split('\n')
  .map((line) => /^(?<name>[A-Z]+) +(?<rest>.*)$/.exec(line)?.groups ?? { name: line, rest: '' })
const instruction = (name: string): string => instructions.find((one) => one['name'] === name)?.['rest'] ?? ''
const words = (name: string): string[] =>
  JSON.parse(/\[.*\]$/.exec(instruction(name))?.[0] ?? '[]') as string[]
const imageEnvironment: Environment = Object.fromEntries(
  instruction('ENV')
    .split(/ +/)
    .map((pair) => pair.split('=', 2) as [string, string]),
)

describe('the Docker image', () => {
  test('the image needs only an id, the advertised addresses and consent to configure a node', async () => {
    expect([...words('ENTRYPOINT'), ...words('CMD')]).toEqual(['quorate', 'serve'])
    const configured = { QUORATE_ID: 'n1', QUORATE_ADVERTISE: 'n1:7400', QUORATE_PEER_ADVERTISE: 'n1:7500' }
    await expect(settingsOf(words('CMD'), { ...imageEnvironment, ...configured })).rejects.toMatchObject({
      actual: { code: exitCodes.usage, err: expect.stringContaining('QUORATE_INSECURE_NETWORK=true') },
    })
    const consent = { QUORATE_INSECURE_NETWORK: 'true' }
    const settings = await settingsOf(words('CMD'), { ...imageEnvironment, ...configured, ...consent })
    expect(settings).toMatchObject({ id: 'n1', data: instruction('VOLUME'), insecureNetwork: true })
  })

  test('the HEALTHCHECK of the image is a valid quorate command', async () => {
    const [command, ...probe] = words('HEALTHCHECK')
    expect(command).toBe('quorate')
    // No node listens at that port.
    vi.stubEnv('QUORATE_HTTP', '127.0.0.1:1')
    expect(await openTerminal().type(...probe)).toMatchObject({ code: exitCodes.unhealthy })
  })
})

interface Compose {
  readonly services: Readonly<
    Record<string, { readonly environment: Environment; readonly volumes: string[] }>
  >
  readonly volumes: Readonly<Record<string, null>>
}

test('the nodes of compose.yaml list one another as peers, and each node has a volume', async () => {
  const { services, volumes } = parse(read('compose.yaml'), { merge: true }) as Compose
  const names = Object.keys(services)
  expect(names).toEqual(['n1', 'n2', 'n3'])
  for (const [name, service] of Object.entries(services)) {
    const settings = await settingsOf(words('CMD'), { ...imageEnvironment, ...service.environment })
    expect(settings).toMatchObject({ id: name, advertise: `${name}:7400`, peerAdvertise: `${name}:7500` })
    expect(settings['bootstrap']).toEqual(names.map((one) => ({ name: one, address: `${one}:7500` })))
    expect(service.volumes).toEqual([`${name}:${instruction('VOLUME')}`])
    expect(Object.keys(volumes)).toContain(name)
    for (const opening of ['ports', 'network_mode', 'networks']) expect(service).not.toHaveProperty(opening)
  }
})

test('compose-ports.yaml advertises the ports that it publishes', async () => {
  const { services } = parse(read('compose.yaml'), { merge: true }) as Compose
  const published = parse(read('compose-ports.yaml').replaceAll('${ADDRESS:-127.0.0.1}', '10.0.0.1'), {
    merge: true,
  })
  for (const [name, { environment }] of Object.entries(services)) {
    const { environment: more, ports } = published.services[name]
    const settings = await settingsOf(words('CMD'), { ...imageEnvironment, ...environment, ...more })
    const redis = (settings['redisAdvertise'] as { name: string; address: string }[]).find(
      (one) => one.name === name,
    )
    expect(settings).toMatchObject({
      listen: '0.0.0.0:7400',
      redis: '0.0.0.0:7450',
      redisCluster: '0.0.0.0:7460',
    })
    expect(ports).toEqual(
      expect.arrayContaining([`${String(settings['advertise'])}:7400`, `${redis?.address}:7460`]),
    )
  }
})

interface Service {
  readonly metadata: { readonly name: string }
  readonly spec: {
    readonly publishNotReadyAddresses?: boolean
    readonly ports: readonly { readonly name: string; readonly port: number }[]
  }
}
interface StatefulSet {
  readonly spec: {
    readonly serviceName: string
    readonly podManagementPolicy: string
    readonly persistentVolumeClaimRetentionPolicy: unknown
    readonly template: { readonly spec: { readonly containers: readonly [Container] } }
  }
}

// `quorate-harness run kubernetes` applies the manifest to a real control plane.
describe('kubernetes.yaml', () => {
  const documents = parseAllDocuments(read('kubernetes.yaml')).map((one) => one.toJS() as unknown)
  const [headless, forClients, , { spec }] = documents as [Service, Service, unknown, StatefulSet]
  const [container] = spec.template.spec.containers
  const settingsOfPod = (name: string, labels: Environment = {}): Promise<Record<string, unknown>> =>
    settingsOf(container.args, {
      ...imageEnvironment,
      ...environmentOf(container, { name, namespace: 'shop', labels }),
    })

  test('the first pods and a later one advertise and bootstrap with their full DNS names', async () => {
    const hostOf = (pod: string): string => `${pod}.${spec.serviceName}.shop.svc.cluster.local`
    const first = ['quorate-0', 'quorate-1', 'quorate-2']
    for (const pod of [...first, 'quorate-3'])
      expect(await settingsOfPod(pod)).toMatchObject({
        id: pod,
        advertise: `${hostOf(pod)}:7400`,
        peerAdvertise: `${hostOf(pod)}:7500`,
        bootstrap: first.map((name) => ({ name, address: `${hostOf(name)}:7500` })),
      })
  })

  test('the first pods start together, and find each other before they are ready', () => {
    expect(spec.podManagementPolicy).toBe('Parallel')
    expect(headless).toMatchObject({
      metadata: { name: spec.serviceName },
      spec: { publishNotReadyAddresses: true },
    })
  })

  test('a node has the zone of its pod, and starts without a zone if the pod has none', async () => {
    const inZone = await settingsOfPod('quorate-0', { 'topology.kubernetes.io/zone': 'eu-west-1a' })
    expect(inZone['labels']).toEqual({ zone: 'eu-west-1a' })
    expect((await settingsOfPod('quorate-0'))['labels']).toEqual({})
  })

  test('the Service for clients leads to the client port and the Redis ports of the ready pods', async () => {
    const { listen, redis, redisCluster } = await settingsOfPod('quorate-0')
    expect(forClients.spec.ports.map(({ port }) => `0.0.0.0:${port}`)).toEqual([listen, redis, redisCluster])
    expect(forClients.spec.publishNotReadyAddresses).toBeUndefined()
  })

  test('only the startup probe asks /readyz, which can fail at all nodes at once', () => {
    const { startupProbe, readinessProbe, livenessProbe } = container
    const paths = [startupProbe, readinessProbe, livenessProbe].map(({ httpGet }) => httpGet.path)
    expect(paths).toEqual(['/readyz', '/healthz', '/healthz'])
  })

  test('the NetworkPolicy admits the nodes everywhere, and labelled pods only at their ports', () => {
    const nodes = { matchLabels: { app: 'quorate' } }
    const labelled = (label: string): object[] => [
      { namespaceSelector: {}, podSelector: { matchLabels: { [label]: 'true' } } },
    ]
    const operatorPort = container.ports.find(({ name }) => name === 'http')?.containerPort
    expect(spec).toMatchObject({ selector: nodes })
    expect(documents.at(-1)).toHaveProperty('spec', {
      podSelector: nodes,
      policyTypes: ['Ingress'],
      ingress: [
        { from: [{ podSelector: nodes }] },
        { from: labelled('quorate-client'), ports: forClients.spec.ports.map(({ port }) => ({ port })) },
        { from: labelled('quorate-monitor'), ports: [{ port: operatorPort }] },
      ],
    })
  })

  test('a pod can write to /tmp', () => {
    const mount = container.volumeMounts.find(({ mountPath }) => mountPath === '/tmp')
    expect(spec.template.spec).toHaveProperty('volumes', [{ name: mount?.name, emptyDir: {} }])
  })

  test('volumes outlive their pods', () => {
    expect(spec.persistentVolumeClaimRetentionPolicy).toEqual({ whenScaled: 'Retain', whenDeleted: 'Retain' })
  })
})

test('quorate.service has valid settings, and does not restart after exit codes that a restart cannot fix', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-deploy-'))
  try {
    const unit = read('quorate.service')
    const file = path.join(directory, 'quorate.yaml')
    writeFileSync(file, read('quorate.yaml'))
    const [command, ...args] = (/^ExecStart=(.*)$/m.exec(unit)?.[1] ?? '').split(' ')
    expect(command).toBe('quorate')
    const given = args.map((word) => (word === '/etc/quorate.yaml' ? file : word))
    const settings = await settingsOf(given, {})
    expect(settings).toMatchObject({ id: 'n1', insecureNetwork: true, maxBytes: 4 * 2 ** 30 })
    expect(settings['data']).toBe(`/var/lib/${/^StateDirectory=(.*)$/m.exec(unit)?.[1]}`)
    expect(unit).toMatch(
      new RegExp(`^RestartPreventExitStatus=${exitCodes.usage} ${exitCodes.needsCare}$`, 'm'),
    )
  } finally {
    rmSync(directory, { recursive: true })
  }
})

// `quorate-harness run machines` starts nodes with the command line of the template unit.
describe('several nodes on one machine', () => {
  const settingsOfUnit = (instance: string): Promise<Record<string, unknown>> => {
    const { words: command, environment } = unitCommand(instance)
    expect(command[0]).toBe('quorate')
    return settingsOf(command.slice(1), environment)
  }

  test('the template unit gives each node its own name, ports and directory, and a shared host label', async () => {
    const [first, second] = [await settingsOfUnit('01'), await settingsOfUnit('02')]
    const differing = Object.keys(first).filter((name) => !isDeepStrictEqual(first[name], second[name]))
    expect(differing).toEqual(['id', 'data', 'listen', 'peerListen', 'http', 'redis', 'redisCluster'])
    expect(first).toMatchObject({ data: '/var/lib/quorate-01', labels: { host: 'm1' } })
    expect(first['bootstrap']).toContainEqual({ name: first['id'], address: first['peerListen'] })
  })

  test('the template unit matches quorate.service, except for its settings and its memory limit', () => {
    const lines = (name: string): string[] => read(name).match(/^\w+=.*$/gm) ?? []
    const own = /^(?:Description|Documentation|ExecStart|StateDirectory)=/
    const common = lines('quorate.service').filter((line) => !own.test(line))
    const more = ['StateDirectory=quorate-%i', 'EnvironmentFile=/etc/quorate.env', 'MemoryMax=40%']
    expect(lines('quorate@.service')).toEqual(expect.arrayContaining([...common, ...more]))
  })

  test('compose-cores.yaml gives each node the same settings as the template unit', async () => {
    const variables = machineVariables()
    const text = read('compose-cores.yaml').replaceAll(
      /\$\{(\w+):\?\}/g,
      (_, name: string) => variables[name] ?? '',
    )
    const { services, volumes } = parse(text, { merge: true }) as Compose
    expect(Object.keys(services)).toEqual(['node-01', 'node-02'])
    expect(Object.keys(volumes)).toEqual(Object.keys(services))
    for (const [name, service] of Object.entries(services)) {
      const data = instruction('VOLUME')
      expect(service).toMatchObject({
        network_mode: 'host',
        env_file: 'quorate.env',
        volumes: [`${name}:${data}`],
      })
      const settings = await settingsOf(words('CMD'), {
        ...imageEnvironment,
        ...variables,
        ...service.environment,
      })
      expect(settings).toEqual({ ...(await settingsOfUnit(name.slice(-2))), data })
    }
  })
})

test('the deployment files and the operations pages name the current package version', () => {
  const strings = [
    read('Dockerfile'),
    read('compose.yaml'),
    read('compose-cores.yaml'),
    read('kubernetes.yaml'),
    readFileSync(path.join(docs, 'operations/start.md'), 'utf8'),
    readFileSync(path.join(docs, 'operations/upgrade.md'), 'utf8'),
  ]
  const named = strings.map((text) =>
    [...text.matchAll(/quorate[:-](\d+\.\d+\.\d+(?:-[a-z]+)?)\b/g)].map(([, found]) => found),
  )
  for (const versions of named) expect(new Set(versions)).toEqual(new Set([buildVersion]))
})

interface Alerts {
  readonly groups: readonly {
    readonly rules: readonly {
      readonly expr: string
      readonly annotations: Readonly<Record<string, string>>
    }[]
  }[]
}

interface Dashboard {
  readonly panels: readonly {
    readonly title: string
    readonly targets: readonly { readonly expr: string }[]
  }[]
}

test('alerts.yaml and grafana.json query only metrics that exist', () => {
  const { groups } = parse(read('alerts.yaml')) as Alerts
  const { panels } = JSON.parse(read('grafana.json')) as Dashboard
  const rules = [...groups.flatMap((group) => group.rules), ...panels.flatMap(({ targets }) => targets)]
  expect(rules.length).toBeGreaterThan(groups.length + panels.length)
  // Another test compares that page with the metrics themselves.
  const page = readFileSync(path.join(docs, 'reference/metrics.md'), 'utf8')
  const known = new Set([...page.matchAll(/^\| `(quorate_\w+)`/gm)].map(([, name]) => name))
  const queried = rules.flatMap(({ expr }) => expr.match(/\bquorate_\w+/g) ?? [])
  // What prom-client reports of every process is not listed one by one.
  const isKnown = (name: string): boolean =>
    known.has(name.replace(/_bucket$/, '')) || /^quorate_(?:process|nodejs)_/.test(name)
  expect(queried.filter((name) => !isKnown(name))).toEqual([])
})

test('each alert links to an existing heading in the documentation', () => {
  const { groups } = parse(read('alerts.yaml')) as Alerts
  for (const { annotations } of groups.flatMap((group) => group.rules)) {
    const [file = '', anchor] = (annotations['task'] ?? '').split('#')
    const page = readFileSync(path.resolve(docs, '..', file), 'utf8')
    const anchors = [...page.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\w -]/g, '')
        .replaceAll(' ', '-'),
    )
    expect(anchors).toContain(anchor)
  }
})
