// `quorate serve`: runs one cluster node in this process.
import type { Command } from 'commander'
import type { ServeFlags } from '@quorate/server'
import { effectiveSettings, checkRequired } from '../config/effective.ts'
import type { AddCommand } from '../context.ts'
import { examples } from '../usage/help.ts'
import { checkServeSettings } from '../serve/check-settings.ts'
import { addServeOptions, serveSettings } from '../serve/options.ts'

export const addServe: AddCommand = (program, context, finish) => {
  addServeOptions(program.command('serve'))
    .description('run one node until SIGTERM; logs one line per event on stderr')
    .addHelpText(
      'after',
      examples(
        [
          'quorate serve --id n1 --data /var/lib/quorate --listen 127.0.0.1:7400 --peer-listen 127.0.0.1:7500 --bootstrap n1=127.0.0.1:7500',
          'start a single-node cluster',
        ],
        [
          'quorate serve --config /etc/quorate.yaml --log-level warn',
          'read settings from a file and override the log level',
        ],
        [
          'quorate config print serve --config /etc/quorate.yaml',
          'show the effective settings and their sources',
        ],
      ),
    )
    .action(async (_: object, command: Command) => {
      const effective = await effectiveSettings(command, serveSettings)
      checkRequired(effective)
      checkServeSettings(effective)
      // Imported lazily, so that commands such as `get` start quickly without loading the server or the database.
      const { startServer } = await import('../serve/start-server.ts')
      // The cast is safe because `checkRequired` has verified the required settings, and each setting's parser produces the matching type.
      finish(await startServer(effective.values as unknown as ServeFlags, context))
    })
}
