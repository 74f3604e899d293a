// Checks of what each node tells of its machine: certificates, clock, speed of the disk.
import { limits } from '@quorate/protocol'
import { AUTHORITY_WARN_DAYS, CERTIFICATE_WARN_DAYS } from '@quorate/transport'
import { readableTime } from '../operator/sizes.ts'
import type { Check, Finding } from './finding.ts'

/** No write is acknowledged sooner. Disks that hold a cluster well take one to ten. */
const SLOW_WRITE_MS = 100
/** The part of a container's memory that should not be passed. */
const SCARCE_MEMORY = 0.9

export const endingCertificates: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] =>
    certificatesOf(node).flatMap(({ between, daysLeft, authorityDaysLeft = Infinity }) => [
      ...(daysLeft > CERTIFICATE_WARN_DAYS
        ? []
        : [
            {
              level: 'wrong' as const,
              node: node.id,
              what: `the certificate of ${node.id} between ${between} ${ends(daysLeft)}`,
              means: 'from then on nobody can connect to the node by it',
              do: 'make another one and copy it over the old files; the node takes it up while it runs',
            },
          ]),
      ...(authorityDaysLeft > AUTHORITY_WARN_DAYS
        ? []
        : [
            {
              level: 'wrong' as const,
              node: node.id,
              what: `the authority of the certificate of ${node.id} between ${between} ${ends(authorityDaysLeft)}`,
              means: 'from then on nobody believes any certificate that it has signed',
              do: 'let all nodes and clients trust another authority too, then make new certificates: docs/operations/security.md',
            },
          ]),
    ]),
  )

export const doubtedCertificates: Check = ({ nodes }) =>
  nodes.flatMap((node) =>
    certificatesOf(node)
      // The end of a certificate is found above, and is among its objections, too.
      .filter(({ daysLeft, authorityDaysLeft = Infinity }) => Math.min(daysLeft, authorityDaysLeft) >= 0)
      .flatMap(({ between, objections }) => objections.map((objection) => ({ between, objection })))
      .map(({ between, objection }) => ({
        level: 'wrong' as const,
        node: node.id,
        what: `the certificate of ${node.id} between ${between} is not believed by others`,
        means: objection,
        do: 'make another one and copy it over the old files; the node takes it up while it runs',
      })),
  )

export const wrongClocks: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable') return []
    const { clockAheadMs } = node
    if (clockAheadMs == null || Math.abs(clockAheadMs) <= limits.clockSkewMs) return []
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `the clock of ${node.id} is ${readableTime(Math.abs(clockAheadMs))} ${clockAheadMs > 0 ? 'ahead' : 'behind'}`,
        means: 'the others outvote it; if one of them is gone, too, keys may expire early or late',
        do: 'let chrony or the like set it: chronyc tracking, timedatectl',
      },
    ]
  })

export const slowDisks: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable') return []
    const { meanWriteMs } = node.log
    if (meanWriteMs == null || meanWriteMs < SLOW_WRITE_MS) return []
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `the disk of ${node.id} takes ${Math.round(meanWriteMs)} ms for a write`,
        means: 'what the node leads is as slow, and its leaders may go elsewhere',
        do: 'look at the disk, at what else uses it, and at its limits of operations in a cloud: iostat -x 5',
      },
    ]
  })

export const scarceMemory: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable') return []
    const { limitBytes = null, usedBytes = null } = node.memory ?? {}
    if (limitBytes === null || usedBytes === null || usedBytes < SCARCE_MEMORY * limitBytes) return []
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `${node.id} takes ${Math.round((usedBytes / limitBytes) * 100)} % of the memory of its container`,
        means: 'the system ends the node when it needs more, and each time its shards wait for other leaders',
        do: 'give the container more, or the entries less (--memory): docs/operations/settings.md, "Memory"',
      },
    ]
  })

const certificatesOf = (node: Parameters<Check>[0]['nodes'][number]) =>
  node.state === 'unreachable' ? [] : (node.certificates ?? [])

const ends = (days: number): string =>
  days < 0 ? 'has ended' : `ends ${days === 0 ? 'today' : `in ${days} ${days === 1 ? 'day' : 'days'}`}`
