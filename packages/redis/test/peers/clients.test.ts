// CLIENT and INFO on real sockets, at the ports of several nodes.
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Cache } from '@quorate/client'
import { tokenHash } from '@quorate/protocol'
import { expect, it, onTestFinished } from 'vitest'
import type { DirectoryCluster } from '../../src/peers/client-directory.ts'
import { openRedisServer } from '../../src/server/server.ts'
import { createSharedState } from '../../src/server/shared-state.ts'
import { PortMesh } from '../support/port-mesh.ts'
import { unthrottledFlow } from '../support/unthrottled-flow.ts'

const cluster = {
  isAdmin: (token: string) => token === 'root',
  tokens: () => ['root', 'app', 'else'].map((token) => ({ name: `${token}-name`, hash: tokenHash(token) })),
} as DirectoryCluster

/** Opens a node's port. Resolves with a function that connects to it with a token and a name. */
async function startPort(mesh: PortMesh, number: number, isCluster = false, now = Date.now) {
  // As in a real node, the port accepts its first connection before the node knows its number.
  let isStarted = false
  const link = { ...mesh.link(number), nodeNumber: () => (isStarted ? number : 0) }
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    isCluster,
    shared: createSharedState(undefined, { link, cluster, now }),
    connect: async () => {
      isStarted = true
      return { close: async () => undefined } as Cache
    },
    openMessages: () => expect.unreachable(),
    openShare: unthrottledFlow,
    mayResetStats: (token) => token === 'app',
    ownAddress: 'n1:1',
    endpointOf: () => expect.unreachable(),
    failed: (error) => expect.unreachable(String(error)),
  })
  onTestFinished(() => server.close())
  return async (token: string, name: string) => {
    const socket = connect(Number(server.address.split(':')[1]), '127.0.0.1')
    onTestFinished(() => void socket.destroy())
    const ask = async (command: string): Promise<string> => {
      socket.write(`${command}\r\n`)
      return String((await once(socket, 'data'))[0])
    }
    await ask(`HELLO 2 AUTH any ${token} SETNAME ${name}`)
    const names = async (filter = ''): Promise<string[]> =>
      (await ask(`CLIENT LIST ${filter}`)).match(/(?<= name=)\S+/g) ?? []
    return { socket, ask, names, id: (await ask('CLIENT ID')).slice(1, -2) }
  }
}

async function startClients() {
  const mesh = new PortMesh()
  const [one, other] = [await startPort(mesh, 1), await startPort(mesh, 65_535)]
  const [web, worker] = [await one('app', 'web'), await other('app', 'worker')]
  return { mesh, web, worker, stranger: await other('else', 'stranger') }
}

it("CLIENT LIST shows the clients of the caller's token at all nodes in reach, with distinct ids", async () => {
  const { mesh, web, worker, stranger } = await startClients()
  expect([await web.names(), await stranger.names()]).toEqual([['web', 'worker'], ['stranger']])
  expect([web.id, worker.id]).toEqual(['10000000001', '655350000000001'])
  mesh.down.add(65_535)
  expect(await web.names()).toEqual(['web'])
})

it('CLIENT LIST filters by ID and TYPE', async () => {
  const { web, worker, stranger } = await startClients()
  expect(await web.names(`ID ${worker.id} ${stranger.id} 7`)).toEqual(['worker'])
  expect([await web.names('TYPE Normal'), await web.names('TYPE pubsub')]).toEqual([['web', 'worker'], []])
  expect(await web.ask('CLIENT LIST ID x')).toBe('-ERR Invalid client ID\r\n')
  expect(await web.ask('CLIENT LIST TYPE x')).toBe("-ERR Unknown client type 'x'\r\n")
})

it("a client's line has its last command and its transaction, and every field that redis-py parses", async () => {
  const { web, worker } = await startClients()
  await worker.ask('MULTI')
  await worker.ask('PING')
  expect(await web.ask('CLIENT LIST')).toMatch(
    /flags=N .* multi=-1 .* cmd=client\|list .*\n.*flags=x .* multi=1 .* cmd=ping /,
  )
  const line = await web.ask('CLIENT INFO')
  expect(line).toMatch(
    /^\$\d+\r\nid=10000000001 addr=127.0.0.1:\d+ .* name=web .* cmd=client\|info .*\n\r\n$/,
  )
  for (const field of 'age db idle sub psub multi qbuf qbuf-free obl argv-mem oll omem tot-mem'.split(' '))
    expect(line).toMatch(new RegExp(` ${field}=-?\\d+ `))
})

