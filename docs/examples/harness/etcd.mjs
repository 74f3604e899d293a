// A store of one's own: etcd, through its JSON gateway. Run with `--system docs/examples/harness/etcd.mjs`.
/** Longer than an election, so that few writes end with an unknown outcome. */
const TIMEOUT_MS = 3_000

const encode = (text) => Buffer.from(text).toString('base64')
const decode = (text) => Buffer.from(text, 'base64').toString()
let clients = 0

export const system = {
  name: 'my-etcd',
  about: 'etcd from Debian',
  // With `cas`, the harness also runs the workloads that need versions or counters.
  features: ['versions', 'counters'],
  // Each Debian package, with a program that shows that it is installed.
  packages: { 'etcd-server': 'etcd' },
  // The first port is for clients.
  ports: ['client', 'peer'],
  // A node must reach its peers at their `advertise` addresses, or network faults would miss it.
  command: (machine, machines) => ({
    program: 'etcd',
    arguments: [
      `--name=${machine.name}`,
      `--listen-client-urls=http://${machine.address('client').listen}`,
      `--advertise-client-urls=http://${machine.address('client').advertise}`,
      `--listen-peer-urls=http://${machine.address('peer').listen}`,
      `--initial-advertise-peer-urls=http://${machine.address('peer').advertise}`,
      `--initial-cluster=${machines.map((one) => `${one.name}=http://${one.address('peer').advertise}`).join()}`,
    ],
  }),
  connect: async (machines) => {
    // Each client starts at another node, and moves on after a failure. It never repeats a request, which could apply a write twice.
    let at = clients++
    async function call(method, request) {
      const url = `http://${machines[at % machines.length].address('client').listen}/v3/kv/${method}`
      try {
        const signal = AbortSignal.timeout(TIMEOUT_MS)
        const response = await fetch(url, { method: 'POST', body: JSON.stringify(request), signal })
        if (!response.ok) throw new Error(await response.text())
        return await response.json()
      } catch (error) {
        at += 1
        throw error
      }
    }
    return {
      get: async (key) => {
        const [entry] = (await call('range', { key: encode(key) })).kvs ?? []
        return entry === undefined ? null : { text: decode(entry.value), version: Number(entry.mod_revision) }
      },
      set: async (key, text) =>
        Number((await call('put', { key: encode(key), value: encode(text) })).header.revision),
      del: async (key) => (await call('deleterange', { key: encode(key) })).deleted !== undefined,
      cas: async (key, text, version) => {
        const compare = [{ key: encode(key), target: 'MOD', result: 'EQUAL', mod_revision: version }]
        const success = [{ request_put: { key: encode(key), value: encode(text) } }]
        const answer = await call('txn', { compare, success })
        return answer.succeeded === true ? Number(answer.header.revision) : null
      },
      // After these errors a write has certainly not happened. Any other error leaves its outcome unknown.
      isRefused: ({ message }) => /too many requests|request is too large|proposal dropped/.test(message),
    }
  },
}
