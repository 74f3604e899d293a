// A Podman engine whose images, containers and settings all lie in one directory, and Docker Compose in front of it.
import { spawn } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, openSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { checkout, packPackage } from '../../install/package.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { UnsupportedEnvironmentError } from '../../../shared/os/errors.ts'
import { killAtExit, outputOf } from '../../../shared/os/restartable-process.ts'
import { installFromCondaForge } from '../../processes/conda-forge.ts'
import { progress } from '../../../shared/command-line/output.ts'

/** The name under which the Dockerfile finds its base. */
const BASE = 'localhost/node:26-slim'
/** Node 26 does not start without libatomic, which the official image has too. */
const DEBIAN = ['--variant=minbase', '--include=libatomic1', 'bookworm']
const CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt'
const START_MS_MAX = 60_000

export class Engine {
  readonly #directory: string
  readonly #environment: NodeJS.ProcessEnv
  readonly #socket: string

  constructor(directory: string) {
    this.#directory = directory
    this.#socket = path.join(directory, 'podman.sock')
    const [storage, settings] = [
      path.join(directory, 'storage.conf'),
      path.join(directory, 'containers.conf'),
    ]
    const folder = (name: string): string => JSON.stringify(path.join(directory, name))
    writeFileSync(
      storage,
      `[storage]\ndriver = "overlay"\ngraphroot = ${folder('graph')}\nrunroot = ${folder('run')}\n`,
    )
    // No name server is reachable from the run's network, so the lookup of a stopped container times out. Node waits for a lookup before
    // it exits.
    const sections = [
      '[containers]\nlog_driver = "k8s-file"\ndefault_ulimits = []\ndns_options = ["timeout:1", "attempts:1"]',
      `[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\nruntime = "runc"\ntmp_dir = ${folder('tmp')}`,
      `[network]\nnetwork_backend = "netavark"\nnetwork_config_dir = ${folder('networks')}`,
    ]
    writeFileSync(settings, `${sections.join('\n')}\n`)
    // `podman run` fails if DOCKER_CONFIG names a directory without this file.
    mkdirSync(path.join(directory, 'docker'), { recursive: true })
    writeFileSync(path.join(directory, 'docker/config.json'), '{}')
    this.#environment = {
      ...process.env,
      CONTAINERS_STORAGE_CONF: storage,
      CONTAINERS_CONF: settings,
      DOCKER_HOST: `unix://${this.#socket}`,
      DOCKER_CONFIG: path.join(directory, 'docker'),
      COMPOSE_FILE: 'docs/deploy/compose.yaml:docs/deploy/compose-ports.yaml',
    }
  }

  podman(...args: readonly string[]): Promise<string> {
    return outputOf('podman', args, { env: this.#environment })
  }

  /** Runs Compose in the checkout, with both files of the manual. */
  compose(...args: readonly string[]): Promise<string> {
    return outputOf(path.join(this.#directory, 'compose/bin/docker-compose'), args, {
      env: this.#environment,
      cwd: checkout,
    })
  }

  /** Needs the registries. `debian` is a root file system to start from, or empty. */
  async build(tag: string, debian: string): Promise<void> {
    const root = path.join(this.#directory, 'base')
    if (!(await installFromCondaForge(path.join(this.#directory, 'compose'), ['docker-compose'])))
      throw new UnsupportedEnvironmentError(
        'Docker Compose comes from conda-forge, so the PATH needs micromamba',
      )
    progress('making the base image')
    if (debian === '') await outputOf('debootstrap', [...DEBIAN, root])
    else await outputOf('cp', ['--archive', debian, root])
    await addNode(root)
    await outputOf('tar', ['--create', '--file', `${root}.tar`, '--directory', root, '.'])
    const variables = {
      PATH: '/usr/local/bin:/usr/bin:/bin',
      NODE_EXTRA_CA_CERTS: CERTIFICATES,
      npm_config_registry: (await outputOf('npm', ['config', 'get', 'registry'])).trim(),
      npm_config_update_notifier: 'false',
    }
    const changes = Object.entries(variables).map(([name, value]) => `--change=ENV ${name}=${value}`)
    await this.podman('import', ...changes, `${root}.tar`, BASE)
    progress('building the image')
    await packPackage(checkout)
    const file = path.join(checkout, 'docs/deploy/Dockerfile')
    // Only Docker's format keeps the HEALTHCHECK.
    await this.podman(
      'build',
      '--format=docker',
      '--network=host',
      '--pull-never',
      '--tag',
      tag,
      '--file',
      file,
      checkout,
    )
  }

  /** Serves Docker's API for Compose, and returns the function that ends it. */
  async serve(): Promise<() => void> {
    const log = openSync(path.join(this.#directory, 'podman.log'), 'a')
    const args = ['system', 'service', '--time=0', `unix://${this.#socket}`]
    const child = spawn('podman', args, { env: this.#environment, stdio: ['ignore', log, log] })
    killAtExit(child)
    if ((await waitFor(() => existsSync(this.#socket) || null, START_MS_MAX)) === null)
      throw new Error('Podman does not serve its API')
    return () => void child.kill()
  }
}

/** Adds what the Dockerfile needs of the official image: this process's Node, npm, and the user `node`. */
async function addNode(root: string): Promise<void> {
  const npm = realpathSync((await outputOf('sh', ['-c', 'command -v npm'])).trim())
  cpSync(process.execPath, path.join(root, 'usr/local/bin/node'))
  await outputOf('cp', ['--archive', path.join(npm, '../..'), path.join(root, 'usr/local/npm')])
  symlinkSync('../npm/bin/npm-cli.js', path.join(root, 'usr/local/bin/npm'))
  mkdirSync(path.join(root, path.dirname(CERTIFICATES)), { recursive: true })
  cpSync(CERTIFICATES, path.join(root, CERTIFICATES))
  await outputOf('useradd', ['--root', root, '--uid', '1000', '--user-group', '--create-home', 'node'])
}
