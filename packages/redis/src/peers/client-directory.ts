// Finds the clients of all nodes, for CLIENT LIST, KILL and UNBLOCK (docs/internals/redis-port.md, "One server").
//
// An admin's KILL reaches the clients of other tokens only if it names an ID, ADDR or USER. TYPE or LADDR alone ends only its own token's.
import { CommandError, shownDatabase } from '@quorate/redis-commands'
import { ErrorReply, limits, NULL_ARRAY, type PortAccess, tokenHash, topicKinds } from '@quorate/protocol'
import { TimeSlice } from '../state/time-slice.ts'
import type { ClientQuery, ListedClient } from '../state/server-info.ts'
import { IDS_PER_NODE, type Peers } from './peers.ts'
import type { PortRuntime } from '../state/port-runtime.ts'

const CLIENTS_PER_CHECK = 128
/** Stands for all tokens in the place of a hash. */
const ALL_OWNERS = '*'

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

export type DirectoryCluster = Pick<PortAccess, 'isAdmin' | 'tokens'>

const withoutTokens: DirectoryCluster = { isAdmin: () => false, tokens: () => [] }

interface DirectoryOptions {
  readonly runtime: PortRuntime
  readonly now: () => number
  readonly cluster?: DirectoryCluster | undefined
  readonly counterStart?: number
}

type PeerRequest = readonly [owner: string, query: ClientQuery]

export class ClientDirectory {
  readonly #cluster: DirectoryCluster
  readonly #peers: Peers
  readonly #now: () => number
  /** The connections of each port of this node. */
  readonly #ports = new Set<ReadonlySet<DirectoryEntry>>()
  /** All queries share one slice, because a thousand clients may send CLIENT LIST at once. It is not the commands' slice, in whose
   * backlog a peer's query would time out. */
  readonly #slice: TimeSlice
  /** The newest id, without the node's number. It wraps around after four months of 1,000 connections a second. */
  #counter: number
  /** The counters of the connections that were open at the last wraparound. They are skipped, so that no two clients share an id. */
  #taken: ReadonlySet<number> = new Set()
  /** True if a connection may have an id without the node's number. */
  #hasEarlyIds = false

