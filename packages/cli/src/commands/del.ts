// `quorate del KEY...` and `quorate del --prefix PREFIX`
import { type CallOptions, displayKey, escapeLine, pluralize } from '@quorate/inspection'
import { deleteKeys, deletePrefix, isDecodedLock, type KeyDeletion, type RawClient } from '@quorate/protocol'
import { addClientOptions, reportFailure, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import {
  type DatabaseFlags,
  databaseOption,
  databaseWords,
  keyNamesOf,
  hintAtDatabases,
} from '../keys/database-option.ts'
import { type ExitCode, exitCodes, PartlyDoneError, UsageError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { addYes, type ConfirmOptions, confirmOrExitCode } from '../operator/confirm.ts'
import { nameLine, printOne, reportMiss } from '../terminal/output.ts'
import { showProgress } from '../terminal/progress.ts'

interface DelFlags extends DatabaseFlags, ConfirmOptions {
  readonly prefix?: string
}

export const addDel: AddCommand = (program, context, finish) => {
  addYes(addClientOptions(program.command('del [keys...]')))
    .description('delete keys; exits 3 if none existed')
    .option('--prefix <text>', 'delete all keys with this prefix')
    .addOption(databaseOption())
    .addHelpText(
      'after',
      examples(
        ['quorate del user:1', 'delete one key; exits 3 if it does not exist'],
        [
          'quorate del --prefix user:',
          'delete all keys with the prefix; preview them with "quorate scan user:"',
        ],
        ['quorate del --prefix session: --db 0', 'delete keys of the --redis port'],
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
  const place = options.db === undefined ? '' : ` in Redis database ${options.db}`
  const what =
    prefix === ''
      ? `every key${place || ' in the cache'}`
      : `every key${place} that begins with ${escapeLine(prefix)}`
  if (options.yes || (!canPrompt && prefix !== '')) return null
  if (!canPrompt) throw new UsageError(`this would delete ${what}: nothing was done`, 'add --yes to confirm')
  context.err(`this deletes ${what}\n`)
  return confirmOrExitCode(context, options)
}

function deleteAll(context: CliContext, options: DelFlags, keys: readonly string[]): Promise<ExitCode> {
  const { prefix, output } = options
  const [key] = keys
  const work = async (cache: CliCache, call: CallOptions): Promise<ExitCode> => {
    const names = keyNamesOf(options)
    if (key !== undefined && keys.length === 1) {
      const deleted = await cache.del(names.storedKey(key), call)
      await printOne(context, options, { record: { deleted }, table: '', name: deleted ? key : null })
      if (deleted) return exitCodes.done
      reportMiss(context, options, key)
      if (context.screen.errIsTerminal) await hintAtDatabases(context, cache, options, call)
      return exitCodes.notFound
    }
    let count = 0
    let heldLocks = 0
    const deletion: KeyDeletion = {
      delMany: (batch) => cache.delMany(batch, call),
      onDeleted: (deleted) => {
        count += 1
        if (output === 'name') context.out(nameLine(context, displayKey(names.nameOf(deleted))))
      },
    }
    const progress = showProgress(context, () => `deleted ${pluralize(count, 'key')} so far`, 1_000)
    try {
      const named = keys.map((one) => ({ key: Buffer.from(names.storedKey(one)) }))
      if (prefix === undefined) await deleteKeys(named, deletion)
      else
        await deletePrefix(Buffer.from(names.storedKey(prefix)), {
          ...deletion,
          cache: keyLister(cache),
          listing: call,
          includes: () => true,
          includesLock: async (stored) => {
            const isRecord = await isOnceRecord(cache, stored, call)
            if (!isRecord) heldLocks += 1
            return isRecord
          },
        })
    } catch (error) {
      if (count === 0) throw error
      context.err(`${pluralize(count, 'key')} ${count === 1 ? 'was' : 'were'} deleted before this failed:\n`)
      throw new PartlyDoneError(error)
    } finally {
      progress.end()
    }
    if (heldLocks > 0)
      context.err(
        `kept ${pluralize(heldLocks, 'held lock')}; to force a lock's release, delete it by name: ${['quorate del NAME', ...databaseWords(options)].join(' ')}\n`,
      )
    const record = {
      deleted: count > 0,
      /** With several keys or `--prefix`: how many keys existed. */
      count,
    }
    if (output !== 'name')
      await printOne(context, options, { record, table: `deleted ${count}\n`, name: null })
    if (count === 0) await hintAtDatabases(context, cache, options, call)
    return count > 0 ? exitCodes.done : exitCodes.notFound
  }
  return withCache(context, options, work)
}

/** A key scan reports the record of `quorate lock --once` as a lock. Nobody holds that record, so it is deleted like any entry. */
async function isOnceRecord(cache: CliCache, key: Uint8Array, call: CallOptions): Promise<boolean> {
  const name = Buffer.from(key).toString()
  const entry = name.endsWith(':once') ? await cache.getEntry(name, call) : undefined
  return entry !== undefined && !isDecodedLock(entry.value)
}

/** Every client that `connect` returns has the low-level methods, although its public type hides them. */
const keyLister = (cache: CliCache): Pick<RawClient, 'scanKeys'> => cache as CliCache & RawClient
