// `quorate rebalance plan|apply|status|pause|resume|cancel|set`
import { readFileSync } from 'node:fs'
import type { ClusterView, MoveView, PlanChange } from '@quorate/client'
import type { CallOptions } from '@quorate/inspection'
import { leaderPolicies } from '@quorate/protocol'
import { decodeText, messageOf } from '@quorate/runtime'
import { type Command, Option } from 'commander'
import { integerBetween, parseBytes, parseCopies, parseRate } from '../usage/arguments.ts'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printOne } from '../terminal/output.ts'
import {
  addChangeOptions,
  changeCluster,
  type ChangeOptions,
  explainMoves,
  printPlan,
  type ClusterChangeRequest,
} from '../operator/change.ts'
import { explainCancel } from '../operator/cancel.ts'
import { printFinalState, waitForMoves } from '../operator/follow.ts'
import { hasPendingMoves, type OperatorOverview, fetchOverview } from '../operator/overview.ts'
import { resolveNode, parseMove } from '../operator/names.ts'
import { parsePreference } from '../operator/preferred-leaders.ts'
import { explainSlots } from '../operator/slots.ts'
import { suggestedMoves } from '../operator/suggest.ts'
import { statusTable } from '../operator/status-table.ts'
import { suggestSlots } from '../operator/sample-load.ts'

type ManualMove = NonNullable<PlanChange['moves']>[number]

interface MoveOptions {
  readonly move: readonly ManualMove[]
}

export const addRebalance: AddCommand = (program, context, finish) => {
  const group = program
    .command('rebalance')
    .description('plan and control replica moves')
    .addHelpText('after', examples(['quorate rebalance status --watch', 'follow running and planned moves']))
  addPlan(group, context, finish)
  addApply(group, context, finish)
  addClientOptions(group.command('status'))
    .description('show the settings of the cluster, its nodes and its moves')
    .option('--watch', 'show progress until the moves are done')
    .action(async (options: ClientOptions & { readonly watch?: true }) => {
      finish(await showStatus(context, options))
    })
  addSet(group, context, finish)
  const simple: readonly (readonly [string, string, (before: OperatorOverview) => ClusterChangeRequest])[] = [
    [
      'pause',
      'stop starting new moves; running moves will finish',
      () => ({
        change: { paused: true },
        explain: () => ['no new moves will start until you run "quorate rebalance resume"'],
        skipsConfirmation: true,
      }),
    ],
    ['resume', 'let moves start again', () => ({ change: { paused: false } })],
    [
      'cancel',
      'cancel manually requested moves, rolling back running ones if possible',
      (before) => ({ change: { moves: [] }, explain: (after) => explainCancel(before.view, after.view) }),
    ],
  ]
  for (const [name, description, buildRequest] of simple)
    addChangeOptions(group.command(name))
      .description(description)
      .action(async (options: ChangeOptions) => {
        finish(await changeCluster(context, options, buildRequest))
      })
}

function addMoveOption(command: Command): Command {
  return command.addOption(
    new Option('--move <shard=nodes>', 'put a shard on these nodes, for example 3=n1,n2,n4; repeatable')
      .default([], 'none')
      .argParser((text: string, before: readonly ManualMove[]) => [...before, parseMove(text)]),
  )
}

const addPlan: AddCommand = (group, context, finish) => {
  addMoveOption(addClientOptions(group.command('plan')))
    .description('show the moves that the cluster needs; exits 10 if there are any')
    .addHelpText(
      'after',
      examples(
        ['quorate rebalance plan', 'list the proposed moves'],
        ['quorate rebalance plan -o json > plan.json', 'save a plan to review and apply later'],
        ['quorate rebalance plan --move 3=n1,n2,n4', 'preview moving shard 3 to n1, n2 and n4'],
      ),
    )
    .action(async (options: ClientOptions & MoveOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const before = await fetchOverview(cache, call)
          const { change, explain } = await buildMoveRequest(context, before, options, cache, call)
          const planned = await cache.admin.plan(change, call)
          const after = {
            ...before,
            view: options.move.length > 0 ? planned : withReasonsOf(before.view, planned),
          }
          await printPlan(context, options, after, change, explain(after))
          return hasPendingMoves(after.view) ? exitCodes.changes : exitCodes.done
        }),
      )
    })
}

