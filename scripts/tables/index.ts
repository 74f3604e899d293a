// Every table that the documents take from the code, by the name in its marker. scripts/test/tables.test.ts compares them with the
// pages, and writes them for `npm run fix`.
import type { Project } from 'typescript/sync'
import { eventCodes } from '../../packages/server/src/log/event-codes.ts'
import { metricDescriptions } from '../../packages/server/src/metrics/metrics.ts'
import * as protocol from '../../packages/protocol/src/index.ts'
import { commands as redisCommands } from '../../packages/redis/src/dispatch/execute-command.ts'
import { commandTables, loadProgram, settingTables } from './flags.ts'
import { jsonSections } from './json.ts'
import { limitTables } from './limits.ts'
import { code, table } from './markdown.ts'
import { constantsOf, membersOf, tagOf, textOf, withSources } from './sources.ts'

export async function makeTables(): Promise<Record<string, string>> {
  const program = await loadProgram()
  const commandNames = program.commands.map((command) => command.name())
  return withSources((project) => ({
    ...settingTables(),
    ...limitTables(),
    ...commandTables(program),
    'checks of doctor': doctorChecks(project),
    'exit codes': exitCodes(project),
    'json fields': jsonSections(project, commandNames),
    'metrics of a node': metrics('node'),
    'metrics of a shard': metrics('shard'),
    'log events': logEvents(),
    'error codes': errorCodes(project),
    'reasons for OVERLOADED': table(
      ['reason', 'cause', 'what to do'],
      Object.entries(protocol.overloadReasons).map(([name, { cause, advice }]) => [
        code(name),
        cause,
        advice,
      ]),
    ),
    'redis commands': Object.keys(redisCommands)
      .toSorted()
      .map((name) => code(name.toUpperCase()))
      .join(', '),
    'frames from client to node': frames(project, 'clientFrameTypes'),
    'frames from node to client': frames(project, 'serverFrameTypes'),
    'frames between nodes': frames(project, 'peerFrameTypes'),
    'feature bits': featureBits(project),
  }))
}

function doctorChecks(project: Project): string {
  const checks = membersOf(project, 'packages/inspection/src/doctor/examine.ts', 'checks')
  return table(
    ['check', 'finds'],
    checks.map(({ name, comment }) => [code(name), comment]),
  )
}

function exitCodes(project: Project): string {
  const codes = membersOf(project, 'packages/cli/src/exit-code.ts', 'exitCodes')
  return table(
    ['code', 'meaning'],
    codes.map(({ value, comment }) => [value, comment]),
  )
}

/** The page says that each metric of a shard has the label `shard`. */
function metrics(of: 'node' | 'shard'): string {
  const rows = metricDescriptions
    .filter(({ labels }) => labels.includes('shard') === (of === 'shard'))
    .map(({ name, type, labels, help }) => {
      const others = labels.filter((label) => label !== 'shard')
      return [`${code(name)}${others.length === 0 ? '' : ` by ${others.map(code).join(', ')}`}`, type, help]
    })
  return table(['metric', 'type', 'meaning'], rows)
}

function logEvents(): string {
  const rows = Object.entries(eventCodes).map(([name, { level, means }]) => [code(name), level, means])
  return table(['code', 'level', 'meaning'], rows)
}

function errorCodes(project: Project): string {
  const rows = membersOf(project, 'packages/protocol/src/errors/errors.ts', 'errorCodes').map((error) => [
    code(error.name),
    tagOf(error, 'outcome', /^(?:not-done|unknown|either)$/),
    textOf(error),
    tagOf(error, 'do'),
  ])
  return table(['code', 'outcome', 'meaning', 'what to do'], rows)
}

function frames(project: Project, constant: string): string {
  const types = membersOf(project, 'packages/protocol/src/frame/types.ts', constant)
  return table(
    ['type', 'name', 'content'],
    types.map(({ value, name, comment }) => [value, name, comment]),
  )
}

function featureBits(project: Project): string {
  const file = 'packages/protocol/src/frame/version.ts'
  const features = constantsOf(project, file, 'FEATURE_')
  for (const name of Object.keys(protocol))
    if (name.startsWith('FEATURE_') && !features.some((feature) => feature.name === name))
      throw new Error(`${name} belongs in ${file}`)
  const rows = features.map((feature) => {
    const bit = Math.log2(Number(feature.value.replaceAll('_', '')))
    if (!Number.isInteger(bit)) throw new Error(`${feature.name} must be a power of two, written as a number`)
    return [
      String(bit),
      code(feature.name),
      tagOf(feature, 'sender', /^(?:node|client|both)$/),
      textOf(feature),
    ]
  })
  return table(['bit', 'name', 'sent by', 'meaning'], rows)
}
