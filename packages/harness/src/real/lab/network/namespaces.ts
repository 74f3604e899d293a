// Network namespaces in a star topology: one per machine, and a central router that forwards every packet between them. Clients run in the
// harness's own namespace.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'

/** The name of the central namespace. */
export const ROUTER = 'router'
const DEVICE = 'eth0'

export class NetworkNamespaces {
  readonly #directory: string
  /** The IP address of each host, by name. */
  readonly #addresses = new Map<string, string>()

  readonly #home: string

  private constructor(directory: string, home: string) {
    this.#directory = directory
    this.#home = home
  }

  /**
   * Connects the named hosts. `home` is the host on which this process runs. The process must already be isolated in its own namespaces.
   */
  static async open(directory: string, home: string, names: readonly string[]): Promise<NetworkNamespaces> {
    mkdirSync(directory, { recursive: true })
    const namespaces = new NetworkNamespaces(directory, home)
    await namespaces.#add(ROUTER)
    // Disable `rp_filter`, which would drop delayed packets because they arrive from the relay's device instead of the sender's.
    const settings =
      'cd /proc/sys/net/ipv4; echo 1 > ip_forward; echo 0 | tee conf/all/rp_filter > conf/default/rp_filter'
    await namespaces.onRouter(['sh', '-c', settings])
    for (const [at, name] of [home, ...names].entries()) {
      if (name !== home) await namespaces.#add(name)
      await namespaces.#connect(name, `10.0.${at + 1}`)
    }
    return namespaces
  }

  /** Returns the command prefix that runs a command in the named host's namespace. */
  prefix(name: string): readonly string[] {
    return name === this.#home ? [] : ['nsenter', `--net=${this.#file(name)}`]
  }

  address(name: string): string {
    const address = this.#addresses.get(name)
    if (address === undefined) throw new Error(`no host named ${name} in this network`)
    return address
  }

  /** Runs a command in the router's namespace, and resolves with its output. */
  async onRouter(command: readonly string[], input: string = ''): Promise<string> {
    return execute([...this.prefix(ROUTER), ...command], input)
  }

  /** Unmounts the namespaces. The kernel removes each namespace when its last process exits. */
  async dispose(): Promise<void> {
    const names = [ROUTER, ...this.#addresses.keys()].filter((name) => name !== this.#home)
    await execute(['umount', ...names.map((name) => this.#file(name))])
    rmSync(this.#directory, { recursive: true })
  }

  #file(name: string): string {
    return path.join(this.#directory, name)
  }

  /** Creates a namespace that is kept alive by a bind mount. */
  async #add(name: string): Promise<void> {
    writeFileSync(this.#file(name), '')
    await execute(['unshare', `--net=${this.#file(name)}`, 'true'])
  }

  async #connect(name: string, subnet: string): Promise<void> {
    const prefix = this.prefix(name)
    const address = `${subnet}.2`
    const batch = ['ip', '-batch', '-']
    const ends = `link add ${DEVICE} type veth peer name ${name} netns ${this.#file(ROUTER)}`
    await execute(
      [...prefix, ...batch],
      `link set lo up\n${ends}\naddr add ${address}/24 dev ${DEVICE}\nlink set ${DEVICE} up\n`,
    )
    await this.onRouter(batch, `addr add ${subnet}.1/24 dev ${name}\nlink set ${name} up\n`)
    await execute([...prefix, ...batch], `route add default via ${subnet}.1\n`)
    this.#addresses.set(name, address)
  }
}

/** Runs a command and resolves with its output. If the command fails, rejects with its error output. */
export async function execute(command: readonly string[], input: string = ''): Promise<string> {
  const [program = '', ...rest] = command
  const child = spawn(program, rest, { stdio: 'pipe' })
  // Ignore write errors, because not every command reads its input. The exit code decides whether the command succeeded.
  child.stdin.on('error', () => {})
  child.stdin.end(input)
  const [output, errors, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close') as Promise<[number | null]>,
  ])
  if (code === 0) return output
  throw new Error(`${command.join(' ')} exited with code ${code}: ${errors.trim()}`)
}