it('CLIENT KILL closes a client of another node, but not one of another token', async () => {
  const { web, worker, stranger } = await startClients()
  const closed = once(worker.socket, 'close')
  expect(await web.ask(`CLIENT KILL ID ${stranger.id}`)).toBe(':0\r\n')
  expect(await web.ask('CLIENT KILL TYPE normal')).toBe(':1\r\n')
  await closed
  expect([await web.ask('PING'), await stranger.ask('PING')]).toEqual(['+PONG\r\n', '+PONG\r\n'])
})

/** Connects an operator, and a client of the token `app` at each of three nodes. */
async function startOperator() {
  const mesh = new PortMesh()
  const [one, two, three] = [await startPort(mesh, 1), await startPort(mesh, 2), await startPort(mesh, 3)]
  const apps = [await one('app', 'a'), await two('app', 'b'), await three('app', 'c')]
  return { mesh, apps, operator: await one('root', 'operator'), stranger: await three('else', 'stranger') }
}

it('an admin lists each client of each token once, in one request', async () => {
  const { mesh, operator } = await startOperator()
  const lines = [...(await operator.ask('CLIENT LIST')).matchAll(/ name=(\w+) .* user=(\w+)-name /g)]
  expect(lines.map(([, name, user]) => `${name}:${user}`).join(' ')).toBe(
    'a:app operator:root b:app c:app stranger:else',
  )
  expect(mesh.requests).toBe(1)
})

it.each(['ID #', 'ADDR @', '@', 'USER app-name'])(
  'an admin ends the clients of another token at all nodes with CLIENT KILL %s',
  async (filter) => {
    const { apps, operator } = await startOperator()
    for (const { id, socket } of apps)
      await operator.ask(
        `CLIENT KILL ${filter.replace('#', id).replace('@', `127.0.0.1:${socket.localPort}`)}`,
      )
    expect(await operator.names()).toEqual(['operator', 'stranger'])
  },
)

it('TYPE or LADDR alone ends no client of another token, and USER needs an admin and a known name', async () => {
  const { operator, stranger } = await startOperator()
  for (const filter of [
    'TYPE normal',
    `LADDR 127.0.0.1:${operator.socket.remotePort}`,
    'SKIPME yes',
    'USER default',
    'USER app-name TYPE pubsub',
  ])
    expect(await operator.ask(`CLIENT KILL ${filter}`)).toBe(':0\r\n')
  expect(await operator.ask('CLIENT KILL USER *')).toBe("-ERR No such user '*'\r\n")
  expect(await stranger.ask('CLIENT KILL USER app-name')).toMatch(/^-NOPERM/)
})

it.each([
  ['CLIENT KILL @', '+OK'],
  ['CLIENT KILL ADDR @ SKIPME no', ':1'],
  ['CLIENT KILL TYPE normal SKIPME no', ':2'],
  ['MULTI\r\nCLIENT KILL @\r\nECHO a\r\nEXEC', '+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n$1\r\na'],
])('a client that kills itself with %j gets that reply, and no later one', async (commands, replies) => {
  const { socket } = (await startClients()).web
  socket.write(`${commands.replace('@', `127.0.0.1:${socket.localPort}`)}\r\nPING\r\n`)
  expect((await socket.toArray()).join('')).toBe(`${replies}\r\n`)
})

it('the cluster-mode port lists only its own clients, because a cluster client asks every node', async () => {
  const { mesh, web } = await startClients()
  const smart = await (await startPort(mesh, 3, true))('app', 'smart')
  expect([await smart.names(), await web.names()]).toEqual([['smart'], ['web', 'worker', 'smart']])
})

it('INFO counts the connections and commands of all tokens, also those of closed connections', async () => {
  const { worker, stranger } = await startClients()
  expect(await worker.ask('INFO stats')).toContain(
    'total_connections_received:2\r\ntotal_commands_processed:4\r\n',
  )
  stranger.socket.destroy()
  let polls = 1
  while (!(await worker.ask('INFO clients')).includes('connected_clients:1\r\n')) polls += 1
  expect(await worker.ask('INFO stats')).toContain(`received:2\r\ntotal_commands_processed:${5 + polls}\r\n`)
})

