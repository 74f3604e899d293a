// Finds the clients of all nodes, for CLIENT LIST, KILL and UNBLOCK (docs/internals/redis-port.md, "One server").
import { ErrorReply, NULL_ARRAY, shownDatabase } from '@quorate/commands'
import { limits, tokenHash, topicKinds } from '@quorate/protocol'
import { TimeSlice } from '../state/time-slice.ts'
import type { ClientQuery, ListedClient } from '../state/server-info.ts'
import { IDS_PER_NODE, type Peers } from './peers.ts'

const CLIENTS_PER_CHECK = 128

/** Client libraries expect every field of Redis, so those about buffers that the port lacks are 0. */
const bufferFields = (input: number, output: number): string =>
  `qbuf=${input} qbuf-free=0 argv-mem=0 multi-mem=0 obl=0 oll=0 omem=${output} tot-mem=${input + output} events=r`
/** A peer leaves these fields out, so that more lines fit. */
const EMPTY_BUFFERS = bufferFields(0, 0)

const unblocked = new ErrorReply('UNBLOCKED client unblocked via CLIENT UNBLOCK')

export interface DirectoryEntry {
  readonly token: string | null
  readonly client: { id: number }
  readonly listed: ListedClient
}

/** Peers learn only the hash of the caller's token. */
export const ownerOf = (token: string | null): string => (token === null ? '' : tokenHash(token))

export class ClientDirectory {
  readonly #peers: Peers
  readonly #now: () => number
  /** The connections of each port of this node. */
  readonly #ports = new Set<ReadonlySet<DirectoryEntry>>()
  /** All queries share one slice, because a thousand clients may send CLIENT LIST at once. */
  readonly #slice = new TimeSlice()
  /** The newest id, without the node's number. It wraps around after four months of 1,000 connections a second. */
  #counter: number
  /** The counters of the connections that were open at the last wraparound. They are skipped, so that no two clients share an id. */
  #taken: ReadonlySet<number> = new Set()
  /** True if a connection may have an id without the node's number. */
  #hasEarlyIds = false

