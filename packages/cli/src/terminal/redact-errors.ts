// Hides the secrets in URLs that the user has passed. Commander, the hints and the file system all repeat an argument in their errors.
import { redactAddress } from '@quorate/runtime'
import type { CliContext } from '../context.ts'

/** The forms in which an address carries a secret. Keys such as `user:ada@example.com` or `https://shop/?page=2` have none of them. */
const secretForms = [
  /^(?:quorate|redis|valkey)s?:\/\/.*(?:[?#;=]|[:/][\w-]{20,}$)/is,
  /:\/\/.*@|@[^@]*:\d/s,
  /^[^/]*:\d+\/?[?#;].*=/s,
  /[?#&;,][\w-]*(?:token|pass\w*|pwd|secret|auth)=/i,
]

/** Returns a context whose standard error shows no such argument or variable in full. */
export function redactErrors(
  context: CliContext,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
): CliContext {
  const variables = Object.entries(environment).flatMap(([name, value = '']) =>
    name.startsWith('QUORATE_') ? [value] : [],
  )
  const addresses = [...args, ...variables]
    .map((word) => word.trim().replaceAll(/^--[\w-]+=|^["']|["']$/g, ''))
    .filter((word) => secretForms.some((form) => form.test(word)))
  if (addresses.length === 0) return context
  const redact = (text: string): string =>
    addresses.reduce((shown, address) => shown.replaceAll(address, () => redactAddress(address)), text)
  return { ...context, err: (text) => context.err(redact(text)) }
}
