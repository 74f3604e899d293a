// A running system with the clients that the jobs use on it.
import assert from 'node:assert/strict'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Quorate from '@quorate/client'
import type { Redis } from 'ioredis'
import { openRedis } from '../../load/cache-client.ts'
import { QuorateSystem } from '../../systems/quorate.ts'
import type { CacheSystem } from '../../systems/system.ts'

/** A busy machine should make a call slow, and not make it fail. */
export const CALL_TIMEOUT_MS = 30_000
const CONNECTIONS = 50

export class Subject {
  readonly system: CacheSystem
  /** A folder for the files of this subject. */
  readonly directory: string
  /** The one Redis of the run, which `quorate copy` reads and writes. */
  readonly otherRedisAddress: string
  readonly #made = new Map<string, Promise<unknown>>()
  readonly #closers: (() => unknown)[] = []

  constructor(system: CacheSystem, directory: string, otherRedisAddress: string) {
    this.system = system
    this.directory = directory
    this.otherRedisAddress = otherRedisAddress
  }

  get cluster(): QuorateSystem {
    return this.system instanceof QuorateSystem ? this.system : assert.fail('the job needs Quorate')
  }

  /** Calls `make` only the first time that it gets this name. */
  once<Value>(name: string, make: () => Promise<Value>): Promise<Value> {
    if (!this.#made.has(name)) this.#made.set(name, make())
    return this.#made.get(name) as Promise<Value>
  }

  /** Imports an entry point of the build's package. An adapter works only with the client that was bundled with it. */
  load<Module>(entry: string): Promise<Module> {
    const file = path.join(this.cluster.build.directory, 'dist', `${entry}.js`)
    return this.once(file, () => import(pathToFileURL(file).href) as Promise<Module>)
  }

  async connect(options: Quorate.ConnectOptions = {}): Promise<Quorate.Client> {
    const { connect } = await this.load<typeof Quorate>('index')
    return connect(this.cluster.endpoints, { timeout: CALL_TIMEOUT_MS, ...options })
  }

  /** Returns the shared client that has these options. */
  client(options: Quorate.ConnectOptions = {}): Promise<Quorate.Client> {
    return this.once(`client ${JSON.stringify(options)}`, async () => {
      const client = await this.connect(options)
      this.#closers.push(() => client.close())
      return client
    })
  }

  /** Returns the shared connection of this name. Like Quorate's client, it sends the commands of one turn of the event loop together. */
  redis(name: string = 'main', address: string = this.system.redisAddress): Promise<Redis> {
    return this.once(`redis ${name}`, () => this.#openRedis(address, true))
  }

  /** Returns a connection for each caller, as `redis-benchmark` has. */
  connections(): Promise<Redis[]> {
    return this.once('connections', () =>
      Promise.all(
        Array.from({ length: CONNECTIONS }, () => this.#openRedis(this.system.redisAddress, false)),
      ),
    )
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#closers.map(async (close) => close()))
    await this.system.kill()
  }

  async #openRedis(address: string, isPipelined: boolean): Promise<Redis> {
    const redis = await openRedis(address, isPipelined)
    this.#closers.push(() => redis.disconnect())
    return redis
  }
}