/** The preview calls every move `ordered`, because a plan lists the moves as orders. The cluster has proposed them for its own reasons. */
function withReasonsOf({ next, possible }: ClusterView, planned: ClusterView): ClusterView {
  const reasons = new Map([...next, ...possible].map(({ group, why }) => [group, why]))
  const explained = (move: MoveView): MoveView => ({ ...move, why: reasons.get(move.group) ?? move.why })
  return { ...planned, next: planned.next.map((move) => (move.why === 'ordered' ? explained(move) : move)) }
}

interface ProposedChange {
  readonly change: PlanChange
  readonly explain: (after: OperatorOverview) => readonly string[]
}

/**
 * Returns the moves given with `--move`, or else the moves that the cluster needs. Slot moves are only suggested once all replicas are in
 * place.
 */
async function buildMoveRequest(
  context: CliContext,
  before: OperatorOverview,
  options: MoveOptions,
  cache: CliCache,
  call: CallOptions,
): Promise<ProposedChange> {
  const change = movesFor(before, options)
  const { underWay, paused, slots } = before.view
  const isSettled = change.moves === undefined && underWay.length === 0 && !paused && (slots?.left ?? 0) === 0
  const suggestion = isSettled ? await suggestSlots(context, before, cache, call) : null
  if (suggestion === null) return { change, explain: explainMoves }
  return { change: suggestion.change, explain: ({ view }) => [suggestion.why, ...explainSlots(view)] }
}

/** Returns the moves given with `--move`, or else the replica moves that the cluster needs. */
function movesFor({ view }: OperatorOverview, { move }: MoveOptions): PlanChange {
  if (move.length === 0) {
    const moves = view.replaceAfterMs > 0 ? view.next.map(toManualMove) : suggestedMoves(view)
    // Omit an empty list, because it would cancel the moves in progress.
    return moves.length === 0 ? {} : { moves }
  }
  return {
    moves: move.map(({ group, nodes }) => ({
      group,
      nodes: nodes.map((name) => resolveNode(view, name).name),
    })),
  }
}

const explainSlotMoves = ({ view }: OperatorOverview): string[] => explainSlots(view)

const toManualMove = ({ group, nodes }: MoveView): ManualMove => ({ group, nodes })

const addApply: AddCommand = (group, context, finish) => {
  addMoveOption(addChangeOptions(group.command('apply [plan]')))
    .description('apply a saved plan, or the current plan if none is given')
    .addHelpText(
      'after',
      examples(
        [
          'quorate rebalance apply plan.json',
          'apply a plan saved by "rebalance plan -o json"; - is standard input',
        ],
        [
          'quorate rebalance apply --move 3=n1,n2,n4 --wait',
          'move one shard and wait for the move to finish',
        ],
      ),
    )
    .action(async (file: string | undefined, options: ChangeOptions & MoveOptions) => {
      finish(
        await changeCluster(context, options, (before, cache, call) => {
          if (file !== undefined && options.move.length > 0)
            throw new UsageError('specify a plan file or --move, not both')
          if (file === undefined) return buildMoveRequest(context, before, options, cache, call)
          const plan = readPlan(file)
          return { ...plan, explain: plan.change.shards === undefined ? explainMoves : explainSlotMoves }
        }),
      )
    })
}

