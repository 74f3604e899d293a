// Delays packets in user space, because Debian's kernel lacks `tc netem`. The router sends the packets of slow links through a TUN device
// to this process, which returns them after the delay.
import type { ChildProcess } from 'node:child_process'
import { spawn } from 'node:child_process'
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { type NetworkNamespaces, ROUTER } from './namespaces.ts'
import { CLIENTS, type Link } from '../../../shared/lab/network.ts'
import type { LinkShaping } from './queue.ts'
import { type Delays, SlowLinks } from './slow-links.ts'

/** The name of the router's TUN device. */
export const DETOUR = 'detour'
/** The firewall mark that routes a packet through the TUN device. */
export const DETOUR_MARK = 1
const POLL_MS = 5
/** The offsets of the addresses in an IPv4 header (RFC 791, section 3.1). */
const SOURCE_OFFSET = 12
const TARGET_OFFSET = 16

export class DelayRelay {
  readonly #socket: Socket
  readonly #relay: ChildProcess
  readonly #links: SlowLinks<Buffer>
  #isClosed = false

  private constructor(socket: Socket, relay: ChildProcess) {
    this.#socket = socket
    this.#relay = relay
    let back: RemoteInfo | null = null
    const arrive = (packet: Buffer): void => {
      // After a failed run, packets may still be in flight when the socket is closed.
      if (!this.#isClosed) socket.send(packet, back?.port, back?.address)
    }
    this.#links = new SlowLinks({ isLossy: true, arrive })
    socket.on('message', (packet, sender) => {
      back = sender
      const link = { from: addressAt(packet, SOURCE_OFFSET), to: addressAt(packet, TARGET_OFFSET) }
      this.#links.pass(link, packet, packet.length)
    })
  }

  static async open(namespaces: NetworkNamespaces): Promise<DelayRelay> {
    const home = namespaces.address(CLIENTS)
    const socket = createSocket('udp4')
    socket.bind(0, home)
    await once(socket, 'listening')
    const device = `TUN,tun-name=${DETOUR},iff-no-pi,iff-up`
    const [program = '', ...rest] = namespaces.prefix(ROUTER)
    const relay = spawn(program, [...rest, 'socat', device, `UDP4:${home}:${socket.address().port}`], {
      stdio: ['ignore', 'inherit', 'inherit'],
    })
    while (!(await namespaces.onRouter(['ip', '-oneline', 'link', 'show', 'up'])).includes(`${DETOUR}:`)) {
      if (relay.exitCode !== null) throw new Error(`socat exited with code ${relay.exitCode}`)
      await sleep(POLL_MS)
    }
    await namespaces.onRouter(
      ['ip', '-batch', '-'],
      `rule add fwmark ${DETOUR_MARK} lookup ${DETOUR_MARK}\nroute add default dev ${DETOUR} table ${DETOUR_MARK}\n`,
    )
    return new DelayRelay(socket, relay)
  }

  /** Delays packets on these links. It only affects packets that the router diverts to this relay. */
  slow(links: readonly Link[], shaping: LinkShaping): Delays {
    return this.#links.add(links, shaping)
  }

  dispose(): void {
    this.#isClosed = true
    this.#relay.kill()
    this.#socket.close()
  }
}

const addressAt = (packet: Buffer, offset: number): string => packet.subarray(offset, offset + 4).join('.')
