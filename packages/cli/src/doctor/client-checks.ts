// Checks of the programs that use the cluster.
import { counted, readableTime } from '../operator/sizes.ts'
import type { Check, Finding } from './finding.ts'

/** After a network fault every program may be on the list, so only the worst are named. */
const NAMED_MAX = 5

/** Names the programs whose near caches have delayed answers to others, the most frequent first. */
export const delayingPrograms: Check = ({ nodes }) =>
  nodes
    .flatMap((node) =>
      node.state === 'unreachable'
        ? []
        : (node.near?.delays ?? []).map((delay) => ({ node: node.id, ...delay })),
    )
    .toSorted((one, other) => other.recalls - one.recalls || one.lastMsAgo - other.lastMsAgo)
    .slice(0, NAMED_MAX)
    .map(({ node, address, token, recalls, longestMs, lastMsAgo }): Finding => {
      const program = `the program at ${address} (${token === null ? 'no token' : `token ${token}`})`
      return {
        level: 'advice',
        node,
        what: `${program} delayed answers of ${node} by up to ${longestMs} ms`,
        means: `writes wait for its near cache, which was late for ${counted(recalls, 'recall')}, last ${readableTime(lastMsAgo)} ago`,
        do:
          recalls === 1
            ? 'if the program was killed or has exited, make it call close() first; otherwise check its event loop and network'
            : 'check the program for a blocked event loop or a slow network, or turn off its near cache (nearCacheBytes: 0)',
      }
    })
