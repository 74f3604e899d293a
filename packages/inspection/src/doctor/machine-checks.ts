// Checks each node's report on its machine: certificates, clock and memory.
import { isCertificateExpired, limits } from '@quorate/protocol'
import { AUTHORITY_WARN_DAYS, CERTIFICATE_WARN_DAYS } from '@quorate/transport'
import { humanDuration } from '../text/units.ts'
import type { Check, Finding } from './finding.ts'

/** Warn when a node uses this fraction of its container's memory limit. */
const MEMORY_WARN_RATIO = 0.9

export const expiringCertificates: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] =>
    certificatesOf(node).flatMap(({ between, daysLeft, authorityDaysLeft = Infinity }) => [
      ...(daysLeft > CERTIFICATE_WARN_DAYS
        ? []
        : [
            {
              level: 'wrong' as const,
              node: node.id,
              what: `the certificate that ${node.id} presents to ${between} ${formatExpiry(daysLeft)}`,
              means: 'new TLS connections to the node fail once the certificate has expired',
              do: 'issue a new certificate and overwrite the old files; the node reloads them without a restart',
            },
          ]),
      ...(authorityDaysLeft > AUTHORITY_WARN_DAYS
        ? []
        : [
            {
              level: 'wrong' as const,
              node: node.id,
              what: `the CA of the certificate that ${node.id} presents to ${between} ${formatExpiry(authorityDaysLeft)}`,
              means: 'every certificate signed by an expired CA is rejected',
              do: 'have all nodes and clients trust a new CA as well, then reissue the certificates; see docs/operations/security.md',
            },
          ]),
    ]),
  )

export const invalidCertificates: Check = ({ nodes }) =>
  nodes.flatMap((node) =>
    certificatesOf(node)
      // Skip expired certificates, because `expiringCertificates` already reports them.
      .filter((certificate) => !isCertificateExpired(certificate))
      .flatMap(({ between, objections }) => objections.map((objection) => ({ between, objection })))
      .map(({ between, objection }) => ({
        level: 'wrong' as const,
        node: node.id,
        what: `the certificate that ${node.id} presents to ${between} will be rejected`,
        means: objection,
        do: 'issue a new certificate and overwrite the old files; the node reloads them without a restart',
      })),
  )

export const skewedClocks: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable') return []
    const { clockAheadMs } = node
    if (clockAheadMs === null || Math.abs(clockAheadMs) <= limits.clockSkewMs) return []
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `the clock of ${node.id} is ${humanDuration(Math.abs(clockAheadMs))} ${clockAheadMs > 0 ? 'ahead' : 'behind'}`,
        means:
          "the other nodes' clocks compensate for now; if one of those nodes fails, keys may expire early or late",
        do: `synchronize the clock of ${node.id} with NTP; check it with "chronyc tracking" or "timedatectl"`,
      },
    ]
  })

export const lowMemory: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable') return []
    const { limitBytes, usedBytes } = node.memory
    if (limitBytes === null || usedBytes === null || usedBytes < MEMORY_WARN_RATIO * limitBytes) return []
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `${node.id} is using ${Math.round((usedBytes / limitBytes) * 100)} % of its container's memory limit`,
        means:
          'the node will be killed if it runs out of memory, and its shards will pause to elect new leaders',
        do: `restart ${node.id} with a higher memory limit or a lower --memory; see docs/operations/settings.md, "Memory"`,
      },
    ]
  })

const certificatesOf = (node: Parameters<Check>[0]['nodes'][number]) =>
  node.state === 'unreachable' ? [] : (node.certificates ?? [])

const formatExpiry = (days: number): string =>
  days < 0 ? 'has expired' : `expires ${days === 0 ? 'today' : `in ${days} ${days === 1 ? 'day' : 'days'}`}`