  constructor(peers: Peers, now: () => number = Date.now, counterStart: number = 0) {
    this.#counter = counterStart
    this.#peers = peers
    this.#now = now
    peers.serve('clients', async (body) => {
      const [owner, query] = JSON.parse(body.toString()) as [string, ClientQuery]
      const owners = new Map<string | null, string>()
      const isOwn = (token: string | null): boolean => {
        if (!owners.has(token)) owners.set(token, ownerOf(token))
        return owners.get(token) === owner
      }
      const text = Buffer.from((await this.#execute(query, this.#ports, isOwn)).join(''))
      return text.subarray(0, text.lastIndexOf('\n', limits.publishedBytes - 1) + 1)
    })
  }

  addPort(connections: ReadonlySet<DirectoryEntry>): void {
    this.#ports.add(connections)
  }

  nextId(): number {
    do {
      this.#counter = (this.#counter + 1) % IDS_PER_NODE
      if (this.#counter === 0) this.#taken = this.#openCounters()
    } while (this.#taken.has(this.#counter))
    const { nodeNumber } = this.#peers
    this.#hasEarlyIds ||= nodeNumber === 0
    return nodeNumber * IDS_PER_NODE + this.#counter
  }

  #openCounters(): Set<number> {
    const counters = new Set<number>()
    for (const port of this.#ports) for (const { client } of port) counters.add(client.id % IDS_PER_NODE)
    return counters
  }

  /** A port accepts connections before its node has started and knows its number. Call this before anyone can see their ids. */
  completeEarlyIds(): void {
    const nodeNumber = this.#hasEarlyIds ? this.#peers.nodeNumber : 0
    if (nodeNumber === 0) return
    this.#hasEarlyIds = false
    for (const port of this.#ports)
      for (const { client } of port) if (client.id < IDS_PER_NODE) client.id += nodeNumber * IDS_PER_NODE
  }

  /** Executes the query on those clients of one port that use the token. Resolves with a line for each client that it has affected. */
  async queryPort(
    query: ClientQuery,
    token: string | null,
    port: ReadonlySet<DirectoryEntry>,
  ): Promise<string[]> {
    return this.#completed(await this.#execute(query, [port], (other) => other === token))
  }

  /** Like `queryPort`, for all ports of the nodes in reach. */
  async queryCluster(query: ClientQuery, token: string | null): Promise<string[]> {
    let lines = await this.#execute(query, this.#ports, (other) => other === token)
    if (lines.length === query.ids?.length) return this.#completed(lines)
    const request = Buffer.from(JSON.stringify([ownerOf(token), query]))
    for (const response of await this.#peers.askAll('clients', request)) {
      await this.#slice.yieldIfOver()
      lines = lines.concat(response.toString().match(/[^\n]*\n/g) ?? [])
    }
    return this.#completed(lines)
  }

  /** Adds the fields about buffers to the lines that lack them. */
  async #completed(lines: readonly string[]): Promise<string[]> {
    const completed: string[] = []
    await this.#slice.forEach(lines, (line) =>
      completed.push(line.includes(' qbuf=') ? line : line.replace(' cmd=', ` ${EMPTY_BUFFERS} cmd=`)),
    )
    return completed
  }

  /** Works in time slices, because describing 10,000 clients in one step would delay heartbeats (docs/correctness.md, rule 20). */
  async #execute(
    query: ClientQuery,
    ports: Iterable<ReadonlySet<DirectoryEntry>>,
    isOwn: (token: string | null) => boolean,
  ): Promise<string[]> {
    this.completeEarlyIds()
    const { action, ids, except } = query
    const wanted = ids === undefined ? null : new Set(ids.map(Number))
    const now = this.#now()
    const lines: string[] = []
    let visited = 0
    for (const port of ports)
      // The copy leaves out clients that connect meanwhile. Otherwise CLIENT KILL would never end while its victims reconnect.
      for (const entry of Array.from(port)) {
        const { id } = entry.client
        if (wanted?.has(id) === false || id === except) continue
        // The check before the first client starts the slice.
        if (visited % CLIENTS_PER_CHECK === 0) await this.#slice.yieldIfOver()
        visited += 1
        const client = port.has(entry) && isOwn(entry.token) ? entry.listed : null
        if (client === null || !matches(client, query)) continue
        lines.push(lineOf(client, now))
        if (action === 'kill') client.end(id === query.caller)
        else if (action === 'unblock') client.unblock?.(NULL_ARRAY)
        else if (action === 'unblockWithError') client.unblock?.(unblocked)
      }
    return lines
  }
}

const matches = (client: ListedClient, { action, address, localAddress, type }: ClientQuery): boolean =>
  (address === undefined || address === client.address) &&
  (localAddress === undefined || localAddress === client.localAddress) &&
  (type === undefined || type === typeOf(client)) &&
  (client.unblock !== null || !action.startsWith('unblock'))

export const isSubscriber = ({ count }: Pick<ListedClient, 'count'>): boolean =>
  topicKinds.some((kind) => count(kind) > 0)

const typeOf = (client: ListedClient): string => (isSubscriber(client) ? 'pubsub' : 'normal')

function lineOf(client: ListedClient, now: number): string {
  const { id, address, localAddress, name, library, version, database, count, queued, command } = client
  const [age, idle] = [client.since, client.activeAt].map((at) => Math.max(0, Math.floor((now - at) / 1_000)))
  const flags = `${isSubscriber(client) ? 'P' : ''}${queued < 0 ? '' : 'x'}${client.unblock === null ? '' : 'b'}${client.tracking?.flags ?? ''}`
  const { inputBytes, outputBytes } = client
  const fields = [
    `id=${id} addr=${address} laddr=${localAddress} name=${name} age=${age} db=${shownDatabase(database, client.settings)} idle=${idle}`,
    `flags=${flags || 'N'} sub=${count('channel')} psub=${count('pattern')} ssub=${count('sharded')} multi=${queued}`,
    ...(inputBytes + outputBytes > 0 ? [bufferFields(inputBytes, outputBytes)] : []),
    `cmd=${command} user=default redir=${client.tracking?.redirect ?? -1} resp=${version} lib-name=${library}`,
  ]
  return `${fields.join(' ')}\n`
}
