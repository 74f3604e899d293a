// Resolves the token with which a command authenticates, and the CA that it trusts to identify the cluster.
import { readFileSync } from 'node:fs'
import process from 'node:process'
import { decodeText, messageOf } from '@quorate/runtime'
import { type Command, Option } from 'commander'
import { parseDirectory } from '../usage/arguments.ts'
import { UsageError } from '../exit-code.ts'
import type { ConnectAccess } from '../context.ts'

export interface AccessFlags {
  readonly tlsCa?: string
  readonly tokenFile?: string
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

/** Returns true if any endpoint starts with `quorates://`. */
export const requiresTls = (endpoints: readonly string[]): boolean =>
  endpoints.some((endpoint) => /^\s*quorates:/i.test(endpoint))

/**
 * Reads the token from a file or the environment, because command-line arguments are visible to every user of the machine.
 * @throws UsageError if the token file cannot be read.
 */
export function resolveAccess(
  { tlsCa, tokenFile }: AccessFlags,
  endpoints: readonly string[] = [],
): ConnectAccess {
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

/** @throws UsageError if an endpoint contains a token, because other users of the machine could see it. */
export function rejectTokenInEndpoints(endpoints: readonly string[]): void {
  if (endpoints.some((endpoint) => endpoint.includes('@')))
    throw new UsageError(
      'the endpoints contain a token, which would be visible to every user of this machine',
      'pass the token in QUORATE_TOKEN or with --token-file',
    )
}

/** An operator who sets this variable for the nodes has declared the network trusted, so the CLI honours it too. */
const trustsNetwork = (): boolean =>
  /^(?:true|yes|on|1)$/i.test(process.env['QUORATE_INSECURE_NETWORK'] ?? '')

function readTokenFile(file: string): string {
  try {
    return decodeText(readFileSync(file)).trim()
  } catch (error) {
    throw new UsageError(`cannot read the token: ${messageOf(error)}`)
  }
}
