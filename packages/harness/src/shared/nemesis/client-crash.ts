// Crashes a client while its operation is in flight, and replaces it with a new client.
import { milliseconds, processName } from './argument.ts'
import { type Fault, virtualFault } from './fault.ts'

export const clientCrash: Fault = virtualFault({
  name: 'client-crash',
  about: 'a client dies, so that the outcome of its operation is unknown',
  arguments: { client: processName, for: milliseconds },
  draw: ({ clients, random }) => {
    const client = clients.pickVictim(random)
    return client === null ? null : { client, for: random.wholeBetween(50, 1_000) }
  },
  strike: ({ clients }, { client }) => {
    const crashed = clients.crash(client)
    if (crashed === null) return null
    return {
      proof: () => (crashed.hadWork ? 'an operation was in flight' : null),
      heal: () => clients.startOne(),
    }
  },
})
