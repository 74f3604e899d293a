// The Redis clients of the workload `buffers`. They send pipelines on shared keys to the cluster port, whose database 0 evicts, and each value that they read must be intact and
// written for its key. Other workloads judge the order of Redis commands.
import { type Violation, violationsOf } from '../check/violation.ts'
import type { SeededRandom } from '../seeded-random.ts'
import type { PortSocket } from '../store/store.ts'
import { CheckedValues } from './checked-values.ts'
import { drawHandshake, isError, PortConnection } from './port-connection.ts'
import type { Argv } from './program-calls.ts'
import type { RedisPorts, WorkloadContext } from './workload.ts'

const violation = violationsOf('buffers')

export const PORT_KEY_PREFIX = 'piped:'
const CLIENTS = 3
const KEYS = 8
const COMMANDS_MAX = 6
const PAUSE_MS_MEAN = 250
const TIMEOUT_MS = 1_500
const TTL_MS = [20, 3_000] as const
/** Node reads at most 64 KiB from a socket at once. */
const CHUNK_BYTES = [1_000, 65_536] as const
/** Matches the errors that faults and a full cache cause. Any other error suggests a damaged command. */
const EXPECTED_ERROR = /^-(?:CLUSTERDOWN|OOM|ERR [A-Z_]+:) /

export class PortPipelines {
  readonly values: CheckedValues = new CheckedValues()
  readonly violations: Violation[] = []
  readonly #context: WorkloadContext
  readonly #ports: RedisPorts
  readonly #loops: Promise<void>[]
  #written = 0
  #isStopped = false

  constructor(context: WorkloadContext, ports: RedisPorts) {
    this.#context = context
    this.#ports = ports
    this.#loops = Array.from({ length: CLIENTS }, () => this.#run())
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#context
    let connection: PortConnection | null = null
    while (!this.#isStopped) {
      if (connection?.isOpen !== true) connection = this.#connect()
      const commands = Array.from({ length: random.wholeBetween(1, COMMANDS_MAX) }, () => this.#draw())
      const replied = connection?.send(commands, (reply, at) => this.#check(commands[at] ?? [], reply))
      if ((await Promise.race([replied, clock.sleep(TIMEOUT_MS)])) === undefined) connection?.close()
      await clock.sleep(random.exponential(PAUSE_MS_MEAN))
    }
    connection?.close()
  }

  #connect(): PortConnection | null {
    const { random, tenant } = this.#context
    const [node] = random.shuffle(this.#ports.nodes())
    if (node === undefined) return null
    const connect: RedisPorts['connect'] = (...given) => inChunks(this.#ports.connect(...given), random)
    return new PortConnection({ connect }, node, drawHandshake(random, tenant, 0))
  }

  /** Returns one of the commands that take different paths through the port. Its key is the first argument. */
  #draw(): Argv {
    const { random } = this.#context
    const key = `${PORT_KEY_PREFIX}${random.below(KEYS)}`
    const value = this.values.textOf(`${key}/${(this.#written += 1)}`)
    const ttl = random.wholeBetween(...TTL_MS)
    const plain = [
      ['GET', key],
      ['SET', key, value, 'PX', ttl],
    ]
    const others = [
      ['SET', key, value],
      ['MSET', key, value],
      ['GETSET', key, value],
      ['GETEX', key, 'PX', ttl],
      ['GETDEL', key],
      ['MGET', key, key],
    ]
    return random.pick(random.chance(0.7) ? plain : others)
  }

  #check([command, key]: Argv, reply: string): void {
    if (reply === '+OK' || EXPECTED_ERROR.test(reply)) return
    for (const one of reply.startsWith('[') ? reply.slice(1, -1).split(', ') : [reply]) {
      if (one === 'nil') continue
      const name = isError(one) ? one : this.values.nameOf(one.slice(1, -1))
      if (!name.startsWith(`${key}/`)) this.violations.push(violation(`${command} ${key} returned ${name}`))
    }
  }
}

/** Splits each write as TCP might, so that the port must keep the beginning of a value while it waits for the rest. */
function inChunks(socket: PortSocket, random: SeededRandom): PortSocket {
  const write = (bytes: Buffer): void => {
    for (let at = 0; at < bytes.length;) {
      const end = at + random.wholeOfAnyScale(...CHUNK_BYTES)
      socket.write(Buffer.from(bytes.subarray(at, end)))
      at = end
    }
  }
  return { ...socket, write }
}
