// Runs two nodes on each of three machines, as the systemd template unit does. All shards must stay available when one machine is killed.
import { RespClient, splitArgs } from '../../../shared/store/resp-client.ts'
import { checkRun } from '../../command-line/check-run.ts'
import { count } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { openLab } from '../../lab/open-lab.ts'
import { loseMachine } from './lose-machine.ts'
import { PORTS, MachineDeployment } from './deployment.ts'

export const sharedMachines: NamedRun = checkRun({
  name: 'machines',
  about: 'run two nodes on each of three machines and kill one machine; all shards must stay available',
  flags: { shards: count('number of shards', 8, 2) },
  network: 'machines',
  check: async ({ shards }, directory) => {
    const lab = await openLab({ nodes: 3, ports: PORTS, directory, needsImages: false })
    try {
      const deployment = new MachineDeployment(lab.machines, 2, shards)
      const cache = await deployment.start()
      try {
        return [...(await checkRedisPorts(deployment)), ...(await loseMachine(deployment, cache))]
      } finally {
        await cache.close()
      }
    } finally {
      await lab.dispose()
    }
  },
})

/** Checks that each node accepts a write on its Redis port, and that `CLUSTER SLOTS` only advertises ports that exist. */
async function checkRedisPorts(deployment: MachineDeployment): Promise<string[]> {
  const faults: string[] = []
  for (const address of deployment.addresses('redis')) {
    const answer = await request(address, `SET ${address} 1`)
    if (answer !== '+OK') faults.push(`${address} answers SET with ${answer}`)
  }
  const known = deployment.addresses('redisCluster')
  for (const address of known) {
    const answer = await request(address, 'CLUSTER SLOTS')
    const advertised = [...answer.matchAll(/"([\d.]+)", :(\d+)/g)].map(([, host, port]) => `${host}:${port}`)
    if (advertised.length === 0 || advertised.some((one) => !known.includes(one)))
      faults.push(`${address} directs clients to ${[...new Set(advertised)].join(', ') || 'no address'}`)
  }
  return faults
}

async function request(address: string, command: string): Promise<string> {
  const { hostname, port } = new URL(`redis://${address}`)
  const client = await RespClient.open(Number(port), hostname)
  try {
    return await client.request(splitArgs(command))
  } finally {
    client.close()
  }
}
