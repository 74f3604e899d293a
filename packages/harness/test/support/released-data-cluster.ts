// Opens the data directories that a release has left in `released/COMMIT/data` with today's nodes.
import {
  type Cache,
  type ClusterView,
  connect,
  type ConnectOptions,
  type Labels,
  type LockOptions,
} from '@quorate/client'
import { createNode, type QuorateNode } from '@quorate/node'
import { openRedisServer, redisCodec } from '@quorate/redis'
import { createRealRuntime, type Runtime } from '@quorate/runtime'
import { createMemoryNetwork } from '@quorate/transport'
import { Redis } from 'ioredis'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { unpackArchive } from '../../src/real/releases/released-build.ts'

/** What `make.mjs` wrote down. */
export interface Made {
  /** What the wall clocks showed at the end. */
  readonly at: number
  /** Version and deadline (0: none) of each of the entries. */
  readonly versions: readonly (readonly [version: number, expiresAt: number])[]
  /** Frames of two clients whose sessions stayed open: a checkpoint has the first session, the log alone has the second. */
  readonly frames: { readonly early: Frames; readonly late: Frames }
  readonly nodes: Readonly<Record<string, readonly MadeReplica[]>>
}

/** Frames in base64. */
export type Frames = readonly (readonly [direction: 'sent' | 'received', frame: string])[]

interface MadeReplica {
  readonly group: number
  readonly incarnation: number
  readonly hardState: { readonly currentTerm: number; readonly votedFor: number | null }
  readonly lastIndex: number
  readonly checkpoint: number
}

/** The exports of `contents.mjs`. */
export interface Contents {
  readonly shardBytesMax: Readonly<Record<string, number>>
  readonly entries: readonly {
    readonly key: string | Uint8Array
    readonly value: unknown
    readonly codec?: 'json' | 'raw'
    readonly ttl?: number
    /** A later write has replaced this one. */
    readonly over?: true
  }[]
  readonly gone: readonly string[]
  readonly counted: { readonly key: string; readonly times: number }
  readonly adapters: {
    readonly keyv: Readonly<{ namespace: string; key: string; value: unknown; cleared: string }>
    readonly unstorage: Readonly<{ key: string; value: unknown }>
    readonly session: Readonly<{ id: string; data: Readonly<Record<string, unknown>> }>
  }
  readonly loaded: Readonly<{ key: string; value: unknown; pending: string }>
  /** The rest from 02fa112 on. */
  readonly since?: readonly { readonly key: string; readonly value: unknown; readonly ttl: number }[]
  /** In the order in which they moved. */
  readonly moved?: Readonly<Record<string, { readonly to: number; readonly slots: readonly number[] }>>
  readonly plan?: Readonly<{ labels: Labels; tokens: ClusterView['tokens']; paused: boolean }>
  /** The rest from 66dfe779 on. */
  readonly locks?: readonly Readonly<{ held: string; released: string; options: LockOptions }>[]
  readonly followed?: readonly Readonly<{ key: string; value: unknown }>[]
  readonly redis?: readonly Readonly<{ database: number; key: string; value: string; flags: unknown[] }>[]
  /** From fe3f977b on: values, tags, rate limits, collections and queues, with the release's own check of them. */
  readonly features?: {
    readonly keys: readonly string[]
    /** Cover the keys that the release did not list. */
    readonly prefixes: readonly string[]
    check(clients: { cache: Cache; redis: Redis; plain: Redis }): Promise<void>
  }
  /** From c4ab187b on: the cluster's level, which opening the data must not raise. */
  readonly level?: number
  /** From 8d0eb5393 on: texts that each node keeps in its value files. `features.check` reads their entries. */
  readonly inValueFiles?: readonly string[]
}

/** The nodes of a cluster, which go on where they were killed, at a later time of their wall clocks. */
export class ReleasedDataCluster {
  readonly nodes: readonly QuorateNode[]
  readonly network: Runtime['network']
  readonly #runtime: Runtime
  readonly #names: readonly string[]
  readonly #directory: string
  readonly #clients: Cache[] = []

  constructor(archives: readonly string[], wallMs: number) {
    this.#directory = mkdtempSync(path.join(tmpdir(), 'quorate-left-'))
    this.#names = unpack(archives, this.#directory)
    const nowhere = { dial: unused, listen: unused }
    const real = createRealRuntime({ network: nowhere })
    const began = real.clock.monotonicMs()
    const clock = {
      monotonicMs: () => real.clock.monotonicMs(),
      wallMs: () => wallMs + real.clock.monotonicMs() - began,
    }
    const hub = createMemoryNetwork(real)
    this.network = hub.networkFor('client')
    this.#runtime = { ...real, clock, network: this.network }
    this.nodes = this.#names.map((name) =>
      createNode({
        name,
        dataDirectory: path.join(this.#directory, name),
        listen: `${name}:7400`,
        peerListen: `${name}:7500`,
        allowAdmin: true,
        runtime: { ...this.#runtime, network: hub.networkFor(name) },
      }),
    )
  }

  async start(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.start()))
  }

  async open(options: ConnectOptions = {}): Promise<Cache> {
    const endpoints = this.#names.map((name) => `${name}:7400`)
    const cache = await connect(endpoints, { runtime: this.#runtime, timeout: 60_000, ...options })
    this.#clients.push(cache)
    return cache
  }

  /** Calls `use` with a client of the first node's cluster port or plain port. */
  async withRedis(port: 'cluster' | 'plain', use: (redis: Redis) => Promise<void>): Promise<void> {
    const [node = unused()] = this.nodes
    const server = await openRedisServer({
      host: '127.0.0.1',
      port: 0,
      isCluster: port === 'cluster',
      connect: () => this.open({ codec: redisCodec }),
      openMessages: (token, listener) => node.openMessages(token, listener),
      openShare: (address, resume) => node.openShare(address, resume),
      ownAddress: node.clientAddress,
      endpointOf: () => null,
      failed: (error) => {
        throw error
      },
    })
    const redis = new Redis(`redis://${server.address}`)
    try {
      await use(redis)
    } finally {
      redis.disconnect()
      await server.close()
    }
  }

  async end(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()))
    await Promise.all(this.nodes.map((node) => node.stop()))
    rmSync(this.#directory, { recursive: true })
  }
}

/** Unpacks archives with the directories of nodes. Returns the names of the nodes. */
export function unpack(archives: readonly string[], into: string): string[] {
  for (const archive of archives) unpackArchive(archive, into)
  return readdirSync(into).toSorted()
}

function unused(): never {
  throw new Error('there is no other network here')
}
