// `quorate token create | list | revoke`
//
// In `token list`, `not in the last 2 h` means that the most recently started node has run for two hours, and no node has seen the token.
// `unknown` means that a node is down, or does not know your token as `admin`.
import type { ClusterView, Right } from '@quorate/client'
import {
  type CallOptions,
  escapeLine,
  findOptionalTokens,
  humanDuration,
  type ListedNode,
  listNodes,
} from '@quorate/inspection'
import { rights } from '@quorate/protocol'
import { InvalidArgumentError, Option } from 'commander'
import { FIRST_TIMEOUT_MS } from '../backup/redis-settings.ts'
import { addClientOptions, type ClientOptions, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { addYes, type ConfirmOptions, confirmOrExitCode, requireAdmin } from '../operator/confirm.ts'
import { printList, printOne } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'

interface CreateOptions extends ClientOptions {
  readonly rights: readonly Right[]
  readonly prefix?: readonly string[]
}

export const addToken: AddCommand = (program, context, finish) => {
  const token = program
    .command('token')
    .description('manage the tokens that give clients access')
    .addHelpText(
      'after',
      examples([
        'quorate token create web --rights read,write',
        'create a client token for a cluster that runs with --tokens',
      ]),
    )
  // This command never prompts, because it is not destructive. It accepts --yes because scripts pass that to every command that changes the
  // cluster.
  addYes(addClientOptions(token.command('create <name>')))
    .description('create a token and print its secret, which cannot be shown again')
    .addOption(
      new Option(
        '--rights <list>',
        `any of ${rights.join(', ')}: read entries, write entries, change the cluster`,
      )
        .argParser(parseRights)
        .makeOptionMandatory(),
    )
    .option('--prefix <texts...>', 'limit the token to keys with these prefixes')
    .addHelpText(
      'after',
      examples(
        [
          'quorate token create web --rights read,write --prefix sessions:',
          'create a token that is limited to one key prefix',
        ],
        [
          'quorate token create me --rights admin --token-file /var/lib/quorate/admin-token',
          "create the first token; run this on a node's machine",
        ],
      ),
    )
    .action(async (name: string, options: CreateOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const { rights: given, prefix: prefixes = [] } = options
          const secret = await cache.admin.createToken(name, { rights: given, prefixes }, call)
          const record = { name, secret, rights: given, prefixes }
          /** @json token create */
          await printOne(context, options, { record, table: `${secret}\n`, name })
          await warnOfOptionalTokens(context, cache, call)
          return exitCodes.done
        }),
      )
    })
  addClientOptions(token.command('list'))
    .description('list the tokens and their last use, without secrets')
    .action(async (options: ClientOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const view = await cache.admin.view(call)
          requireAdmin(view)
          // The last-used times are best effort, so list the tokens even if the status request fails.
          const nodes = listNodes(await cache.status(call).catch(() => []))
          await show(context, options, view, nodes)
          return exitCodes.done
        }),
      )
    })
  addYes(addClientOptions(token.command('revoke <names...>')))
    .description('revoke tokens; their connections close within a second')
    .action(async (names: readonly string[], options: ClientOptions & ConfirmOptions) => {
      finish(await revoke(context, options, names))
    })
}

/** The token exists already, so a node that does not answer must neither fail the command nor delay it for long. */
async function warnOfOptionalTokens(context: CliContext, cache: CliCache, call: CallOptions): Promise<void> {
  const reports = await cache
    .status({ ...call, timeout: Math.min(FIRST_TIMEOUT_MS, call.timeout) })
    .catch(() => [])
  for (const finding of findOptionalTokens(listNodes(reports)))
    context.err(`warning: ${finding.what}, so ${finding.means}; ${finding.do}\n`)
}

/** @json token revoke */
function revoke(
  context: CliContext,
  options: ClientOptions & ConfirmOptions,
  names: readonly string[],
): Promise<ExitCode> {
  return withCache(context, options, async ({ admin }, call) => {
    const view = await admin.view(call)
    requireAdmin(view)
    const { tokens = [] } = view
    const unknown = names.find((name) => !tokens.some((token) => token.name === name))
    if (unknown !== undefined) throw new UsageError(`unknown token ${unknown}`, `quorate token list`)
    if (options.output === 'table') context.err(`clients using ${names.join(', ')} will lose access\n`)
    const refused = await confirmOrExitCode(context, options)
    if (refused !== null) return refused
    const after = await admin.apply({ tokens: { revoke: names } }, call)
    const record = { revoked: names, tokens: after.tokens ?? [] }
    await printOne(context, options, { record, table: 'done\n', name: names.join(' ') })
    return exitCodes.done
  })
}

/** @json token list */
function show(
  context: CliContext,
  options: ClientOptions,
  { tokens = [] }: ClusterView,
  nodes: readonly ListedNode[],
): Promise<void> {
  const records = tokens.map((token) => ({ ...token, ...useOf(token.name, nodes) }))
  return printList(context, options, {
    records,
    names: tokens.map(({ name }) => name),
    table: () =>
      formatTable([
        ['TOKEN', 'RIGHTS', 'LAST USED', 'KEYS'],
        ...records.map(({ name, rights: given, prefixes, ...use }) => [
          name,
          given.join(','),
          lastUse(use),
          prefixes.length === 0 ? 'all' : prefixes.map((prefix) => `${escapeLine(prefix)}*`).join(' '),
        ]),
      ]),
  })
}

function lastUse({ usedMsAgo, knownMs }: TokenUse): string {
  if (usedMsAgo !== null) return `${humanDuration(usedMsAgo)} ago`
  return knownMs === null ? 'unknown' : `not in the last ${humanDuration(knownMs)}`
}

function parseRights(text: string): Right[] {
  const words = text
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((word) => word !== '')
  return words.map((word) => {
    const right = rights.find((one) => one === word)
    if (right === undefined) throw new InvalidArgumentError(`Valid rights are ${rights.join(', ')}.`)
    return right
  })
}

interface TokenUse {
  /** Null if no node has seen the token. */
  readonly usedMsAgo: number | null
  /** How long all nodes have been tracking token use; null if a node does not report it. */
  readonly knownMs: number | null
}

/**
 * Merges the nodes' reports on a token's last use. Each node tracks usage only since it started, and reports it only to callers with the
 * `admin` right.
 */
function useOf(name: string, nodes: readonly ListedNode[]): TokenUse {
  const reported = nodes.map((node) => ('tokens' in node ? node.tokens : undefined))
  const uses = reported.flatMap((one) => one?.used.filter((use) => use.name === name) ?? [])
  const known = reported.map((one) => one?.knownMs ?? Number.NaN)
  return {
    usedMsAgo: uses.length === 0 ? null : Math.min(...uses.map(({ usedMsAgo }) => usedMsAgo)),
    knownMs: known.length === 0 || known.some(Number.isNaN) ? null : Math.min(...known),
  }
}
