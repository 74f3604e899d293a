// The common flow of every change to the cluster plan: fetch the state, explain the effect, prompt for confirmation, apply the change, and
// optionally wait.
import type { ClusterView, PlanChange } from '@quorate/client'
import {
  type CallOptions,
  escapeLine,
  explainAwaited,
  explainSkips,
  labelText,
  pluralize,
} from '@quorate/inspection'
import { QuorateError } from '@quorate/protocol'
import type { Command } from 'commander'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import type { CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, PartlyDoneError } from '../exit-code.ts'
import { printOne } from '../terminal/output.ts'
import { addYes, type ConfirmOptions, confirmOrExitCode, requireAdmin } from './confirm.ts'
import { diskWarnings } from './capacity.ts'
import { explainEvictions } from './evictions.ts'
import { printFinalState, waitForMoves } from './follow.ts'
import { reportedHosts } from './hosts.ts'
import { hasPendingMoves, type OperatorOverview, fetchOverview, moveTable, summaryOf } from './overview.ts'
import { explainPreference } from './preferred-leaders.ts'
import { slotTable } from './slots.ts'
import { suggestedMoves } from './suggest.ts'

const NO_MOVES = 'nothing will move'

export interface ChangeOptions extends ClientOptions, ConfirmOptions {
  readonly dryRun?: true
  readonly wait?: true
}

export interface ClusterChangeRequest {
  readonly change: PlanChange
  /** Identifies the cluster state that a saved plan was based on. The change is refused if the state has changed since. */
  readonly basis?: string
  /** Returns sentences that explain the effect of the change. `after` is a preview of the cluster, including the resulting moves. */
  readonly explain?: (after: OperatorOverview) => readonly string[]
  /** Skips the confirmation prompt, for changes that move nothing and can be undone immediately. */
  readonly skipsConfirmation?: boolean
  /** Makes the cluster standalone although its databases hold keys. */
  readonly force?: boolean
  /** The text that `-o name` prints. */
  readonly name?: string
}

export function addChangeOptions(command: Command): Command {
  return addYes(addClientOptions(command))
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .option(
      '--wait',
      'wait for the moves; exits 1 unless the change is complete; Ctrl-C only stops the waiting',
    )
}

/** @json rebalance, node, shard */
export function changeCluster(
  context: CliContext,
  options: ChangeOptions,
  buildRequest: (
    before: OperatorOverview,
    cache: CliCache,
    call: CallOptions,
  ) => ClusterChangeRequest | Promise<ClusterChangeRequest>,
): Promise<ExitCode> {
  return withCache(context, options, async (cache, call) => {
    const before = await fetchOverview(cache, call)
    const {
      change,
      basis,
      skipsConfirmation = false,
      name = null,
      force,
      ...request
    } = await buildRequest(before, cache, call)
    const condition = basis === undefined ? {} : { basis }
    const forced = force === true ? { ...call, force } : call
    const after = { ...before, view: await cache.admin.plan(change, forced) }
    if (basis !== undefined && basis !== after.view.basis)
      throw new QuorateError('STALE', 'not-done', 'the cluster has changed since that plan was made', {
        hint: 'create a new plan with: quorate rebalance plan -o json',
      })
    const isNew = change.moves !== undefined || differs(before.view, after.view)
    const preference = explainPreference(before.view, after.view)
    const explained = request.explain?.(after) ?? [
      ...preference,
      // Leaders may move although no copy does.
      ...explainMoves(after).filter((sentence) => preference.length === 0 || sentence !== NO_MOVES),
      ...explainManualMoves(after.view),
    ]
    const sentences = explained.map(escapeLine)
    if (options.dryRun) {
      await printPlan(context, options, after, change, sentences)
      return isNew || hasPendingMoves(after.view) ? exitCodes.changes : exitCodes.done
    }
    requireAdmin(before.view)
    if (options.output === 'table') context.err(formatEffects(after, change, sentences))
    const refused = isNew && !skipsConfirmation ? await confirmOrExitCode(context, options) : null
    if (refused !== null) return refused
    // If the change is already in effect, do not apply it again, but still honour `--wait`.
    const changed = isNew ? await cache.admin.apply(change, { ...forced, ...condition }) : before.view
    const order = { change, view: changed, hosts: reportedHosts(before.nodes, cache.shardMap()) }
    const end = options.wait
      ? await waitForMoves(context, options, cache, call, { sizes: before.sizes, order }).catch(
          (error: unknown) => {
            throw isNew ? new PartlyDoneError(error) : error
          },
        )
      : null
    const { view, code } = end ?? { view: changed, code: exitCodes.done }
    const { forecast } = after.view
    if (view === null) return code
    const record = { ...(forecast !== undefined && { forecast }), ...view }
    const table = formatResult(view, isNew, code)
    await (end === null
      ? printOne(context, options, { record, table, name })
      : printFinalState(context, options, end, { record, table, name }))
    return code
  })
}