it('INFO counts the calls and errors of each command, and those of a transaction only at EXEC', async () => {
  const { web } = await startClients()
  await web.ask('CONFIG RESETSTAT')
  const discarded = ['MULTI', 'TIME', 'DISCARD']
  for (const command of [
    'ECHO',
    'SECRET',
    'HELLO 9',
    ...discarded,
    'MULTI',
    'PING',
    'CLIENT SETNAME "a b"',
    'EXEC',
  ])
    await web.ask(command)
  const text = await web.ask('INFO stats commandstats errorstats')
  const counts = [...text.matchAll(/^cmdstat_(.*):calls=(\d+),.*,rejected_calls=(\d+),failed_calls=(\d+)/gm)]
  expect(Object.fromEntries(counts.map(([, name, ...numbers]) => [name, numbers.map(Number)]))).toEqual({
    'config|resetstat': [1, 0, 0],
    echo: [0, 1, 0],
    hello: [1, 0, 1],
    multi: [2, 0, 0],
    discard: [1, 0, 0],
    ping: [1, 0, 0],
    'client|setname': [1, 0, 1],
    exec: [1, 0, 0],
  })
  expect(text).toContain('# Errorstats\r\nerrorstat_ERR:count=3\r\nerrorstat_NOPROTO:count=1\r\n')
  expect(text).toMatch(/total_commands_processed:8\r\n.*total_error_replies:4\r\n/s)
})

it('CONFIG RESETSTAT resets the connections, bytes and errors, unless the token lacks the right', async () => {
  const { worker, stranger } = await startClients()
  expect(await stranger.ask('CONFIG RESETSTAT')).toMatch(/^-NOPERM/)
  expect(await worker.ask('INFO stats')).toMatch(/received:2\r\n.*total_error_replies:1\r\n/s)
  expect(await worker.ask('CONFIG RESETSTAT')).toBe('+OK\r\n')
  expect(await worker.ask('INFO stats')).toMatch(
    /received:0\r\n.*input_bytes:12\r\ntotal_net_output_bytes:5\r\n.*total_error_replies:0\r\n/s,
  )
})

it('CLIENT KILL MAXAGE closes only the clients of at least that age, at every node', async () => {
  const clock = { ms: 1_000_000 }
  const mesh = new PortMesh()
  const now = (): number => clock.ms
  const [one, other] = [await startPort(mesh, 1, false, now), await startPort(mesh, 2, false, now)]
  const old = await other('app', 'old')
  clock.ms += 1
  const [caller] = [await one('app', 'caller'), await other('app', 'young')]
  clock.ms += 59_999
  const closed = once(old.socket, 'close')
  expect(await caller.ask('CLIENT KILL MAXAGE 60')).toBe(':1\r\n')
  await closed
  expect(await caller.names()).toEqual(['caller', 'young'])
})

it("CLIENT INFO shows the library's name and version", async () => {
  const { web } = await startClients()
  await web.ask('CLIENT SETINFO LIB-NAME redis-py')
  await web.ask('CLIENT SETINFO LIB-VER 7.1.0')
  expect(await web.ask('CLIENT INFO')).toMatch(/ watch=0 .* lib-name=redis-py lib-ver=7\.1\.0\n/)
})

const BAD_ID = 'ERR client-id should be greater than 0'

// The errors are those of Redis 7.4.
it.each([
  ['KILL', "ERR wrong number of arguments for 'client|kill' command"],
  ['KILL SKIPME maybe', 'ERR syntax error'],
  ['KILL SKIPME maybe SKIPME yes', 'ERR syntax error'],
  ['KILL TYPE normal ID', 'ERR syntax error'],
  ['KILL TYPE normal MAXAGE 0', 'ERR maxage should be greater than 0'],
  ['KILL MAXAGE old', 'ERR maxage is not an integer or out of range'],
  ['KILL TYPE bogus TYPE normal', "ERR Unknown client type 'bogus'"],
  ['KILL ID 0', BAD_ID],
  ['KILL ID 0#', BAD_ID],
  ['KILL ID #.0', BAD_ID],
  ['KILL ID abc ID #', BAD_ID],
  ['LIST ID 0#', 'ERR Invalid client ID'],
  ['UNBLOCK', "ERR wrong number of arguments for 'client|unblock' command"],
  [
    'UNBLOCK # ERROR now',
    "ERR unknown subcommand or wrong number of arguments for 'UNBLOCK'. Try CLIENT HELP.",
  ],
])('CLIENT %s is refused, and closes no client', async (command, error) => {
  const { web, worker } = await startClients()
  expect(await web.ask(`CLIENT ${command.replace('#', worker.id)}`)).toBe(`-${error}\r\n`)
  expect(await web.names()).toEqual(['web', 'worker'])
})
