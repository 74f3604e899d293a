// `quorate finalize-upgrade`
import { Option } from 'commander'
import {
  type CallOptions,
  type FeatureLevels,
  featureLevelsOf,
  listNodes,
  NEXT_UPGRADE_HELD,
} from '@quorate/inspection'
import { QuorateError } from '@quorate/protocol'
import { addClientOptions, type ClientOptions, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { addYes, type ConfirmOptions, confirmOrExitCode, requireAdmin } from '../operator/confirm.ts'
import { printOne } from '../terminal/output.ts'

interface FinalizeOptions extends ClientOptions, ConfirmOptions {
  readonly dryRun?: true
  readonly hold?: true
}

export const addFinalizeUpgrade: AddCommand = (program, context, finish) => {
  addYes(addClientOptions(program.command('finalize-upgrade')))
    .description(
      "raise the cluster's level now instead of 24 hours after an upgrade; older versions can never run again",
    )
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .addOption(
      new Option('--hold', 'keep the way back, until you run this command without the flag').conflicts(
        'dryRun',
      ),
    )
    .addHelpText(
      'after',
      examples(
        ['quorate finalize-upgrade', "raise the cluster's level once you trust the new version"],
        ['quorate finalize-upgrade --hold', 'keep the cluster from finalizing by itself'],
      ),
    )
    .action(async (options: FinalizeOptions) => {
      finish(await finalize(context, options))
    })
}

function finalize(context: CliContext, options: FinalizeOptions): Promise<ExitCode> {
  return withCache(context, options, async (cache, call) => {
    // The hold comes first, because the cluster may finalize until it is stored.
    if (options.hold) await hold(cache, call)
    const levels = featureLevelsOf(listNodes(await cache.status(call)))
    const { current, newest } = levels
    const to = options.hold ? current : newest
    const print = (sentence: string): Promise<void> =>
      printOne(context, options, {
        record: {
          /** The cluster's level before the command. */
          from: current,
          /** The level that all nodes support. With `--hold`, the level at which the cluster stays. */
          to,
        },
        table: `${sentence}\n`,
        name: String(to),
      })
    if (options.hold) {
      await print(
        current >= newest
          ? NEXT_UPGRADE_HELD
          : `the cluster stays at level ${current} until you run: quorate finalize-upgrade`,
      )
      return exitCodes.done
    }
    requireUpgradedNodes(levels)
    if (current >= newest && levels.isHeld) {
      if (!options.dryRun) await cache.admin.apply({ holdUpgrade: false }, call)
      await print(
        `the cluster is at level ${current}, and its hold ${options.dryRun ? 'would end' : 'has ended'}`,
      )
      return options.dryRun ? exitCodes.changes : exitCodes.done
    }
    if (current >= newest) {
      await print(`nothing to change: the cluster is at level ${current}`)
      return exitCodes.done
    }
    const consequence = `The cluster's level will rise from ${current} to ${newest}. Then no node can go back to an older version.`
    if (options.dryRun) {
      await print(consequence)
      return exitCodes.changes
    }
    requireAdmin(await cache.admin.view(call))
    if (options.output === 'table') context.err(`${consequence}\n`)
    const refused = await confirmOrExitCode(context, options)
    if (refused !== null) return refused
    await cache.admin.apply({ level: newest }, call)
    await print(`the cluster is at level ${newest}`)
    return exitCodes.done
  })
}

async function hold(cache: CliCache, call: CallOptions): Promise<void> {
  try {
    await cache.admin.apply({ holdUpgrade: true }, call)
  } catch (error) {
    // The request is valid, so only a leader of 0.12.0 refuses it this way.
    if (!(error instanceof QuorateError) || error.code !== 'ARGUMENT_INVALID') throw error
    throw new QuorateError(
      'MIXED_VERSIONS',
      'not-done',
      "the meta group's leader is too old to store a hold",
      {
        hint: 'repeat this after the last node is upgraded; the cluster then still waits for 24 hours',
        cause: error,
      },
    )
  }
}

/**
 * Throws unless all nodes are reachable and upgraded. The meta group would accept the change while an older node is down, and would then
 * refuse that node when it returns.
 */
function requireUpgradedNodes({ older, unreachable }: FeatureLevels): void {
  if (older.length > 0)
    throw new QuorateError('MIXED_VERSIONS', 'not-done', `${older.join(', ')} must be upgraded first`, {
      hint: 'upgrade the remaining nodes, one at a time',
    })
  if (unreachable.length > 0)
    throw new QuorateError('UNSAFE', 'not-done', `cannot check the version of ${unreachable.join(', ')}`, {
      hint: 'start the missing nodes; remove a node that is gone for good with: quorate node remove',
    })
}
