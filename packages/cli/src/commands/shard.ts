// `quorate shard transfer-leader SHARD [--to NODE]`
import { setTimeout as sleep } from 'node:timers/promises'
import { addClientOptions, type ClientOptions, withCache } from '../client-options.ts'
import { listNodes, summariseShards } from '../cluster-status.ts'
import { shardName } from '../cluster-tables.ts'
import type { AddCommand, Cache, CallOptions, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, HintedError, UsageError } from '../exit-code.ts'
import { examples } from '../help.ts'
import { checkShard, nodeNamed, parseShard } from '../operator/names.ts'
import { printOne } from '../output.ts'
import { nodesOf } from '../ring.ts'
import { addShardSlots } from './shard-slots.ts'

interface TransferOptions extends ClientOptions {
  readonly to?: string
  readonly dryRun?: true
}

/** Between two looks at who leads. */
const lookMs = 100

export const addShard: AddCommand = (program, context, finish) => {
  const shard = program
    .command('shard')
    .description('change which shards there are, how many slots each has, and who leads it')
    .addHelpText('after', examples(['quorate shard transfer-leader 3', 'another node leads shard 3']))
  addShardSlots(shard, context, finish)
  addClientOptions(shard.command('transfer-leader').argument('<shard>', 'its number, or meta', parseShard))
    .description('give a shard another leader; its clients wait for a moment')
    .option('--to <node>', 'the new leader (default: the replica with the longest log)')
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .option('-y, --yes', 'accepted for scripts; this command never asks')
    .addHelpText(
      'after',
      examples(
        ['quorate shard transfer-leader 3', 'away from its leader'],
        ['quorate shard transfer-leader 3 --to n2', 'to a certain node'],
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
  cache: Cache,
  call: CallOptions,
): Promise<ExitCode> {
  checkShard(cache.shardMap(), shard)
  const to = options.to === undefined ? undefined : await hostNamed(cache, call, shard, options.to)
  const before = await leaderOf(cache, call, shard)
  const label = `shard ${shardName(shard)}`
  const say = (leader: string | null, text: string): Promise<void> =>
    printOne(context, options, { record: { shard, before, leader }, table: `${text}\n`, name: leader })
  if (before !== null && before === to) {
    await say(before, `${label} is led by ${before} already`)
    return exitCodes.done
  }
  if (options.dryRun) {
    await say(to ?? null, `${label} is led by ${before ?? 'nobody'}; ${to ?? 'another node'} would lead it`)
    return exitCodes.changes
  }
  await cache.admin.transferLeader(shard, to, call)
  const leader = await nextLeader(cache, call, shard, before)
  if (leader === null || (to !== undefined && leader !== to))
    throw new HintedError(
      `${label} is led by ${leader ?? before ?? 'nobody'}${to === undefined ? '' : `, not by ${to}`}`,
      'the node may not have caught up in time: try again',
    )
  await say(leader, `${label} is led by ${leader}${before === null ? '' : `, before by ${before}`}`)
  return exitCodes.done
}

async function hostNamed(cache: Cache, call: CallOptions, shard: number, typed: string): Promise<string> {
  const { name } = nodeNamed(await cache.admin.view(call), typed)
  const hosts = nodesOf(cache.shardMap(), shard)
  if (hosts.includes(name)) return name
  throw new UsageError(`${name} does not host shard ${shardName(shard)}`, `its nodes are ${hosts.join(', ')}`)
}

async function leaderOf(cache: Cache, call: CallOptions, shard: number): Promise<string | null> {
  const shards = summariseShards(listNodes(await cache.status(call)))
  return shards.find(({ group }) => group === shard)?.leader ?? null
}

/** Resolves with the next leader; null if there is no other one before the deadline. */
async function nextLeader(
  cache: Cache,
  call: CallOptions,
  shard: number,
  before: string | null,
): Promise<string | null> {
  const end = performance.now() + call.timeout
  do {
    const leader = await leaderOf(cache, call, shard)
    if (leader !== null && leader !== before) return leader
    await sleep(lookMs, undefined, { signal: call.signal })
  } while (performance.now() < end)
  return null
}
