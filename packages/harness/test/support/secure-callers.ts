// One TLS connection to each kind of port. Unlike a client library, these callers never connect again, so a test sees what the node closes.
import { EventEmitter, once } from 'node:events'
import { Agent, get } from 'node:https'
import { createInterface } from 'node:readline'
import { connect, type TLSSocket } from 'node:tls'
import type { KeyPair } from '@quorate/certificates'
import { decodeServerFrame, encodeClientFrame, PROTOCOL_VERSION } from '@quorate/protocol'
import { createWebSocketNetwork, Credentials } from '@quorate/transport'

export interface Secrets {
  readonly token: string
  /** The authorities that the caller trusts. */
  readonly ca: string
  /** The certificate that the caller shows at the peer port. */
  readonly own: KeyPair
}

export interface Caller {
  /** Sends a request. Resolves with `served`, `refused` for a refused token, `closed`, or an unexpected answer. */
  ask(): Promise<string>
  close(): void
}

export type Dial = (address: string, secrets: Secrets) => Caller

/** Node closes an HTTP connection after five idle seconds. */
const KEEP_ALIVE_MS = 1_000

function dialTls(address: string, options: object): TLSSocket {
  const { hostname: host, port } = new URL(`tcp://${address}`)
  return connect({ host, port: Number(port), ...options }).on('error', () => undefined)
}

/** Resolves with the serial number of the certificate that a new connection gets, even if it has expired. */
export async function certificateAt(address: string, own: KeyPair): Promise<string> {
  const socket = dialTls(address, { ...own, rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  const shown = String(socket.getPeerX509Certificate()?.serialNumber)
  socket.destroy()
  return shown
}

/** At the peer port it calls as the Redis port of another node does, with a node's certificate and a token. */
export const dialQuorate =
  (between: 'clients' | 'nodes'): Dial =>
  (address, { token, ca, own }) => {
    const isPeer = between === 'nodes'
    const tls = { credentials: new Credentials({ ca, ...(isPeer && own) }), between }
    const answers = new EventEmitter()
    let isClosed = false
    const network = createWebSocketNetwork({ tls, token: () => token, announcesClient: isPeer })
    const connection = network.dial(address, {
      frame: (bytes) => {
        const frame = decodeServerFrame(bytes)
        if (frame.type === 'status') answers.emit('answer', 'served')
        if (frame.type === 'unwelcome')
          answers.emit('answer', frame.code === 'NOT_ALLOWED' ? 'refused' : frame.code)
      },
      closed: () => {
        isClosed = true
        answers.emit('answer', 'closed')
      },
    })
    const versions = { protocolMin: PROTOCOL_VERSION, protocolMax: PROTOCOL_VERSION }
    connection.send(encodeClientFrame({ type: 'hello', ...versions, clusterId: null, features: 0 }))
    return {
      ask: async () => {
        if (isClosed) return 'closed'
        connection.send(encodeClientFrame({ type: 'status', requestId: 1 }))
        return String(await once(answers, 'answer'))
      },
      close: () => connection.close(),
    }
  }

export const dialRedis: Dial = (address, { token, ca }) => {
  const socket = dialTls(address, { ca })
  const reader = createInterface({ input: socket }).on('error', () => undefined)
  const lines = reader[Symbol.asyncIterator]()
  const closed = new Promise<void>((resolve) => void socket.once('close', () => resolve()))
  const send = async (command: string): Promise<string> => {
    socket.write(`${command}\r\n`)
    const line = await Promise.race([lines.next().catch(() => undefined), closed])
    return line?.value ?? 'closed'
  }
  const authenticated = send(`AUTH ${token}`)
  return {
    ask: async () => {
      if ((await authenticated).startsWith('-WRONGPASS')) return 'refused'
      // `admin-token` may read no key, but only a shard that has accepted the token says so.
      return (await send('GET key')).replace(/^\$-1$|^-NOPERM .* right to read .*/, 'served')
    },
    close: () => void socket.destroy(),
  }
}

export const dialOperator: Dial = (address, { token, ca }) => {
  const agent = new Agent({ ca, keepAlive: true, maxSockets: 1 })
  const sockets = new Set<unknown>()
  const ask = (): Promise<string> =>
    new Promise((resolve) => {
      get(
        `https://${address}/events?level=error`,
        { agent, headers: { authorization: `Bearer ${token}` } },
        (response) => {
          const { statusCode, socket } = response.resume()
          if (sockets.add(socket).size > 1) resolve('closed')
          else resolve(statusCode === 200 ? 'served' : statusCode === 401 ? 'refused' : `${statusCode}`)
        },
      ).on('error', () => resolve('closed'))
    })
  const keepAlive = setInterval(() => void ask(), KEEP_ALIVE_MS).unref()
  return {
    ask,
    close: () => {
      clearInterval(keepAlive)
      agent.destroy()
    },
  }
}
