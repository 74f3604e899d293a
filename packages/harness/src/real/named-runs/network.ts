// Applies each network fault to the link between this process and an echo server, and prints its effect on a connection.
import { once } from 'node:events'
import { connect } from 'node:net'
import { checkRun } from '../command-line/check-run.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import type { RealLab } from '../lab/real-lab.ts'
import { bothWays, CLIENTS, type Impairment } from '../../shared/lab/network.ts'
import { openLab } from '../lab/open-lab.ts'
import { waitFor } from '../../shared/lab/wait-for.ts'
import { printLine } from '../../shared/command-line/output.ts'

/** The number of bytes that are sent and echoed back. */
const BYTES = 100_000
const ANSWER_MS_MAX = 5_000
const CUT_ANSWER_MS_MAX = 300
/** How long to wait for the echo server to listen, and for a fault to affect a packet. */
const WAIT_MS_MAX = 30_000
const ECHO = `require('node:net').createServer((socket) => socket.on('error', () => {}).pipe(socket))`

const impairments: Readonly<Record<string, Impairment>> = {
  nothing: {},
  drop: { cut: 'drop' },
  reject: { cut: 'reject' },
  loss: { loss: 0.05 },
  resets: { resets: 1 },
  delay: { delayMs: 100, jitterMs: 20 },
  bandwidth: { bytesPerSecond: 200_000 },
  healed: {},
}

export const networkFaults: NamedRun = checkRun({
  name: 'network',
  about: 'time one connection under each network fault, and show the affected traffic',
  flags: {},
  packages: { nftables: 'nft', socat: 'socat' },
  network: 'machines',
  check: async (_, directory) => {
    const lab = await openLab({ nodes: 1, ports: ['echo'], directory, needsImages: false })
    try {
      await injectFaults(lab)
    } finally {
      await lab.dispose()
    }
    return []
  },
})

async function injectFaults({ machines, network }: RealLab): Promise<void> {
  const [machine] = machines
  if (machine === undefined) return
  const [host = '', port = ''] = machine.address('echo').listen.split(':')
  const program = `${ECHO}.listen(${port}, '${host}')`
  machine.install({ program: process.execPath, arguments: ['-e', program] })
  machine.start()
  const listens = async () =>
    (await exchange(host, Number(port), ANSWER_MS_MAX)) === 'ECONNREFUSED' ? null : true
  if ((await waitFor(listens, WAIT_MS_MAX)) === null)
    throw new Error(`the echo server is not listening:\n${machine.logTail()}`)
  for (const [name, impairment] of Object.entries(impairments)) {
    const impaired = await network.impair(bothWays([{ from: CLIENTS, to: machine.name }]), impairment)
    const timeoutMs = impairment.cut === 'drop' ? CUT_ANSWER_MS_MAX : ANSWER_MS_MAX
    const deadlineMs = performance.now() + WAIT_MS_MAX
    let seen = await exchange(host, Number(port), timeoutMs)
    let met = await impaired.evidence()
    // Retry, because a random fault may happen to miss the few packets of one exchange.
    while (met === null && Object.keys(impairment).length > 0) {
      if (performance.now() > deadlineMs)
        throw new Error(`${name} affected no packets within ${WAIT_MS_MAX} ms`)
      seen = await exchange(host, Number(port), timeoutMs)
      met = await impaired.evidence()
    }
    printLine(`${name}: ${seen} (${met ?? 'no traffic affected'})`)
    await impaired.end()
  }
}

/** Resolves with the round-trip time of the data, or with the reason why the exchange failed. */
async function exchange(host: string, port: number, timeoutMs: number): Promise<string> {
  const fromMs = performance.now()
  const socket = connect(port, host).setTimeout(timeoutMs, () => socket.destroy(new Error('no answer')))
  let received = 0
  socket.on('data', ({ length }) => {
    received += length
    if (received === BYTES) socket.end()
  })
  socket.write(Buffer.alloc(BYTES))
  try {
    await once(socket, 'close')
    return `${(performance.now() - fromMs).toFixed(0)} ms`
  } catch (error) {
    return error instanceof Error && 'code' in error ? String(error.code) : 'no answer'
  }
}
