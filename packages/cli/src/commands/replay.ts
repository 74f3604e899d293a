// `quorate replay`: runs a flight recording offline and compares the result with the recorded one.
//
// The command exits 0 if it reproduces the recorded state or failure, and 1 if not. It also reports whether the state in memory differed
// from the state that the disk yields. `-o json` prints the whole Raft state.
import { escapeText, pluralize, toJson } from '@quorate/inspection'
import { isError } from '@quorate/runtime'
import type { Replay, Recording } from '@quorate/node'
import { readFile } from 'node:fs/promises'
import { choiceOption } from '../usage/arguments.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes, UsageError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'

export const addReplay: AddCommand = (program, context, finish) => {
  program
    .command('replay')
    .argument('<file>', 'a flight recording: <data directory>/flight/*.flight')
    .description('replay a flight recording; exits 1 if it ends in a different state')
    .addHelpText(
      'after',
      examples(
        [
          'quorate replay flight/000003-000001-group-5.flight',
          'check that the replay reaches the recorded state',
        ],
        ['quorate replay FILE -o json', 'include the full Raft state'],
      ),
    )
    .addOption(choiceOption('-o, --output <format>', 'output format', ['table', 'json']).default('table'))
    .action(async (file: string, { output }: { output: 'table' | 'json' }) => {
      // Imported lazily, so that other commands do not load the server code.
      const { BadRecordingError, decodeRecording, replayRecording } = await import('@quorate/node')
      try {
        const recording = decodeRecording(await readFile(file))
        const replay = await replayRecording(recording)
        context.out(
          output === 'json'
            ? `${toJson(summary(recording, replay))}\n`
            : escapeText(formatReplay(recording, replay)),
        )
        finish(replay.same ? exitCodes.done : exitCodes.failed)
      } catch (error) {
        if (error instanceof BadRecordingError || isNotFound(error))
          throw new UsageError(`${file}: ${error.message}`)
        throw error
      }
    })
}

const isNotFound = (error: unknown): error is NodeJS.ErrnoException =>
  isError(error) && 'code' in error && (error.code === 'ENOENT' || error.code === 'EISDIR')

function summary(
  { reason, node, at, group, incarnation, machineMissing }: Recording,
  { core, machine, same }: Replay,
) {
  return {
    reason,
    node,
    at: new Date(at).toISOString(),
    group,
    incarnation,
    core,
    machine,
    machineMissing,
    same,
  }
}

function formatReplay(recording: Recording, { core, machine, same }: Replay): string {
  const { reason, node, at, group, incarnation, machineMissing } = recording
  const lines = [
    `group ${group}, replica ${incarnation} on ${node}, ${new Date(at).toISOString()}: ${reason}`,
    `core     ${pluralize(core.inputs, 'input')} -> ${coreEnd(core)}: ${verdict(core.same)}`,
    machine === null
      ? `machine  not recorded: ${machineMissing ?? ''}`
      : `machine  ${pluralize(machine.entries, 'entry')} -> ${machine.broken ?? `index ${machine.appliedIndex}, state ${machine.stateHash ?? ''}`}: ${verdict(machine.same)}`,
  ]
  if (machine !== null && !machine.asLive)
    lines.push('         the live state machine had a different state: it diverged in memory, not on disk')
  return `${[...lines, same ? 'same' : 'DIFFERENT'].join('\n')}\n`
}

const verdict = (equal: boolean): string => (equal ? 'matches the recording' : 'DIFFERS from the recording')

function coreEnd({ end, broken }: Replay['core']): string {
  if (end === null) return broken ?? ''
  return `${end.role.name} of term ${end.currentTerm}, committed ${end.commitIndex} of ${end.log.lastIndex}`
}
