// Decides which version a section has. The version is part of the stored format, and tells a follower the level of a log entry.
import type { CommandBody, Section, TransactionChange } from '../command/command.ts'
import type { LoggedEffect } from '../command/program.ts'
import { needsClassesLevel } from '../command/write-traits.ts'
import { SECTION_VERSION, SECTION_VERSION_CLASSES, SECTION_VERSION_VISIBILITY } from './section-kind.ts'

function hasClass(command: CommandBody | TransactionChange): boolean {
  if (command.op === 'transact') return command.changes.some(hasClass)
  return (command.op === 'set' || command.op === 'touch') && command.entryClass !== undefined
}

/** Returns the lowest version of a section that can hold the command. */
export function sectionVersionOf(command: CommandBody): number {
  if (command.visibleOnly === true) return SECTION_VERSION_VISIBILITY
  return hasClass(command) || needsClassesLevel(command) ? SECTION_VERSION_CLASSES : SECTION_VERSION
}

const isNewerEffect = (effect: LoggedEffect): boolean =>
  effect.op === 'flush' ||
  ((effect.op === 'put' || effect.op === 'splice') && effect.entryClass !== undefined) ||
  (effect.op === 'put' && effect.isCounted === true)

/** Returns the lowest version in which the section can be encoded. */
export function versionOfSection(section: Section): number {
  if (section.kind === 'commands' && section.commands.some(({ visibleOnly }) => visibleOnly))
    return SECTION_VERSION_VISIBILITY
  const isNewer =
    section.kind === 'commands'
      ? section.commands.some(
          (one) => one.predecessor !== undefined || sectionVersionOf(one) !== SECTION_VERSION,
        )
      : section.kind === 'stage'
        ? section.entries.some(({ entryClass }) => entryClass !== undefined)
        : section.kind === 'effects' && section.programs.some(({ effects }) => effects.some(isNewerEffect))
  return isNewer ? SECTION_VERSION_CLASSES : SECTION_VERSION
}
