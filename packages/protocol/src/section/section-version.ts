// Decides which sections have version 2, and turns such a section into one that older nodes and levels can read.
//
// A class only changes the order of eviction, so a write that loses its class is still right. A pin or a kept deadline is a promise, so a
// command that needs version 2 for one of these is refused instead. A command that loses its predecessor still follows it on its
// connection, and can overtake it only if the predecessor is refused or lost.
import assert from 'node:assert/strict'
import {
  type CommandBody,
  needsClassesLevel,
  type Section,
  type TransactionChange,
} from '../command/command.ts'
import type { LoggedEffect } from '../command/program.ts'
import { CommandCursor } from './command-cursor.ts'
import { CLASS_MASK } from './command-flags.ts'
import { FLAGS_OFFSET, NOT_AFTER_OFFSET, PREDECESSOR_OFFSET } from './draft-chunk.ts'
import { SECTION_VERSION, SECTION_VERSION_CLASSES, VERSION_AT } from './section-kind.ts'
import { changeBytes, FIRST_CHANGE_AT } from './transaction.ts'

function hasClass(command: CommandBody | TransactionChange): boolean {
  if (command.op === 'transact') return command.changes.some(hasClass)
  return (command.op === 'set' || command.op === 'touch') && command.entryClass !== undefined
}

/** Returns the lowest version of a section that can hold the command. */
export const sectionVersionOf = (command: CommandBody): number =>
  hasClass(command) || needsClassesLevel(command) ? SECTION_VERSION_CLASSES : SECTION_VERSION

const isNewerEffect = (effect: LoggedEffect): boolean =>
  effect.op === 'flush' ||
  ((effect.op === 'put' || effect.op === 'splice') && effect.entryClass !== undefined) ||
  (effect.op === 'put' && effect.isCounted === true)

/** Returns the lowest version in which the section can be encoded. */
export function versionOfSection(section: Section): number {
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

const cursor = new CommandCursor()

/** Changes a valid section of commands to version 1, in place. No command in it may need `ENTRY_CLASSES_LEVEL`. Returns its argument. */
export function removeClasses(section: Uint8Array): Uint8Array {
  const removeAt = (start: number): void => {
    section[start + FLAGS_OFFSET] = (section[start + FLAGS_OFFSET] ?? 0) & ~CLASS_MASK
  }
  cursor.attach(section)
  cursor.begin(0)
  while (cursor.next()) {
    assert(!cursor.needsClassesLevel, 'a command would lose more than its class')
    removeAt(cursor.at)
    section.fill(0, cursor.at + PREDECESSOR_OFFSET, cursor.at + NOT_AFTER_OFFSET)
    let start = cursor.valueAt + FIRST_CHANGE_AT
    for (const change of cursor.changes ?? []) {
      removeAt(start)
      start += changeBytes(change)
    }
  }
  cursor.attach()
  section[VERSION_AT] = SECTION_VERSION
  return section
}
