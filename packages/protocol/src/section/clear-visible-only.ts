// Lets the commands of a section run as in the previous release, for a node or a cluster that lacks `VISIBILITY_LEVEL`. Refusing them would
// stop every conditional write and every counter until the upgrade is finalized.
import { CommandCursor } from './command-cursor.ts'
import { VISIBLE_ONLY } from './command-flags.ts'
import { FLAGS_OFFSET } from './draft-chunk.ts'
import { SECTION_VERSION_CLASSES, VERSION_AT } from './section-kind.ts'

const cursor = new CommandCursor()

/** Removes `visibleOnly` from all commands of a valid section, in place, and gives the section version 2. */
export function clearVisibleOnly(section: Uint8Array): void {
  cursor.attach(section)
  cursor.begin(0)
  while (cursor.next()) {
    const at = cursor.at + FLAGS_OFFSET
    section[at] = cursor.view.getUint8(at) & ~VISIBLE_ONLY
  }
  cursor.attach()
  section[VERSION_AT] = SECTION_VERSION_CLASSES
}
