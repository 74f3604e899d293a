// How a command proves its rights to a cluster, and whom it believes to be the cluster.
import { readFileSync } from 'node:fs'
import process from 'node:process'
import { decodeText, messageOf } from '@quorate/runtime'
import { type Command, Option } from 'commander'
import { parseDirectory } from './arguments.ts'
import { UsageError } from './exit-code.ts'

export interface AccessFlags {
  readonly tlsCa?: string
  readonly tokenFile?: string
}

/** A part of the options of `connect`. */
export interface Access {
  readonly tls?: { readonly ca?: string } | false
  readonly token?: string
}

export function addAccessOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--tls-ca <file>', 'connect over TLS and trust this certificate authority')
        .env('QUORATE_TLS_CA')
        .argParser(parseDirectory),
    )
    .addOption(
      new Option('--token-file <file>', 'read your token from this file instead of QUORATE_TOKEN')
        .env('QUORATE_TOKEN_FILE')
        .argParser(parseDirectory),
    )
}

/** Returns true if one of them says `quorates://`. */
export const requiresTls = (endpoints: readonly string[]): boolean =>
  endpoints.some((endpoint) => /^\s*quorates:/i.test(endpoint))

/** Reads the token. It is no argument, as every user of a machine sees those. @throws UsageError for a file that cannot be read. */
export function resolveAccess({ tlsCa, tokenFile }: AccessFlags, endpoints: readonly string[] = []): Access {
  const token = tokenFile === undefined ? process.env['QUORATE_TOKEN'] : readTokenFile(tokenFile)
  const tls =
    tlsCa !== undefined
      ? { ca: tlsCa }
      : trustsNetwork() && !requiresTls(endpoints)
        ? (false as const)
        : undefined
  return {
    ...(tls === undefined ? {} : { tls }),
    ...(token === undefined ? {} : { token }),
  }
}

/** @throws UsageError for endpoints with a token: they would show it. */
export function rejectTokenInEndpoints(endpoints: readonly string[]): void {
  if (endpoints.some((endpoint) => endpoint.includes('@')))
    throw new UsageError(
      'the endpoints contain a token, which would be visible to every user of this machine',
      'pass the token in QUORATE_TOKEN or with --token-file',
    )
}

/** Whoever runs nodes with that variable has said that the network is trusted. */
const trustsNetwork = (): boolean =>
  /^(?:true|yes|on|1)$/i.test(process.env['QUORATE_INSECURE_NETWORK'] ?? '')

function readTokenFile(file: string): string {
  try {
    return decodeText(readFileSync(file)).trim()
  } catch (error) {
    throw new UsageError(`cannot read the token: ${messageOf(error)}`)
  }
}
