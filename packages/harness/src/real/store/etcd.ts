// Debian's etcd, accessed through its JSON gateway. etcd is linearizable, so assume that any violation is a harness bug until proved
// otherwise.
import { flagsOf } from './flags.ts'
import { jsonHttpClient } from './json-http-client.ts'
import type { Store } from '../../shared/store/store.ts'

interface Answer {
  readonly header: { readonly revision: string }
  readonly kvs?: readonly { readonly value: string; readonly mod_revision: string }[]
  readonly deleted?: string
  readonly succeeded?: boolean
}

export const etcd: Store = {
  name: 'etcd',
  about: 'etcd from Debian: linearizable, so it must pass',
  features: ['versions', 'counters'],
  packages: { 'etcd-server': 'etcd' },
  ports: ['client', 'peer'],
  command: (machine, machines) => ({
    program: 'etcd',
    arguments: flagsOf({
      name: machine.name,
      'listen-client-urls': `http://${machine.address('client').listen}`,
      'advertise-client-urls': `http://${machine.address('client').advertise}`,
      'listen-peer-urls': `http://${machine.address('peer').listen}`,
      'initial-advertise-peer-urls': `http://${machine.address('peer').advertise}`,
      'initial-cluster': machines.map((one) => `${one.name}=http://${one.address('peer').advertise}`).join(),
    }),
  }),
  connect: async (machines) => {
    const call = jsonHttpClient<Answer>(machines, 'client')
    return {
      get: async (key) => {
        const [entry] = (await call('/v3/kv/range', { key: encode(key) })).kvs ?? []
        return entry === undefined ? null : { text: decode(entry.value), version: Number(entry.mod_revision) }
      },
      set: async (key, text) =>
        revisionOf(await call('/v3/kv/put', { key: encode(key), value: encode(text) })),
      del: async (key) => (await call('/v3/kv/deleterange', { key: encode(key) })).deleted !== undefined,
      cas: async (key, text, version) => {
        const compare = [{ key: encode(key), target: 'MOD', result: 'EQUAL', mod_revision: version }]
        const success = [{ request_put: { key: encode(key), value: encode(text) } }]
        const answer = await call('/v3/kv/txn', { compare, success })
        return answer.succeeded === true ? revisionOf(answer) : null
      },
      // etcd returns these errors before it proposes the write, so the write has no effect. Any later error leaves the outcome unknown.
      isRefused: ({ message }) => /too many requests|request is too large|proposal dropped/.test(message),
    }
  },
}

const encode = (text: string): string => Buffer.from(text).toString('base64')
const decode = (text: string): string => Buffer.from(text, 'base64').toString()
const revisionOf = ({ header }: Answer): number => Number(header.revision)
