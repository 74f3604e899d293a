// A star of network namespaces: one for each machine, and a router in the middle, through which every packet between two of them goes.
// Clients have the namespace of the harness itself.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'

/** The place in the middle. */
export const ROUTER = 'router'
const DEVICE = 'eth0'

export class NetworkNamespaces {
  readonly #directory: string
  /** The address of each place, by its name. */
  readonly #addresses = new Map<string, string>()

  readonly #home: string

  private constructor(directory: string, home: string) {
    this.#directory = directory
    this.#home = home
  }

  /** Connects these places; `home` is the one where this process is. Has to be called in namespaces of their own. */
  static async open(directory: string, home: string, names: readonly string[]): Promise<NetworkNamespaces> {
    mkdirSync(directory, { recursive: true })
    const namespaces = new NetworkNamespaces(directory, home)
    await namespaces.#add(ROUTER)
    // A packet that took a detour comes from another device than its sender's, which `rp_filter` would not let pass.
    const settings =
      'cd /proc/sys/net/ipv4; echo 1 > ip_forward; echo 0 | tee conf/all/rp_filter > conf/default/rp_filter'
    await namespaces.onRouter(['sh', '-c', settings])
    for (const [at, name] of [home, ...names].entries()) {
      if (name !== home) await namespaces.#add(name)
      await namespaces.#connect(name, `10.0.${at + 1}`)
    }
    return namespaces
  }

  /** Returns what stands before a command, so that it runs in the place. */
  prefix(name: string): readonly string[] {
    return name === this.#home ? [] : ['nsenter', `--net=${this.#file(name)}`]
  }

  address(name: string): string {
    const address = this.#addresses.get(name)
    if (address === undefined) throw new Error(`no host named ${name} in this network`)
    return address
  }

  /** Runs a command in the middle, and resolves with its output. */
  async onRouter(command: readonly string[], input: string = ''): Promise<string> {
    return execute([...this.prefix(ROUTER), ...command], input)
  }

  /** Lets go of the namespaces; the kernel removes each when its last process has ended. */
  async dispose(): Promise<void> {
    const names = [ROUTER, ...this.#addresses.keys()].filter((name) => name !== this.#home)
    await execute(['umount', ...names.map((name) => this.#file(name))])
    rmSync(this.#directory, { recursive: true })
  }

  #file(name: string): string {
    return path.join(this.#directory, name)
  }

  /** Makes a namespace, which a mount keeps alive. */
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

/** Runs a command, and resolves with its output; rejects with what it says if it fails. */
export async function execute(command: readonly string[], input: string = ''): Promise<string> {
  const [program = '', ...rest] = command
  const child = spawn(program, rest, { stdio: 'pipe' })
  // Its end tells whether it went well; not every command reads its input.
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
