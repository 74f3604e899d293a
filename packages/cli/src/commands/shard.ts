// `quorate shard transfer-leader SHARD [--to NODE]`
import { setTimeout as sleep } from 'node:timers/promises'
import {
  type CallOptions,
  escapeLine,
  labelText,
  listNodes,
  nodesOf,
  preferredNodes,
  summariseShards,
} from '@quorate/inspection'
import { META_GROUP } from '@quorate/protocol'
import { addClientOptions, type ClientOptions, withCache } from '../connection/client-options.ts'
import { shardName } from '../operator/cluster-tables.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, HintedError, UsageError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { checkShard, resolveNode, parseShard } from '../operator/names.ts'
import { printOne } from '../terminal/output.ts'
import { addShardSlots } from './shard-slots.ts'

interface TransferOptions extends ClientOptions {
  readonly to?: string
  readonly dryRun?: true
}

/** How often to poll for the new leader. */
const pollIntervalMs = 100

export const addShard: AddCommand = (program, context, finish) => {
  const shard = program
    .command('shard')
    .description('add, remove or resize shards, or transfer their leadership')
    .addHelpText(
      'after',
      examples(['quorate shard transfer-leader 3', 'make another node the leader of shard 3']),
    )
  addShardSlots(shard, context, finish)
  addClientOptions(shard.command('transfer-leader').argument('<shard>', 'shard number, or meta', parseShard))
    .description('transfer the leadership of a shard; its requests pause briefly')
    .option('--to <node>', 'the new leader (default: the replica best suited to lead)')
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .option('-y, --yes', 'accepted for scripts; this command never prompts')
    .addHelpText(
      'after',
      examples(
        ['quorate shard transfer-leader 3', 'transfer leadership to any other replica'],
        ['quorate shard transfer-leader 3 --to n2', 'transfer leadership to n2'],
      ),
    )
    .action(async (group: number, options: TransferOptions) => {
      finish(
        await withCache(context, options, (cache, call) => transfer(context, options, group, cache, call)),
      )
    })
}

/** @json shard transfer-leader */
async function transfer(
  context: CliContext,
  options: TransferOptions,
  shard: number,
  cache: CliCache,
  call: CallOptions,
): Promise<ExitCode> {
  checkShard(cache.shardMap(), shard)
  const to = options.to === undefined ? undefined : await hostNamed(cache, call, shard, options.to)
  const before = await leaderOf(cache, call, shard)
  const label = `shard ${shardName(shard)}`
  const printResult = (leader: string | null, text: string): Promise<void> =>
    printOne(context, options, { record: { shard, before, leader }, table: `${text}\n`, name: leader })
  if (before !== null && before === to) {
    await printResult(before, `${label} is already led by ${before}`)
    return exitCodes.done
  }
  if (options.dryRun) {
    await printResult(
      to ?? null,
      `${label} is led by ${before ?? 'nobody'}; ${to ?? 'another node'} would lead it`,
    )
    return exitCodes.changes
  }
  await cache.admin.transferLeader(shard, to, call)
  const leader = await nextLeader(cache, call, shard, before)
  if (leader === null || (to !== undefined && leader !== to))
    throw new HintedError(
      `${label} is led by ${leader ?? before ?? 'nobody'}${to === undefined ? '' : `, not by ${to}`}`,
      'the node may not have caught up in time: try again',
    )
  await printResult(
    leader,
    `${label} is led by ${leader}${before === null ? '' : `, previously by ${before}`}`,
  )
  if (options.output === 'table' && shard !== META_GROUP) await warnOfReturn(context, leader, cache, call)
  return exitCodes.done
}

/** The transfer has succeeded, so a plan that cannot be read only costs the warning. */
async function warnOfReturn(
  context: CliContext,
  leader: string,
  cache: CliCache,
  call: CallOptions,
): Promise<void> {
  const view = await cache.admin.view(call).catch(() => null)
  if (view?.preferLeaders === undefined || preferredNodes(view).some(({ name }) => name === leader)) return
  const label = escapeLine(labelText(view.preferLeaders))
  context.err(
    `${leader} lacks ${label}, so the leader will return to a preferred node as soon as one can lead\n`,
  )
}

async function hostNamed(cache: CliCache, call: CallOptions, shard: number, typed: string): Promise<string> {
  const { name } = resolveNode(await cache.admin.view(call), typed)
  const hosts = nodesOf(cache.shardMap(), shard)
  if (hosts.includes(name)) return name
  throw new UsageError(`${name} does not host shard ${shardName(shard)}`, `its nodes are ${hosts.join(', ')}`)
}

async function leaderOf(cache: CliCache, call: CallOptions, shard: number): Promise<string | null> {
  const shards = summariseShards(listNodes(await cache.status(call)))
  return shards.find(({ group }) => group === shard)?.leader ?? null
}

/** Resolves with the new leader, or null if no other node takes over before the timeout. */
async function nextLeader(
  cache: CliCache,
  call: CallOptions,
  shard: number,
  before: string | null,
): Promise<string | null> {
  const end = performance.now() + call.timeout
  do {
    const leader = await leaderOf(cache, call, shard)
    if (leader !== null && leader !== before) return leader
    await sleep(pollIntervalMs, undefined, { signal: call.signal })
  } while (performance.now() < end)
  return null
}
