// Finalizes the upgrade of a `quorate dev` cluster at its start, because a developer expects a new release's features at once.
import { featureLevelsOf, listNodes, NEXT_UPGRADE_HELD } from '@quorate/inspection'
import type { CliContext, ConnectAccess } from '../context.ts'

const TIMEOUT_MS = 10_000

/** `holds` is the flag `--hold-upgrade`. The cluster stores the hold, so it lasts until `quorate finalize-upgrade`. */
export async function finalizeOrHold(
  context: CliContext,
  addresses: readonly string[],
  access: ConnectAccess,
  holds: boolean,
): Promise<void> {
  const call = { timeout: TIMEOUT_MS, signal: context.signal }
  const cache = await context.connect(addresses, { ...call, ...access })
  try {
    if (holds) await cache.admin.apply({ holdUpgrade: true }, call)
    const { current, newest, older, unreachable, isHeld } = featureLevelsOf(
      listNodes(await cache.status(call)),
    )
    if (holds && current >= newest) context.err(`${NEXT_UPGRADE_HELD}\n`)
    if (current >= newest || older.length + unreachable.length > 0) return
    if (holds || isHeld)
      return context.err(`the cluster stays at level ${current} until you run: quorate finalize-upgrade\n`)
    await cache.admin.apply({ level: newest }, call)
    context.err(
      `the cluster's level has risen from ${current} to ${newest}, so older versions cannot run it any more\n`,
    )
  } finally {
    await cache.close()
  }
}
