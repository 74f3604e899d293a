// `quorate certificate authority | node`: creates certificates for a cluster that does not have a CA yet.
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { type Command, Option } from 'commander'
import { integerBetween, parseDirectory, parseNodeName } from '../usage/arguments.ts'
import { reportFailure } from '../connection/client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'

const CA_VALIDITY_DAYS = 3_650

interface CertificateOptions {
  readonly dir: string
  readonly days?: number
  readonly hosts?: string
}

export const addCertificate: AddCommand = (program, context, finish) => {
  const certificate = program
    .command('certificate')
    .description('create TLS certificates for a cluster')
    .addHelpText(
      'after',
      examples(
        [
          'quorate certificate authority',
          'once per cluster: create certs/ca.pem and its key, which you must keep private',
        ],
        [
          'quorate certificate node n1 --hosts 10.0.0.1,n1.example',
          'once per node: create certs/n1.pem and certs/n1-key.pem',
        ],
      ),
    )
  addOptions(certificate.command('authority'), 'ten years')
    .description('create a certificate authority; anyone with its key can impersonate every node')
    .action(async (options: CertificateOptions) => {
      finish(
        await report(context, async () => {
          // Imported lazily, so that other commands do not load the certificate libraries.
          const { makeAuthority } = await import('../certificate/files.ts')
          return makeAuthority(options.dir, options.days ?? CA_VALIDITY_DAYS)
        }),
      )
    })
  addOptions(certificate.command('node <name>'), '397 or less, so that no two certificates expire together')
    .description('create or renew the certificate of a node; a running node reloads it')
    .option(
      '--hosts <list>',
      'names and addresses of the node; localhost is always included (default: the hosts in its current certificate)',
    )
    .action(async (name: string, { dir, days, hosts }: CertificateOptions) => {
      finish(
        await report(context, async () => {
          const { makeNodeCertificate } = await import('../certificate/files.ts')
          const given = hosts?.split(/[\s,]+/).filter(Boolean)
          return makeNodeCertificate(dir, parseNodeName(name), given, days, context.err)
        }),
      )
    })
}

/** `days` describes the default of `--days`. */
const addOptions = (command: Command, days: string): Command =>
  command
    .addOption(
      new Option('--dir <dir>', 'directory for certificates and keys')
        .default('certs')
        .argParser(parseDirectory),
    )
    .addOption(
      new Option('--days <count>', `days until the certificate expires (default: ${days})`).argParser(
        integerBetween(1, 36_500),
      ),
    )

/** Prints the files that were written, and the certificate's expiry date as a reminder to renew it. */
const report = (
  context: CliContext,
  make: () => Promise<readonly string[]>,
): ReturnType<typeof reportFailure> =>
  reportFailure(context, { output: 'table' }, async () => {
    const files = await make()
    for (const file of files) context.out(`${file}\n`)
    const [certificate = ''] = files
    const until = new Date(new X509Certificate(readFileSync(certificate)).validTo)
    context.err(`the certificate expires on ${until.toISOString().slice(0, 10)}\n`)
    return exitCodes.done
  })
