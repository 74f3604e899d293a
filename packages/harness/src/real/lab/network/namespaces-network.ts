// Injects link faults with nftables on the router between the namespaces. Each fault has its own table, so that faults are independent and
// can be ended separately.
import type { Delays } from './slow-links.ts'
import {
  type FaultHandle,
  type Impairment,
  isSlow,
  type Link,
  type Network,
} from '../../../shared/lab/network.ts'
import { DelayRelay, DETOUR, DETOUR_MARK } from './delay-relay.ts'
import { execute, type NetworkNamespaces } from './namespaces.ts'

/** Probabilities are expressed to nftables as fractions of this number. */
const RANDOM_MODULUS = 100_000
/** A port without a listener. Probe packets only need to be counted, not received. */
const DISCARD_PORT = 9
const ANSWER_MS_MAX = 3_000

export class NamespacesNetwork implements Network {
  readonly kind = 'namespaces'
  readonly hasClients = true
  readonly #namespaces: NetworkNamespaces
  #faults = 0
  /** Created lazily, when the first link is slowed down. */
  #detour: Promise<DelayRelay> | null = null

  constructor(namespaces: NetworkNamespaces) {
    this.#namespaces = namespaces
  }

  unsupportedReason(): string | null {
    return null
  }

  async impair(links: readonly Link[], impairment: Impairment): Promise<FaultHandle> {
    const table = `fault${++this.#faults}`
    const rules = rulesOf(impairment)
    const pairs = links.map(({ from, to }) => ({
      from: this.#namespaces.address(from),
      to: this.#namespaces.address(to),
    }))
    const delays = isSlow(impairment) ? (await this.#openDetour()).slow(pairs, impairment) : null
    await this.#filter(formatTable(table, pairs, rules, delays !== null))
    return {
      evidence: async () => {
        // Send probes so that the rule has packets to count, because the machines may exchange no traffic during the partition.
        if (impairment.cut !== undefined) await this.#probe(links)
        const listed = await this.#namespaces.onRouter(['nft', 'list', 'table', 'ip', table])
        const counts = [...listed.matchAll(/counter packets (\d+)/g)].map(([, count]) => Number(count))
        const evidence = rules.flatMap(({ effect }, at) => (counts[at] ? [`${counts[at]} ${effect}`] : []))
        if (delays !== null) evidence.push(...(await this.#measure(links, impairment, delays)))
        return evidence.length === 0 ? null : evidence.join(', ')
      },
      end: async () => {
        await this.#filter(`delete table ip ${table}\n`)
        delays?.end()
      },
    }
  }

  async dispose(): Promise<void> {
    ;(await this.#detour)?.dispose()
    await this.#namespaces.dispose()
  }

  /** Sends a packet over each of the links. */
  async #probe(links: readonly Link[]): Promise<void> {
    for (const from of new Set(links.map((link) => link.from))) {
      const targets = links.filter((link) => link.from === from).map(({ to }) => this.#namespaces.address(to))
      const send = `for host; do echo > /dev/udp/$host/${DISCARD_PORT}; done`
      await execute([...this.#namespaces.prefix(from), 'bash', '-c', send, 'bash', ...targets])
    }
  }

  /** Measures a new connection over the first slow link and describes the delay. Returns nothing if no slowdown is observed. */
  async #measure(links: readonly Link[], { delayMs = 0 }: Impairment, delays: Delays): Promise<string[]> {
    const [link] = links
    if (link === undefined) return []
    const tripMs = await this.#roundTripMs(link)
    // A null `tripMs` means that another fault has cut the link, so the delays of earlier packets must suffice as evidence.
    if (delays.longestMs() <= delayMs || (tripMs ?? Infinity) < delayMs) return []
    const trip = tripMs === null ? [] : [`round trip ${link.from} - ${link.to} ${tripMs.toFixed(0)} ms`]
    return [`packets took up to ${delays.longestMs().toFixed(0)} ms`, ...trip]
  }

  /**
   * Measures the round trip in ms, as the time until a connection to a closed port is refused. Resolves with null if there is no response.
   */
  async #roundTripMs({ from, to }: Link): Promise<number | null> {
    const target = `${DISCARD_PORT}, '${this.#namespaces.address(to)}'`
    const script = `const { connect } = require('node:net')
      const fromMs = performance.now()
      connect(${target}).once('error', () => {
        console.log(performance.now() - fromMs)
        process.exit()
      })
      setTimeout(() => process.exit(), ${ANSWER_MS_MAX})`
    const output = await execute([...this.#namespaces.prefix(from), process.execPath, '-e', script])
    return output === '' ? null : Number(output)
  }

  #openDetour(): Promise<DelayRelay> {
    this.#detour ??= DelayRelay.open(this.#namespaces)
    return this.#detour
  }

  async #filter(rules: string): Promise<void> {
    await this.#namespaces.onRouter(['nft', '-f', '-'], rules)
  }
}

interface Rule {
  readonly matches: string
  readonly verdict: string
  /** Describes the rule's effect on the packets that it matched, such as "packets dropped". */
  readonly effect: string
}

const randomMatch = (probability: number): string =>
  probability >= 1
    ? ''
    : `numgen random mod ${RANDOM_MODULUS} < ${Math.min(RANDOM_MODULUS - 1, Math.ceil(probability * RANDOM_MODULUS))}`

function rulesOf({ cut, loss = 0, resets = 0 }: Impairment): Rule[] {
  const reset = { verdict: 'reject with tcp reset', effect: 'packets reset' }
  return [
    ...(cut === 'drop' ? [{ matches: '', verdict: 'drop', effect: 'packets dropped' }] : []),
    ...(cut === 'reject'
      ? [
          { matches: 'ip protocol tcp', ...reset },
          { matches: '', verdict: 'reject', effect: 'packets refused' },
        ]
      : []),
    ...(loss > 0 ? [{ matches: randomMatch(loss), verdict: 'drop', effect: 'packets lost' }] : []),
    ...(resets > 0 ? [{ matches: `ip protocol tcp ${randomMatch(resets)}`, ...reset }] : []),
  ]
}

function formatTable(
  table: string,
  pairs: readonly Link[],
  rules: readonly Rule[],
  isDetour: boolean,
): string {
  const links = 'ip saddr . ip daddr @links'
  const lines = rules.map(({ matches, verdict }) => `${links} ${matches} counter ${verdict}`)
  const marks = isDetour ? [`iifname != ${DETOUR} ${links} meta mark set ${DETOUR_MARK}`] : []
  return `table ip ${table} {
  set links {
    type ipv4_addr . ipv4_addr
    elements = { ${pairs.map(({ from, to }) => `${from} . ${to}`).join(', ')} }
  }
  chain prerouting {
    type filter hook prerouting priority mangle
    ${marks.join('\n')}
  }
  chain forward {
    type filter hook forward priority 0
    # Judged once: when it comes back.
    oifname ${DETOUR} accept
    ${lines.join('\n    ')}
  }
}
`
}
