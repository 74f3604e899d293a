// Finds the clients of all nodes, for CLIENT LIST, KILL and UNBLOCK (docs/internals/redis-port.md, "One server").
import { createHash } from 'node:crypto'
import { ErrorReply, NULL_ARRAY, shownDatabase } from '@quorate/commands'
import { limits, topicKinds } from '@quorate/protocol'
import type { ClientQuery, ListedClient } from '../server/server-info.ts'
import type { Peers } from './peers.ts'

/** An id is the node's number followed by ten digits that count its connections. It stays below 2^53. */
const IDS_PER_NODE = 10_000_000_000

/** Client libraries expect every field, so the fields about the buffers of Redis are 0. */
const CONSTANT_FIELDS = 'qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 obl=0 oll=0 omem=0 tot-mem=0 events=r'

const unblocked = new ErrorReply('UNBLOCKED client unblocked via CLIENT UNBLOCK')

export interface DirectoryEntry {
  readonly token: string | null
  readonly client: { id: number }
  readonly listed: ListedClient
}

/** Peers learn only the hash of the caller's token. */
const ownerOf = (token: string | null): string =>
  token === null ? '' : createHash('sha256').update(token).digest('hex')

export class ClientDirectory {
  readonly #peers: Peers
  readonly #now: () => number
  /** The connections of each port of this node. */
  readonly #ports = new Set<ReadonlySet<DirectoryEntry>>()
  #accepted = 0
  /** True if a connection may have an id without the node's number. */
  #hasEarlyIds = false

  constructor(peers: Peers, now: () => number = Date.now) {
    this.#peers = peers
    this.#now = now
    peers.serve('clients', (body) => {
      const [owner, query] = JSON.parse(body.toString()) as [string, ClientQuery]
      const owners = new Map<string | null, string>()
      const isOwn = (token: string | null): boolean => {
        if (!owners.has(token)) owners.set(token, ownerOf(token))
        return owners.get(token) === owner
      }
      const text = Buffer.from(this.#execute(query, this.#ports, isOwn).join(''))
      return text.subarray(0, text.lastIndexOf('\n', limits.publishedBytes - 1) + 1)
    })
  }

  addPort(connections: ReadonlySet<DirectoryEntry>): void {
    this.#ports.add(connections)
  }

  nextId(): number {
    this.#accepted += 1
    const { nodeNumber } = this.#peers
    this.#hasEarlyIds ||= nodeNumber === 0
    return nodeNumber * IDS_PER_NODE + (this.#accepted % IDS_PER_NODE)
  }

  /** A port accepts connections before its node has started and knows its number. Call this before anyone can see their ids. */
  completeEarlyIds(): void {
    const nodeNumber = this.#hasEarlyIds ? this.#peers.nodeNumber : 0
    if (nodeNumber === 0) return
    this.#hasEarlyIds = false
    for (const port of this.#ports)
      for (const { client } of port) if (client.id < IDS_PER_NODE) client.id += nodeNumber * IDS_PER_NODE
  }

  /** Executes the query on those clients of one port that use the token. Returns a line for each client that it has affected. */
  queryPort(query: ClientQuery, token: string | null, port: ReadonlySet<DirectoryEntry>): string[] {
    return this.#execute(query, [port], (other) => other === token)
  }

  /** Like `queryPort`, for all ports of the nodes in reach. */
  async queryCluster(query: ClientQuery, token: string | null): Promise<string[]> {
    const own = this.#execute(query, this.#ports, (other) => other === token)
    if (own.length === query.ids?.length) return own
    const responses = await this.#peers.askAll(
      'clients',
      Buffer.from(JSON.stringify([ownerOf(token), query])),
    )
    return [...own, ...responses.flatMap((response) => response.toString().match(/[^\n]*\n/g) ?? [])]
  }

  #execute(
    { action, ids, address, localAddress, type, except }: ClientQuery,
    ports: Iterable<ReadonlySet<DirectoryEntry>>,
    isOwn: (token: string | null) => boolean,
  ): string[] {
    this.completeEarlyIds()
    const wanted = ids === undefined ? null : new Set(ids)
    const clients = [...ports]
      .flatMap((port) => [...port])
      .filter(
        ({ client: { id }, token }) => (wanted?.has(String(id)) ?? true) && id !== except && isOwn(token),
      )
      .map(({ listed }) => listed)
      .filter((one) => (address ?? one.address) === one.address)
      .filter((one) => (localAddress ?? one.localAddress) === one.localAddress)
      .filter((one) => type === undefined || typeOf(one) === type)
      .filter((one) => !action.startsWith('unblock') || one.unblock !== null)
    const now = this.#now()
    const lines = clients.map((one) => lineOf(one, now))
    for (const client of clients)
      if (action === 'kill') client.end()
      else if (action === 'unblock') client.unblock?.(NULL_ARRAY)
      else if (action === 'unblockWithError') client.unblock?.(unblocked)
    return lines
  }
}

export const isSubscriber = ({ count }: Pick<ListedClient, 'count'>): boolean =>
  topicKinds.some((kind) => count(kind) > 0)

const typeOf = (client: ListedClient): string => (isSubscriber(client) ? 'pubsub' : 'normal')

function lineOf(client: ListedClient, now: number): string {
  const { id, address, localAddress, name, library, version, database, count, queued, command } = client
  const [age, idle] = [client.since, client.activeAt].map((at) => Math.max(0, Math.floor((now - at) / 1_000)))
  const flags = `${isSubscriber(client) ? 'P' : ''}${queued < 0 ? '' : 'x'}${client.unblock === null ? '' : 'b'}`
  const fields = [
    `id=${id} addr=${address} laddr=${localAddress} name=${name} age=${age} db=${shownDatabase(database, client.settings)} idle=${idle}`,
    `flags=${flags || 'N'} sub=${count('channel')} psub=${count('pattern')} ssub=${count('sharded')} multi=${queued}`,
    `${CONSTANT_FIELDS} cmd=${command} user=default redir=-1 resp=${version} lib-name=${library}`,
  ]
  return `${fields.join(' ')}\n`
}
