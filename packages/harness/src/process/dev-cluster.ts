// Runs `quorate dev` on its default ports, for the programs that look at its page. They run in a network of their own.
import type { ClusterOverview } from '@quorate/page'
import path from 'node:path'
import { launcher } from '../store/quorate-serve.ts'
import { NamespacedProcess } from './namespaced-process.ts'

export interface DevCluster {
  /** The page of `quorate dev`, with a slash at the end. */
  readonly pageUrl: string
  /** What a client connects to. */
  readonly url: string
  readonly data: string
  stop(): Promise<unknown>
}

/** Returns the address of a node's own page, at its port for operators. The first node has the index 0. */
export const nodeUrlAt = (index: number): string => `http://127.0.0.1:${7600 + index}/`

export const fetchOverview = async (pageUrl: string): Promise<ClusterOverview> =>
  (await (await fetch(`${pageUrl}page/picture`)).json()) as ClusterOverview

/** Resolves when the cluster serves. */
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