const addSet: AddCommand = (group, context, finish) => {
  addChangeOptions(group.command('set'))
    .description('change settings of the whole cluster')
    .addOption(
      new Option(
        '--copies <count>',
        'copies of each shard: 1, 3 or 5; three survive the loss of one node',
      ).argParser(parseCopies),
    )
    .addOption(
      new Option('--moves-at-once <count>', 'how many shards may move at the same time').argParser(
        integerBetween(1, 64),
      ),
    )
    .addOption(
      new Option(
        '--bytes-per-second <rate>',
        'rate limit per node for copying replicas, for example 50MB; 0: no limit',
      ).argParser(parseRate),
    )
    .addOption(
      new Option(
        '--max-bytes <size>',
        'size above which the cluster evicts entries, for example 4GiB; 0: no limit',
      ).argParser(parseBytes),
    )
    .addOption(
      new Option(
        '--leaders <where>',
        'leader placement; auto: on one node (most efficient) until it is busy; even: spread evenly; together: always on one node',
      ).choices([...leaderPolicies]),
    )
    .option(
      '--prefer-leaders <label>',
      'nodes with this label lead whenever they can, for example zone=a; none: no preference',
    )
    .action(async (options: ChangeOptions & Settings) => {
      const { copies, movesAtOnce, bytesPerSecond, maxBytes, leaders, preferLeaders } = options
      const change = {
        ...(copies === undefined ? {} : { copies }),
        ...(movesAtOnce === undefined ? {} : { movesAtOnce }),
        ...(bytesPerSecond === undefined ? {} : { bytesPerSecond }),
        ...(maxBytes === undefined ? {} : { maxBytes }),
        ...(leaders === undefined ? {} : { leaders }),
      }
      finish(
        await changeCluster(context, options, ({ view }) => {
          if (preferLeaders !== undefined)
            return { change: { ...change, preferLeaders: parsePreference(preferLeaders, view) } }
          if (Object.keys(change).length === 0)
            throw new UsageError(
              'no setting specified',
              'see "quorate rebalance set --help" for the available settings',
            )
          return { change }
        }),
      )
    })
}

type Settings = Pick<PlanChange, 'copies' | 'movesAtOnce' | 'bytesPerSecond' | 'maxBytes' | 'leaders'> & {
  readonly preferLeaders?: string
}

/** @json rebalance, node, shard */
function showStatus(
  context: CliContext,
  options: ClientOptions & { readonly watch?: true },
): Promise<ExitCode> {
  return withCache(context, options, async (cache, call) => {
    const before = await fetchOverview(cache, call)
    const end = options.watch ? await waitForMoves(context, options, cache, call, before) : null
    if (end?.view === null || (end !== null && options.output === 'jsonl')) return end.code
    const overview = end === null ? before : await fetchOverview(cache, call)
    const record = { ...overview.view }
    const table = statusTable(overview, useStdoutColor(context, options))
    if (end === null) await printOne(context, options, { record, table, name: null })
    else await printFinalState(context, options, end, { record, table, name: null })
    return end?.code ?? exitCodes.done
  })
}

interface PlanFile {
  readonly change: PlanChange
  readonly basis: string
}

const planFileHint = 'create a plan with: quorate rebalance plan -o json > plan.json'

/**
 * Reads a plan printed by `rebalance plan -o json`, from a file or from standard input (`-`). The content of the change is validated by the
 * cluster.
 * @throws UsageError
 */
function readPlan(name: string): PlanFile {
  const { change, basis } = fieldsOf(name)
  if (typeof change === 'object' && change !== null && typeof basis === 'string') return { change, basis }
  throw new UsageError(`${name} is not a rebalance plan`, planFileHint)
}

function fieldsOf(name: string): Readonly<Record<string, unknown>> {
  let text: string
  try {
    text = decodeText(readFileSync(name === '-' ? 0 : name))
  } catch (error) {
    throw new UsageError(`cannot read the plan: ${messageOf(error)}`, planFileHint)
  }
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
  } catch (error) {
    throw new UsageError(`${name} is not JSON: ${messageOf(error)}`, planFileHint)
  }
}
