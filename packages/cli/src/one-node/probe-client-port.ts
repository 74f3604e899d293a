// Requests one node's status through its client port. It never connects to other nodes in the shard map.
import { asError, type Network } from '@quorate/runtime'
import type { NodeStatus } from '@quorate/node'
import {
  decodeServerFrame,
  encodeClientFrame,
  healthCheck,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  type ServerFrame,
  type ShardMap,
} from '@quorate/protocol'
import { evaluateHealth, type NodeHealth } from './evaluate-health.ts'

/** Rejects on a network error, or if the response is not a valid frame of the client protocol. */
export function probeClientPort(address: string, signal: AbortSignal, network: Network): Promise<NodeHealth> {
  return new Promise((resolve, reject) => {
    let map: ShardMap | null = null
    const answer = (node: NodeHealth): void => {
      resolve(node)
      connection.close()
    }
    const fail = (error: unknown): void => {
      reject(asError(error))
      connection.close()
    }
    const handleFrame = (frame: ServerFrame): void => {
      if (frame.type === 'unwelcome')
        answer({
          alive: healthCheck('alive', true, 'answers'),
          ready: [healthCheck('ready', false, frame.message)],
        })
      else if (frame.type === 'welcome') {
        map = frame.map
        connection.send(encodeClientFrame({ type: 'status', requestId: 1 }))
      } else if (frame.type === 'status' && map !== null)
        answer(evaluateHealth(JSON.parse(frame.json) as NodeStatus, map))
    }
    const connection = network.dial(address, {
      opened: () => {
        const versions = { protocolMin: PROTOCOL_VERSION_MIN, protocolMax: PROTOCOL_VERSION_MAX }
        connection.send(encodeClientFrame({ type: 'hello', ...versions, clusterId: null, features: 0 }))
      },
      frame: (bytes) => {
        try {
          handleFrame(decodeServerFrame(bytes))
        } catch (error) {
          fail(error)
        }
      },
      closed: fail,
    })
    signal.addEventListener('abort', () => fail(signal.reason))
  })
}
