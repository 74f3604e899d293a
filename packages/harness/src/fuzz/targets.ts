// The list of all fuzz targets.
import { backupTarget } from './backup-files.ts'
import { framesTarget } from './frames-target.ts'
import { csvTarget, jsonLinesTarget } from './import-files.ts'
import { programsTarget } from './programs-target.ts'
import { commandsTarget, respTarget, scriptsTarget } from './redis-targets.ts'
import type { FuzzTarget } from './target.ts'

export const targets: readonly FuzzTarget[] = [
  respTarget,
  commandsTarget,
  scriptsTarget,
  programsTarget,
  framesTarget,
  backupTarget,
  jsonLinesTarget,
  csvTarget,
]