  constructor(peers: Peers, { runtime, now, cluster = withoutTokens, counterStart = 0 }: DirectoryOptions) {
    this.#slice = new TimeSlice(runtime)
    this.#cluster = cluster
    this.#counter = counterStart
    this.#peers = peers
    this.#now = now
    peers.serve('clients', async (body) => {
      const [owner, query] = JSON.parse(body.toString()) as PeerRequest
      const lines = await this.#execute(query, this.#ports, owner)
      const text = Buffer.from(lines.join(''))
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

  /** Executes the query on those clients of one port that the token reaches. Resolves with a line for each affected client. */
  async queryPort(
    query: ClientQuery,
    token: string | null,
    port: ReadonlySet<DirectoryEntry>,
  ): Promise<string[]> {
    return this.#completed(await this.#execute(query, [port], this.#ownerFor(query, token)))
  }

  /** Like `queryPort`, for all ports of the nodes in reach. */
  async queryCluster(query: ClientQuery, token: string | null): Promise<string[]> {
    const owner = this.#ownerFor(query, token)
    const own = await this.#execute(query, this.#ports, owner)
    if (own.length === query.ids?.length) return this.#completed(own)
    return this.#completed(own.concat(...(await this.#ask([owner, query]))))
  }

  /** Returns the owner of the clients that the query may reach, or `ALL_OWNERS`. @throws CommandError for a `user` out of reach. */
  #ownerFor({ action, ids, address, user }: ClientQuery, token: string | null): string {
    const isAdmin = token !== null && this.#cluster.isAdmin(token)
    if (user === undefined) {
      // An application with all rights may send CLIENT KILL TYPE to drop its own connections, and must not hit other applications.
      const namesVictim = action === 'kill' && (ids !== undefined || address !== undefined)
      return isAdmin && (action === 'list' || namesVictim) ? ALL_OWNERS : ownerOf(token)
    }
    if (!isAdmin)
      throw new CommandError('NOPERM CLIENT KILL USER needs a token with the right admin for all keys')
    const [owner] = this.#users().find(([, name]) => name === user) ?? []
    if (owner === undefined) throw new CommandError(`ERR No such user '${user}'`)
    return owner
  }

  #users(): (readonly [owner: string, name: string])[] {
    return [
      ...this.#cluster.tokens().map(({ hash, name }) => [hash, name] as const),
      [ownerOf(null), 'default'],
    ]
  }

  /** Returns a function that gives the `user` to show for a client's token, or null if the client is not the owner's. */
  #userLookup(owner: string): (token: string | null) => string | null {
    const names = new Map(owner === ALL_OWNERS ? this.#users() : [[owner, 'default']])
    const otherwise = owner === ALL_OWNERS ? '(unknown)' : null
    const found = new Map<string | null, string | undefined>()
    return (token) => {
      if (!found.has(token)) found.set(token, names.get(ownerOf(token)))
      return found.get(token) ?? otherwise
    }
  }

  /** Resolves with the lines of each peer that has responded. */
  async #ask(request: PeerRequest): Promise<string[][]> {
    const responses: string[][] = []
    for (const response of await this.#peers.askAll('clients', Buffer.from(JSON.stringify(request)))) {
      await this.#slice.yieldIfOver()
      responses.push(response.toString().match(/[^\n]+\n/g) ?? [])
    }
    return responses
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
    owner: string,
  ): Promise<string[]> {
    this.completeEarlyIds()
    const { action, ids, except } = query
    const wanted = ids === undefined ? null : new Set(ids.map(Number))
    const now = this.#now()
    const userOf = this.#userLookup(owner)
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
        const user = port.has(entry) ? userOf(entry.token) : null
        if (user === null) continue
        const client = entry.listed
        if (!matches(client, query, now)) continue
        lines.push(lineOf(client, user, now))
        if (action === 'kill') client.end(id === query.caller)
        else if (action === 'unblock') client.unblock?.(NULL_ARRAY)
        else if (action === 'unblockWithError') client.unblock?.(unblocked)
      }
    return lines
  }
}

const matches = (
  client: ListedClient,
  { action, address, localAddress, type, ageMin }: ClientQuery,
  now: number,
): boolean =>
  (address === undefined || address === client.address) &&
  (localAddress === undefined || localAddress === client.localAddress) &&
  (type === undefined || type === typeOf(client)) &&
  (ageMin === undefined || now - client.since >= ageMin * 1_000) &&
  (client.unblock !== null || !action.startsWith('unblock'))

export const isSubscriber = ({ count }: Pick<ListedClient, 'count'>): boolean =>
  topicKinds.some((kind) => count(kind) > 0)

const typeOf = (client: ListedClient): string => (isSubscriber(client) ? 'pubsub' : 'normal')

function lineOf(client: ListedClient, user: string, now: number): string {
  const { id, address, localAddress, name, library, version, database, count, queued, command } = client
  const [age, idle] = [client.since, client.activeAt].map((at) => Math.max(0, Math.floor((now - at) / 1_000)))
  const flags = `${isSubscriber(client) ? 'P' : ''}${queued < 0 ? '' : 'x'}${client.unblock === null ? '' : 'b'}${client.tracking?.flags ?? ''}`
  const { inputBytes, outputBytes } = client
  const fields = [
    `id=${id} addr=${address} laddr=${localAddress} name=${name} age=${age} db=${shownDatabase(database, client.settings)} idle=${idle}`,
    `flags=${flags || 'N'} sub=${count('channel')} psub=${count('pattern')} ssub=${count('sharded')} multi=${queued} watch=${client.watchedKeys}`,
    ...(inputBytes + outputBytes > 0 ? [bufferFields(inputBytes, outputBytes)] : []),
    `cmd=${command} user=${user} redir=${client.tracking?.redirect ?? -1} resp=${version} lib-name=${library} lib-ver=${client.libraryVersion}`,
  ]
  return `${fields.join(' ')}\n`
}
