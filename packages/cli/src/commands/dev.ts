// `quorate dev`: a whole cluster on this machine, for development.
//
// A run that continues a cluster follows its members (dev/members.ts), and refuses flags that contradict it.
//
// `--fresh` deletes only a directory that `dev` made. If a node dies, `dev` prints the command that restarts it, and the user has to stop
// that process. Ctrl-C or SIGTERM stops the nodes cleanly; another Ctrl-C, a second or more later, kills them. They also stop when `dev`
// is killed or its terminal closes.
import path from 'node:path'
import type { Command } from 'commander'
import { pluralize } from '@quorate/inspection'
import { formatBytes } from '../usage/arguments.ts'
import { reportFailure } from '../connection/client-options.ts'
import { effectiveSettings } from '../config/effective.ts'
import { addSettings } from '../config/setting.ts'
import type { AddCommand } from '../context.ts'
import { runCluster } from '../dev/cluster.ts'
import { chooseOptions, deleteCluster, readCluster, writeCluster } from '../dev/data-directory.ts'
import { devSettings } from '../dev/options.ts'
import {
  describePorts,
  pageAddressOf,
  type PlannedNode,
  planNodes,
  portsOf,
  redisPortsOf,
  type RunOptions,
} from '../dev/plan.ts'
import type { DevOptions } from '../connection/dev-addresses.ts'
import { busyPorts, freeFirstPort } from '../dev/ports.ts'
import { runningNodes } from '../dev/running.ts'
import type { DevCredentials } from '../dev/credentials.ts'
import { HintedError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import type { RedisFlags } from '../operator/redis-settings.ts'

interface DevFlags extends Partial<DevOptions>, RunOptions, RedisFlags {
  readonly data: string
  readonly fresh?: true
  readonly holdUpgrade?: boolean
}

export const addDev: AddCommand = (program, context, finish) => {
  addSettings(program.command('dev'), devSettings)
    .description('run a cluster on this machine until Ctrl-C; prints "ready quorate://..." once it is up')
    .option('--fresh', 'delete the existing data and form a new cluster')
    .addHelpText(
      'after',
      examples(
        ['quorate dev', 'start three nodes with eight shards; data is kept in .quorate between runs'],
        ['quorate dev --nodes 4', 'add a fourth node to that cluster'],
        ['quorate dev --tls', 'enable TLS and tokens, and print the environment variables that clients need'],
        ['quorate dev --eviction-policy allkeys-lru', 'let full Redis databases evict keys, as a cache does'],
        ['quorate dev --nodes 1 --port 9000 --data /tmp/try --fresh', 'start an empty single-node cluster'],
        [
          "curl 'http://127.0.0.1:7600/readyz?verbose'",
          "check a node's readiness on its operator port (client port + 200)",
        ],
      ),
    )
    .action(async (_: object, command: Command) => {
      const effective = await effectiveSettings(command, devSettings)
      // The cast is safe because each setting's parser produces the matching type.
      const flags = effective.values as unknown as DevFlags
      const { data, fresh, nodes, shards, port, maxBytes, standalone, evictionPolicy, lockPrefixes } = flags
      const explicit = {
        ...(nodes === undefined ? {} : { nodes }),
        ...(shards === undefined ? {} : { shards }),
        ...(port === undefined ? {} : { port }),
        ...(maxBytes === undefined ? {} : { maxBytes }),
      }
      const directory = path.resolve(data)
      finish(
        await reportFailure(context, { output: 'table' }, async () => {
          const { verifyLuaModule } = await import('@quorate/lua')
          verifyLuaModule()
          const stored = readCluster(directory)
          const { chosen, peers, notices } = await prepareStart(directory, explicit, fresh ? null : stored)
          const redisPorts = redisPortsOf(chosen)
          const isFree = redisPorts.length > 0 && (await busyPorts(redisPorts)).length === 0
          const plan = planNodes(chosen, directory, { ...flags, redis: isFree, peers })
          // Check the old cluster's ports too, because its nodes may still be running in the directory that is about to be deleted.
          const ports = new Set([...portsOf(chosen), ...(fresh && stored !== null ? portsOf(stored) : [])])
          await refuseBusyPorts(chosen, ports, stored === null ? [] : planNodes(stored, directory))
          if (fresh && stored !== null) deleteCluster(directory)
          writeCluster(directory, chosen)
          for (const notice of notices) context.err(`${notice}\n`)
          if (!isFree && redisPorts.length > 0)
            context.err(
              `Redis ports are disabled: port ${redisPorts[0]} or one of the following ports is in use\n`,
            )
          return runCluster(context, {
            plan,
            secured: flags.tls === true ? await secured(directory, plan) : null,
            pageAddress: pageAddressOf(chosen),
            holdsUpgrade: flags.holdUpgrade === true,
            allowHosts: flags.allowHost ?? [],
            redis: { standalone, evictionPolicy, lockPrefixes },
          })
        }),
      )
    })
}

/** Chooses the options of this start. Only a stored cluster needs the code that reads the nodes' directories, so it is imported lazily. */
async function prepareStart(
  directory: string,
  explicit: Partial<DevOptions>,
  stored: DevOptions | null,
): Promise<{ readonly chosen: DevOptions; readonly peers: string[]; readonly notices: string[] }> {
  const options = chooseOptions(explicit, stored)
  if (stored === null) return { chosen: options, peers: [], notices: [describeCluster(options)] }
  const { chooseMembers, describeMembers, readStoredMembers } = await import('../dev/members.ts')
  const found = readStoredMembers(directory)
  const chosen = await chooseMembers(stored, explicit.nodes, found)
  const peers = found.map.nodes.map(({ peerAddress }) => peerAddress)
  return { chosen, peers, notices: describeMembers(stored, chosen, found) }
}

/** Imports the certificate code lazily, because only `--tls` needs it. */
async function secured(directory: string, plan: readonly PlannedNode[]): Promise<DevCredentials> {
  const { ensureDevCredentials } = await import('../dev/credentials.ts')
  return ensureDevCredentials(directory, plan)
}

/** Describes the new cluster to the user, because some of its settings may be defaults. */
function describeCluster({ nodes, shards, maxBytes }: DevOptions): string {
  const kept = maxBytes === 0 ? 'without a limit' : `of ${formatBytes(maxBytes)}`
  return `a new cluster ${kept}: ${pluralize(nodes, 'node')}, ${pluralize(shards, 'shard')}`
}

/** Throws if a port is in use. `existingNodes` are the nodes of the cluster already stored in the directory. */
async function refuseBusyPorts(
  chosen: DevOptions,
  ports: ReadonlySet<number>,
  existingNodes: readonly PlannedNode[],
): Promise<void> {
  const busy = await busyPorts([...ports])
  if (busy.length === 0) return
  const inUse = busy.length === 1 ? `port ${busy[0]} is in use` : `ports ${busy.join(', ')} are in use`
  const running = runningNodes(existingNodes)
  if (running.length > 0)
    throw new Error(
      `${inUse}: this cluster is still running on ${running.map(({ name }) => name).join(', ')}; stop its "quorate dev", or kill ${running.map(({ pid }) => pid).join(' ')}`,
    )
  const elsewhere = existingNodes.length === 0 ? 'another --port' : 'another --port with another --data'
  const free = await freeFirstPort(chosen)
  throw new HintedError(
    `${inUse}; is another "quorate dev" running? Stop it or choose ${elsewhere}`,
    `--port ${chosen.port} needs ${describePorts(chosen)}${free === null ? '' : `; --port ${free} is free`}`,
  )
}
