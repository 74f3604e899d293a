// `quorate config print`: prints the effective settings and the source of each.
import type { Command } from 'commander'
import { formatValue } from '@quorate/inspection'
import { exposureOf } from '@quorate/server'
import { mayBeKey } from '@quorate/transport'
import { addOutputOption, type OutputOptions, reportFailure } from '../connection/client-options.ts'
import { type EffectiveConfig, effectiveSettings, type EffectiveSetting } from '../config/effective.ts'
import { addSettings } from '../config/setting.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { devSettings } from '../dev/options.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printList } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'
import { checkServeSettings } from '../serve/check-settings.ts'
import { serveSettings } from '../serve/options.ts'

export const addConfig: AddCommand = (program, context, finish) => {
  const print = program
    .command('config')
    .description('show the effective settings')
    .command('print')
    .description('print each effective setting with its source; fails if settings contradict each other')
  const subjects = [
    { name: 'serve', settings: serveSettings, isDefault: true },
    { name: 'dev', settings: devSettings, isDefault: false },
  ]
  for (const { name, settings, isDefault } of subjects)
    addOutputOption(addSettings(print.command(name, { isDefault }), settings))
      .description(
        `print the effective settings of "quorate ${name}" with their sources; takes the same flags`,
      )
      .addHelpText(
        'after',
        examples(
          [
            `quorate config print ${name} --config quorate.yaml`,
            'show the settings from the file and the environment',
          ],
          [`quorate config print ${name} -o json`, 'print the settings as JSON'],
        ),
      )
      .action(async (options: OutputOptions, command: Command) => {
        finish(
          await reportFailure(context, options, async () => {
            const effective = await effectiveSettings(command, settings)
            if (name === 'serve') await checkAsServeDoes(effective)
            await show(context, options, effective)
            return exitCodes.done
          }),
        )
      })
}

async function checkAsServeDoes(effective: EffectiveConfig): Promise<void> {
  checkServeSettings(effective)
  // Imported lazily, so that other commands start without loading the node.
  const { rejectExposedAddresses } = await import('@quorate/node')
  rejectExposedAddresses(exposureOf(effective.values))
}

/** @json config print */
async function show(context: CliContext, options: OutputOptions, { all }: EffectiveConfig): Promise<void> {
  const shown = all.filter(({ setting, value }) => !setting.hidden || value !== undefined).map(withoutKey)
  await printList(context, options, {
    records: shown.map(({ setting, value, source }) => ({
      setting: setting.path,
      value: value ?? null,
      source,
    })),
    names: shown.map(({ setting }) => setting.path),
    table: () =>
      formatTable([
        ['SETTING', 'VALUE', 'SOURCE'],
        ...shown.map((one) => [one.setting.path, textOf(one), sourceOf(one)]),
      ]),
  })
}

/** A TLS setting may hold the content of a file instead of its path, and any of these files may include the private key. */
function withoutKey(one: EffectiveSetting): EffectiveSetting {
  const { setting, value } = one
  const isSecret = setting.path.startsWith('tls.') && typeof value === 'string' && mayBeKey(value)
  return isSecret ? { ...one, value: '(not shown)' } : one
}

/** Formats a value as a user would type it. */
function textOf({ setting, value }: EffectiveSetting): string {
  if (value === undefined) return setting.required ? '(required)' : (setting.newClusterDefault ?? '-')
  if (!Array.isArray(value)) return formatValue(value)
  return value
    .map((part: unknown) => (isNamed(part) ? `${part.name}=${part.address}` : String(part)))
    .join(',')
}

function sourceOf({ setting, value, source }: EffectiveSetting): string {
  return value === undefined && setting.newClusterDefault !== undefined ? 'default of a new cluster' : source
}

function isNamed(part: unknown): part is { readonly name: string; readonly address: string } {
  return typeof part === 'object' && part !== null && 'name' in part && 'address' in part
}