/**
 * Prints a preview of the change. `rebalance apply` accepts this JSON.
 * @json rebalance plan, --dry-run
 */
export async function printPlan(
  context: CliContext,
  options: ClientOptions,
  after: OperatorOverview,
  change: PlanChange,
  sentences: readonly string[],
): Promise<void> {
  const lines = formatEffects(after, change, sentences)
  const color = useStdoutColor(context, options)
  await printOne(context, options, {
    record: {
      /** The change, in the form that `cache.admin.apply` takes. */
      change,
      ...after.view,
      /** Sentences about disks that are too small for the change. */
      warnings: diskWarnings(after, change),
    },
    table: [moveTable(after, color), slotTable(after.view, color), lines].join(''),
    name: null,
  })
}

/** Adds the evictions, the skipped nodes and the warnings here, so that no command can leave them out. */
const formatEffects = (after: OperatorOverview, change: PlanChange, sentences: readonly string[]): string =>
  [
    ...explainEvictions(after.view),
    ...sentences,
    ...explainSkips(after.view).map(escapeLine),
    ...diskWarnings(after, change).map((warning) => `warning: ${escapeLine(warning)}`),
  ]
    .map((sentence) => `${sentence}\n`)
    .join('')

export function explainMoves({ view, sizes }: OperatorOverview): string[] {
  const { next, paused, slots, waits, awaitedNodes } = view
  const slotsLeft = slots?.left ?? 0
  const parts = [
    summaryOf(next, sizes) ?? [],
    slotsLeft === 0 ? [] : `${pluralize(slotsLeft, 'slot')} will move to other shards`,
  ].flat()
  const allMovesWait = parts.length === 0 && awaitedNodes !== undefined
  if (allMovesWait)
    parts.push(
      `replicas will move once ${awaitedNodes.join(', ')} ${awaitedNodes.length === 1 ? 'is' : 'are'} ready`,
    )
  else if (waits === null) parts.push(...explainAwaited(view).map((sentence) => `further ${sentence}`))
  const summary = parts.join('; ') || NO_MOVES
  if (paused) return [parts.length === 0 ? summary : `${summary}, after "quorate rebalance resume"`]
  return waits === null || allMovesWait ? [summary] : [summary, `some moves are blocked: ${waits}`]
}

/** Points out moves that the change calls for but that will not happen, because `--replace-after 0` disables automatic replica moves. */
function explainManualMoves(view: ClusterView): string[] {
  const moves = view.next.length > 0 ? [] : suggestedMoves(view)
  if (moves.length === 0) return []
  return [
    `${pluralize(moves.length, 'shard')} could be moved, but --replace-after 0 disables automatic moves; see "quorate rebalance plan"`,
  ]
}

/** Returns whether the operator settings or the resulting planned moves differ. */
function differs(before: ClusterView, after: ClusterView): boolean {
  return settingsIn(before) !== settingsIn(after)
}

const settingsIn = ({
  copies,
  paused,
  movesAtOnce,
  bytesPerSecond,
  leaders,
  preferLeaders = {},
  maxBytes,
  nodes,
  next,
  slots,
  redis,
}: ClusterView): string =>
  JSON.stringify([
    [copies, paused, movesAtOnce, bytesPerSecond, leaders, labelText(preferLeaders), maxBytes, redis],
    nodes.map(({ drained, labels }) => [drained, labelText(labels)]),
    next.map((move) => [move.group, move.nodes]),
    slots?.maxPauseMs,
    slots?.shards.map(({ shard, state, weight, slotsPlanned }) => [shard, state, weight, slotsPlanned]),
  ])

function formatResult(view: ClusterView, isNew: boolean, code: ExitCode): string {
  if (code !== exitCodes.done) return ''
  const { underWay, next, slots, waits, paused, nodes, awaitedNodes } = view
  const moves = underWay.length + next.length
  const left = [
    ...(moves === 0 ? [] : [pluralize(moves, 'move')]),
    ...(slots === undefined || slots.left === 0 ? [] : [pluralize(slots.left, 'slot')]),
  ]
  const pending = [...(left.length === 0 ? [] : [`${left.join(' and ')} pending`]), ...explainAwaited(view)]
  const skipped = nodes.filter((node) => node.skipped !== undefined).map(({ name }) => name)
  const parts = [
    isNew ? 'done' : 'nothing to change',
    ...(skipped.length === 0 ? [] : [`moves to ${skipped.join(', ')} are skipped`]),
    ...(waits === null || paused || awaitedNodes !== undefined ? [] : [`moves are blocked: ${waits}`]),
    ...(pending.length === 0 ? [] : [`${pending.join('; ')}: quorate rebalance status --watch`]),
  ]
  return `${escapeLine(parts.join('; '))}\n`
}
