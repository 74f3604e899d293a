// The network of a test cache's clients, which the test can cut.
//
// The test cache also tells its clients of the outage. They would need a whole `timeout` to notice it, and skipping that time would expire
// entries and locks that the test did not mean to lose.
import type { Network } from '@quorate/runtime'
import type { MemoryHub } from '@quorate/transport'

const HOST = 'client'
/** Nothing listens at this address of the memory network, so a dial is refused as by a machine whose node has stopped. */
const NO_LISTENER = 'away:1'

export class SwitchedNetwork {
  readonly network: Network
  readonly #hub: MemoryHub
  #isCut = false

  constructor(hub: MemoryHub) {
    const own = hub.networkFor(HOST)
    this.#hub = hub
    this.network = {
      ...own,
      dial: (address, handlers) => own.dial(this.#isCut ? NO_LISTENER : address, handlers),
    }
  }

  get isCut(): boolean {
    return this.#isCut
  }

  /** Breaks all connections of the clients, and refuses new ones. */
  cut(): void {
    this.#isCut = true
    this.#hub.cut((from, to) => from === HOST || to === HOST)
  }

  restore(): void {
    this.#isCut = false
  }
}
