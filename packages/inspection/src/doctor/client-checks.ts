// The `quorate doctor` checks for the cluster's clients.
import { pluralize, humanDuration } from '../text/units.ts'
import { FIRST_PINNED, selectedNumber } from '../entries/key-label.ts'
import type { Check, Finding } from './finding.ts'

/** After a network fault every client may be affected, so only the worst ones are listed. */
const LISTED_MAX = 5

const describeClient = (address: string, token: string | null, link?: string): string =>
  `the ${link === undefined ? 'client' : `link of ${link}`} at ${address} (${token === null ? 'no token' : `token ${token}`})`

/** Reports the clients whose near caches have delayed responses to other clients, most frequent first. */
export const slowNearCaches: Check = ({ nodes }) =>
  nodes
    .flatMap((node) =>
      node.state === 'unreachable' ? [] : node.near.delays.map((delay) => ({ node: node.id, ...delay })),
    )
    .toSorted((one, other) => other.recalls - one.recalls || one.lastMsAgo - other.lastMsAgo)
    .slice(0, LISTED_MAX)
    .map(({ node, address, token, recalls, longestMs, lastMsAgo }): Finding => {
      const client = describeClient(address, token)
      return {
        level: 'advice',
        node,
        what: `${client} delayed responses from ${node} by up to ${longestMs} ms`,
        means: `writes wait for its near cache, which was slow to acknowledge ${pluralize(recalls, 'invalidation')}, most recently ${humanDuration(lastMsAgo)} ago`,
        do:
          recalls === 1
            ? 'if the application was killed or has exited, make it call close() first; otherwise check its event loop and network'
            : 'check the application for a blocked event loop or a slow network, or turn off its near cache (nearCacheBytes: 0)',
      }
    })

/** Reports the clients that fair queuing has throttled, longest delay first. */
export const throttledClients: Check = ({ nodes }) =>
  nodes
    .flatMap((node) =>
      node.state === 'unreachable' ? [] : node.heldClients.map((held) => ({ node: node.id, ...held })),
    )
    .toSorted((one, other) => other.heldMs - one.heldMs)
    .slice(0, LISTED_MAX)
    .map(({ node, address, protocol, token, link, heldMs, lastMsAgo }): Finding => {
      const port = protocol === 'redis' ? `the Redis port of ${node}` : node
      const client =
        link === undefined ? 'the client' : `the busiest Redis client of ${link} ("quorate clients")`
      return {
        level: 'advice',
        node,
        what: `${describeClient(address, token, link)} was throttled by ${port} for exceeding its fair share`,
        means: `its requests waited for ${humanDuration(heldMs)} while other clients were served, most recently ${humanDuration(lastMsAgo)} ago`,
        do: `no action is needed for a bulk job; otherwise check ${client} for a runaway loop, or reduce its concurrency`,
      }
    })

/** A queue's worker repeats a refused script within seconds, and a scheduled cleanup within the hour. */
const RECENT_MS = 3_600_000

/** Reports the limits at which Redis commands have recently failed, most recent first. */
export const exceededLimits: Check = ({ nodes }) =>
  nodes
    .flatMap((node) =>
      node.state === 'unreachable' ? [] : node.exceededLimits.map((one) => ({ node: node.id, ...one })),
    )
    .filter(({ lastMsAgo }) => lastMsAgo < RECENT_MS)
    .toSorted((one, other) => one.lastMsAgo - other.lastMsAgo)
    .slice(0, LISTED_MAX)
    .map(({ node, limit, count, command, database, lastMsAgo }): Finding => ({
      level: 'advice',
      node,
      what: `${pluralize(count, 'Redis command')} at ${node} exceeded the limit "${limit}", most recently ${command.toUpperCase()} in database ${selectedNumber(database)}${database < FIRST_PINNED ? ' of the cluster port' : ''}, ${humanDuration(lastMsAgo)} ago`,
      means:
        'such a command changes nothing, and a library may hide the error, so jobs can fail or old values can stay',
      do: `look for redis_limit_exceeded in the log of ${node}, which gives the error unless a script raised it; docs/operations/limits.md says what to do`,
    }))
