// The list of all fuzz targets.
//
// One input in ten may be large: long runs of digits, deep nesting, 200,000 keys in a command. Besides staying within caps.ts, the targets
// must do this:
// - `resp`, `commands` and `scripts` connect to the Redis port of an empty node, with pipelines and MULTI. The replies must be well-formed
//   and complete, with documented error codes.
// - `programs` sends the body of a program or a bundle to a leader. Each reply must decode, and report no unexpected exception.
// - `frames` connects to a node's client port. The node must go on or close the connection, and the decoder may throw only
//   `BadFrameError`.
// - `backup` gives `restore --check` a file, mostly with valid checksums. The command must succeed, or its error must have a hint or name
//   the backup.
// - `jsonl` and `csv` give `import --check` a file. The command must succeed, or its error must have a hint or name the line.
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
