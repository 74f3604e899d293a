// Reads the settings of a `connect` without a target from the variables that the command line uses (docs/guide/client.md, "Environment").
import { readFileSync } from 'node:fs'
import { limits } from '@quorate/protocol'
import { decodeText, lowercaseUnit, messageOf } from '@quorate/runtime'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { type Duration, checkedDuration } from '../api/duration.ts'
import type { ConnectOptions } from '../api/options.ts'
import { type ConnectTarget, parseTarget } from './target.ts'

const DEFAULT_PORT = 7400
/** All three nodes of `quorate dev`, because any of them may be down. */
const DEV_ENDPOINTS = '127.0.0.1:7400,127.0.0.1:7401,127.0.0.1:7402'

type Environment = Readonly<Record<string, string | undefined>>

/**
 * Returns the target, and the options completed from the environment. An option takes precedence over its variables.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function fromEnvironment(
  environment: Environment,
  options: ConnectOptions<Duration>,
): [ConnectTarget, ConnectOptions<Duration>] {
  const target = targetOf(environment)
  const tls = options.tls ?? tlsOf(environment, target)
  const token = options.token ?? tokenOf(environment)
  const timeout = options.timeout ?? timeoutOf(environment)
  return [
    target,
    { ...options, timeout, ...(tls !== undefined && { tls }), ...(token !== undefined && { token }) },
  ]
}

function targetOf(environment: Environment): ConnectTarget {
  try {
    return parseTarget(variable(environment, 'QUORATE_ENDPOINTS') ?? DEV_ENDPOINTS, DEFAULT_PORT)
  } catch (error) {
    throw argumentInvalid(`QUORATE_ENDPOINTS: ${messageOf(error)}`)
  }
}

function tlsOf(environment: Environment, { isSecure }: ConnectTarget): ConnectOptions['tls'] {
  const ca = variable(environment, 'QUORATE_TLS_CA')
  if (ca !== undefined) return { ca }
  const isTrusted = /^(?:true|yes|on|1)$/i.test(variable(environment, 'QUORATE_INSECURE_NETWORK') ?? '')
  return isTrusted && !isSecure ? false : undefined
}

function tokenOf(environment: Environment): string | undefined {
  const file = variable(environment, 'QUORATE_TOKEN_FILE')
  if (file === undefined) return variable(environment, 'QUORATE_TOKEN')
  try {
    return decodeText(readFileSync(file)).trim()
  } catch (error) {
    throw argumentInvalid(`QUORATE_TOKEN_FILE: ${messageOf(error)}`)
  }
}

function timeoutOf(environment: Environment): number {
  const text = variable(environment, 'QUORATE_TIMEOUT')
  if (text === undefined) return limits.operationTimeoutMsDefault
  return checkedDuration(lowercaseUnit(text) as Duration, 'QUORATE_TIMEOUT', 1, limits.operationTimeoutMsMax)
}

/** Removes the line end and the quotes that Docker's environment files leave in a value. An empty variable counts as not set. */
function variable(environment: Environment, name: string): string | undefined {
  const text = environment[name]?.trim().replace(/^(["'])(.*)\1$/s, '$2')
  return text === '' ? undefined : text
}
