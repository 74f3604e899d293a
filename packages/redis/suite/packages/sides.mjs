// What the programs of `npm run redis-packages` share. Each program uses a package as its README shows, with its two sides on different nodes.
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

const placesOf = (list) => list.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) }))

/** The `--redis` port and the `--redis-cluster` port of each of three nodes. */
export const [nodes, clusterNodes] = process.argv.slice(2).map(placesOf)

export const urlOf = ({ host, port }) => `redis://${host}:${port}`

/** Waits for a condition. The run ends a program that takes too long. */
export async function until(isMet) {
  while (!(await isMet())) await sleep(10)
}

/** Ends the program, whose libraries would keep their connections open. */
export const passed = () => process.exit(0)
