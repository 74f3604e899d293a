// Reads from INFO the changes of the source that tracking does not report.
import type { Database } from '../database.ts'
import { nullForKeyError } from '../resp.ts'
import { databasesIn, type Info, numberIn } from '../server-info.ts'

export interface SourceActivity {
  /** False if the source keeps its statistics of commands to itself. The next three figures are 0 then. */
  readonly hasStatistics: boolean
  /** The calls of all commands that can change a stream. */
  readonly streamCalls: number
  /** XGROUP CREATE can create a stream without any report. */
  readonly groupCreations: number
  readonly swaps: number
  /** The fields of hashes that have expired. This and the next two figures are NaN if the source cannot tell, so no comparison holds. */
  readonly fieldExpiries: number
  /** The changes since the last save. Expiry does not count. */
  readonly writes: number
  /** It changes with each save. */
  readonly savedAt: number
  /** The databases that hold keys. */
  readonly databases: readonly number[]
}

const PREFIX = 'cmdstat_'
/** It names the reads, so that a command of a later Redis counts as a change. */
const STREAM_CHANGE = /^x(?!info|len$|pending$|range$|read$|revrange$)/
/** Redis 6 does not count subcommands. */
const GROUP_CREATION = /^xgroup(?:\|create)?$/

export async function readActivity(source: Database): Promise<SourceActivity> {
  const read = async (section: string): Promise<Info[]> =>
    (await source.info(section).catch(nullForKeyError)) ?? []
  const [commands, stats, saves, keyspaces] = await Promise.all([
    read('commandstats'),
    read('stats'),
    read('persistence'),
    read('keyspace'),
  ])
  const rows = commands.flatMap((info) => [...info]).filter(([field]) => field.startsWith(PREFIX))
  const callsOf = (name: RegExp): number =>
    sumOf(
      rows
        .filter(([field]) => name.test(field.slice(PREFIX.length)))
        .map(([, value]) => (numberIn(value, 'calls') ?? 0) - (numberIn(value, 'failed_calls') ?? 0)),
    )
  // A node of Quorate counts only for itself, and a replica gets its primary's expiries as deletions.
  const figureOf = (infos: readonly Info[], field: (info: Info) => string | undefined): number =>
    infos.length === 0 || source.isQuorate || source.isReplica
      ? Number.NaN
      : sumOf(infos.map(field).map(Number))
  return {
    hasStatistics: rows.length > 0,
    streamCalls: callsOf(STREAM_CHANGE),
    groupCreations: callsOf(GROUP_CREATION),
    swaps: callsOf(/^swapdb$/),
    // Valkey has its own name, and a server with neither has no such fields.
    fieldExpiries: figureOf(
      stats,
      (info) => info.get('expired_subkeys') ?? info.get('expired_fields') ?? '0',
    ),
    writes: figureOf(saves, (info) => info.get('rdb_changes_since_last_save')),
    savedAt: figureOf(saves, (info) => info.get('rdb_last_save_time')),
    databases: databasesIn(keyspaces),
  }
}

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, one) => sum + one, 0)
