// Reads and writes one key over etcd's gRPC API. `etcd grpc-proxy` has no JSON gateway, and two calls do not justify a gRPC library.
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2'

/** Field numbers from etcd's rpc.proto and kv.proto. */
const REQUEST_KEY = 1
const PUT_VALUE = 2
const RANGE_KVS = 2
const KV_VALUE = 5
/** The only protobuf wire types that these messages use. */
const VARINT = 0
const BYTES = 2
/** A gRPC message starts with a 1-byte compression flag and a 4-byte length. */
const PREFIX_BYTES = 5

export class EtcdGrpcClient {
  readonly #session: ClientHttp2Session

  constructor(address: string) {
    this.#session = connect(`http://${address}`)
    // Session errors can be ignored, because the calls in flight fail with the same error.
    this.#session.on('error', () => {})
  }

  /** Reads linearizably, which is etcd's default. */
  async get(key: string): Promise<string | null> {
    const entry = fieldOf(await this.#call('Range', textField(REQUEST_KEY, key)), RANGE_KVS)
    return entry === null ? null : (fieldOf(entry, KV_VALUE)?.toString() ?? '')
  }

  async set(key: string, value: string): Promise<void> {
    await this.#call('Put', Buffer.concat([textField(REQUEST_KEY, key), textField(PUT_VALUE, value)]))
  }

  close(): void {
    this.#session.destroy()
  }

  #call(method: string, message: Buffer): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.request({
        ':method': 'POST',
        ':path': `/etcdserverpb.KV/${method}`,
        'content-type': 'application/grpc',
        te: 'trailers',
      })
      const chunks: Buffer[] = []
      // The gRPC status is in the trailers, or in the headers if the call fails immediately.
      let last: IncomingHttpHeaders = {}
      stream.on('response', (headers) => (last = headers))
      stream.on('trailers', (trailers: IncomingHttpHeaders) => (last = trailers))
      stream.on('data', (chunk: Buffer) => chunks.push(chunk))
      stream.on('error', reject)
      stream.on('close', () => {
        if (last['grpc-status'] === '0') resolve(Buffer.concat(chunks).subarray(PREFIX_BYTES))
        else reject(new Error(`etcd rejected ${method}: ${String(last['grpc-message'])}`))
      })
      const prefix = Buffer.alloc(PREFIX_BYTES)
      prefix.writeUInt32BE(message.length, 1)
      stream.end(Buffer.concat([prefix, message]))
    })
  }
}

function textField(field: number, text: string): Buffer {
  const bytes = Buffer.from(text)
  if (bytes.length > 127) throw new Error(`the length of "${text}" does not fit in one byte`)
  return Buffer.concat([Buffer.of(8 * field + BYTES, bytes.length), bytes])
}

/** Returns the bytes of the first field with this number; null if there is none. */
function fieldOf(message: Buffer, field: number): Buffer | null {
  let at = 0
  const varint = (): number => {
    for (let value = 0, weight = 1; ; weight *= 128) {
      const byte = message.readUInt8(at++)
      value += (byte % 128) * weight
      if (byte < 128) return value
    }
  }
  while (at < message.length) {
    const [tag, number] = [varint(), varint()]
    if (tag % 8 === VARINT) continue
    if (tag % 8 !== BYTES) throw new Error(`unsupported field tag ${tag} in the response from etcd`)
    if (tag === 8 * field + BYTES) return message.subarray(at, at + number)
    at += number
  }
  return null
}
