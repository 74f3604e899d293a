// Parses the names of `--allow-host`.
import { InvalidArgumentError } from 'commander'
import { hostOf, WILDCARD } from '@quorate/server'

/** Parses a name such as `cache1.example.com`, `.example.com` for all its subdomains, or `*` for any name. A port is ignored. */
function parseHostName(text: string): string {
  if (text === WILDCARD) return text
  const name = hostOf(text.replace(/^\*\./, '.'))
  if (name === null || !/^(?:\.?[\w-]+(?:\.[\w-]+)*|\[[\da-f:]+\])$/.test(name))
    throw new InvalidArgumentError(
      `"${text}" is not valid. Use a host name, .domain for all its subdomains, or *.`,
    )
  return name
}

export const parseHostNames = (text: string): string[] =>
  text.split(',').map((name) => parseHostName(name.trim()))
