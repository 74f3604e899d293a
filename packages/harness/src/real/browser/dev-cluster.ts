// Runs `quorate dev` on its default ports, for the runs that test its web page. Those runs have their own network namespace.
import type { ClusterOverview } from '@quorate/dashboard'
import path from 'node:path'
import { launcher } from '../store/quorate-serve.ts'
import { NamespacedProcess } from '../processes/namespaced-process.ts'

export interface DevCluster {
  /** The URL of the web page of `quorate dev`, with a trailing slash. */
  readonly pageUrl: string
  /** The URL to which clients connect. */
  readonly url: string
  readonly data: string
  stop(): Promise<unknown>
}

/** Returns the URL of a node's own web page, on its operator port. `index` is zero-based. */
export const nodeUrlAt = (index: number): string => `http://127.0.0.1:${7600 + index}/`

export const fetchOverview = async (pageUrl: string): Promise<ClusterOverview> =>
  (await (await fetch(`${pageUrl}page/picture`)).json()) as ClusterOverview

/** Starts the cluster, and resolves when it is ready to serve requests. */
export async function startDev(directory: string, flags: readonly string[]): Promise<DevCluster> {
  const data = path.join(directory, 'data')
  const dev = new NamespacedProcess([process.execPath, launcher, 'dev', '--data', data, ...flags], false)
  const printedValue = (word: string) => new RegExp(`^${word} (\\S+)\\n`, 'm').exec(dev.output)?.[1]
  for (;;) {
    const [url, pageUrl] = [printedValue('ready'), printedValue('page')]
    if (url !== undefined && pageUrl !== undefined) return { url, pageUrl, data, stop: () => dev.stop() }
    if ((await Promise.race([dev.nextOutput(), dev.ended])) !== undefined)
      throw new Error(`quorate dev exited unexpectedly: ${dev.output}`)
  }
}
