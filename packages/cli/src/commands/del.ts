// `quorate del KEY...` and `quorate del --prefix PREFIX`
import { isDecodedLock, KEEPS_TAG_HEADER, QuorateError } from '@quorate/protocol'
import { anyCodec } from '../any-codec.ts'
import { addClientOptions, type ClientOptions, reportFailure, withCache } from '../client-options.ts'
import type { AddCommand, Cache, CallOptions, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { examples } from '../help.ts'
import { addYes, type ConfirmOptions, confirmOrExitCode } from '../operator/confirm.ts'
import { pluralize } from '../operator/sizes.ts'
import { keyName, nameLine, printOne, reportMiss } from '../output.ts'
import { showProgress } from '../progress.ts'
import { escapeLine } from '../escape-controls.ts'

interface DelFlags extends ClientOptions, ConfirmOptions {
  readonly prefix?: string
}

const DELETE_BATCH_SIZE = 1_000

/** With this codec, a scan also finds tagged entries that are invalidated or belong to another scope. */
const codec = { ...anyCodec, [KEEPS_TAG_HEADER]: true }

export const addDel: AddCommand = (program, context, finish) => {
  addYes(addClientOptions(program.command('del [keys...]')))
    .description('delete keys; exits 3 if none existed')
    .option('--prefix <text>', 'delete all keys with this prefix')
    .addHelpText(
      'after',
      examples(
        ['quorate del user:1', 'delete one key; exits 3 if it does not exist'],
        [
          'quorate del --prefix user:',
          'delete all keys with the prefix; preview them with "quorate scan user:"',
        ],
      ),
    )
    .action(async (keys: readonly string[], options: DelFlags) => {
      finish(
        await reportFailure(context, options, async () => {
          const { prefix } = options
          if ((prefix === undefined) === (keys.length === 0))
            throw new UsageError(
              'specify either the keys to delete or --prefix',
              'see "quorate del --help" for examples',
            )
          const refused = prefix === undefined ? null : await confirmPrefixDelete(context, options, prefix)
          return refused ?? deleteAll(context, options, keys)
        }),
      )
    })
}

/**
 * Prompts an interactive user before deleting by prefix. Scripts need `--yes` only for an empty prefix, which may come from an unset
 * variable.
 */
async function confirmPrefixDelete(
  context: CliContext,
  options: DelFlags,
  prefix: string,
): Promise<ExitCode | null> {
  const { inIsTerminal, errIsTerminal } = context.screen
  const canPrompt = inIsTerminal && errIsTerminal
  const what = prefix === '' ? 'every key in the cluster' : `every key that begins with ${escapeLine(prefix)}`
  if (options.yes || (!canPrompt && prefix !== '')) return null
  if (!canPrompt) throw new UsageError(`this would delete ${what}: nothing was done`, 'add --yes to confirm')
  context.err(`this deletes ${what}\n`)
  return confirmOrExitCode(context, options)
}

function deleteAll(context: CliContext, options: DelFlags, keys: readonly string[]): Promise<ExitCode> {
  const { prefix, output } = options
  const [key] = keys
  const work = async (cache: Cache, call: CallOptions): Promise<ExitCode> => {
    if (key !== undefined && keys.length === 1) {
      const deleted = await cache.del(key, call)
      await printOne(context, options, { record: { deleted }, table: '', name: deleted ? key : null })
      if (!deleted) reportMiss(context, options, key)
      return deleted ? exitCodes.done : exitCodes.notFound
    }
    let count = 0
    const kept = { locks: 0 }
    const progress = showProgress(context, () => `deleted ${pluralize(count, 'key')} so far`, 1_000)
    try {
      const batches =
        prefix === undefined
          ? [keys.map((one) => Buffer.from(one))]
          : scanKeyBatches(cache, prefix, call, kept)
      for await (const batch of batches)
        for (const deleted of await deleteBatch(cache, batch, call)) {
          count += 1
          if (output === 'name') context.out(nameLine(context, keyName(deleted)))
        }
    } catch (error) {
      if (count > 0)
        context.err(
          `${pluralize(count, 'key')} ${count === 1 ? 'was' : 'were'} deleted before this failed:\n`,
        )
      throw error
    } finally {
      progress.end()
    }
    if (kept.locks > 0)
      context.err(
        `kept ${pluralize(kept.locks, 'held lock')}; to force a lock's release, delete it by name: quorate del NAME\n`,
      )
    const record = {
      deleted: count > 0,
      /** With several keys or `--prefix`: how many keys existed. */
      count,
    }
    if (output !== 'name')
      await printOne(context, options, { record, table: `deleted ${count}\n`, name: null })
    return count > 0 ? exitCodes.done : exitCodes.notFound
  }
  return withCache(context, options, work, { codec })
}

/**
 * Skips held locks and tallies them in `kept`. Deleting a held lock would let the next waiter acquire it while the holder is still working.
 */
async function* scanKeyBatches(
  cache: Cache,
  prefix: string,
  call: CallOptions,
  kept: { locks: number },
): AsyncGenerator<Uint8Array[]> {
  let keys: Uint8Array[] = []
  for await (const { key, value } of cache.scan(Buffer.from(prefix), call)) {
    if (isDecodedLock(value)) kept.locks += 1
    else keys.push(key)
    if (keys.length < DELETE_BATCH_SIZE) continue
    yield keys
    keys = []
  }
  yield keys
}

/** Resolves with the keys that existed. If any delete fails, throws the first error after all have finished. */
async function deleteBatch(
  cache: Cache,
  keys: readonly Uint8Array[],
  call: CallOptions,
): Promise<Uint8Array[]> {
  const results = [...(await cache.delMany(keys, call))]
  const failure = results.find(([, result]) => result instanceof QuorateError)?.[1]
  if (failure instanceof QuorateError) throw failure
  return results.flatMap(([key, wasThere]) => (wasThere === true ? [key] : []))
}
