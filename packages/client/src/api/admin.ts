// The admin API, for inspecting a cluster, previewing moves and making changes.
import type { ClusterView, Copies, PlanChange, Right } from '@quorate/protocol'
import type { Duration } from './duration.ts'
import type { OperationOptions } from './options.ts'

/** Options of the methods of {@link Admin}. */
export type AdminOptions<Time extends Duration = number> = Pick<OperationOptions<Time>, 'timeout' | 'signal'>

/** Options of {@link Admin.apply}. */
export interface ApplyOptions<Time extends Duration = number> extends AdminOptions<Time> {
  /** Allows `redis.standalone: true` in an older cluster that holds keys. No key moves, so the plain port no longer shows its old keys. */
  readonly force?: boolean | undefined
  /** The `basis` of the view that you planned the change with. If the cluster has changed since, the call rejects with `STALE`. */
  readonly basis?: string | undefined
}

/** A token's rights. */
export interface Grant {
  /** `read` allows reading entries, `write` changing them, and `admin` changing the cluster and its tokens. No right includes another. */
  readonly rights: readonly Right[]
  /** Limits `read` and `write` to keys that begin with one of these prefixes. Default: all keys. */
  readonly prefixes?: readonly string[]
}

/** Options of {@link Admin.settled}. */
export interface SettledOptions<Time extends Duration = number> {
  /** Ends the wait with `ABORTED`. The moves continue. */
  readonly signal?: AbortSignal
  /** How long to wait. Default: as long as it takes. */
  readonly timeout?: Time | undefined
  /** Receives the current view about twice a second. Its `underWay` and `next` list the remaining moves. */
  readonly onProgress?: ((view: ClusterView) => void) | undefined
}

/**
 * Changes where a cluster keeps its data. Nodes are identified by name. A promise resolves once the change is accepted; replicas move
 * afterwards, and `settled` waits for them.
 *
 * Methods reject with a `QuorateError` (docs/guide/errors.md). After `UNKNOWN_NODE`, `UNKNOWN_SHARD`, `UNSAFE`, `STALE`, `MIXED_VERSIONS`
 * and `NOT_ALLOWED`, nothing has changed. If an answer is lost, the client does not send the change again: the outcome is `unknown`, and
 * `view` shows whether the change happened.
 */
export interface Admin {
  /** Resolves with the cluster's nodes, its settings, and its running and planned moves. */
  view(options?: AdminOptions<Duration>): Promise<ClusterView>
  /** Previews `change` without making it. `next` of the result lists the moves that the change would cause. */
  plan(change?: PlanChange, options?: Omit<ApplyOptions<Duration>, 'basis'>): Promise<ClusterView>
  /** Makes the change. If you pass a `basis`, the change is made only if the cluster still matches that view. */
  apply(change: PlanChange, options?: ApplyOptions<Duration>): Promise<ClusterView>
  /** Moves all replicas away from a node, and keeps it empty until `undrain`. */
  drain(node: string, options?: AdminOptions<Duration>): Promise<ClusterView>
  /** Lets a drained node host replicas again. */
  undrain(node: string, options?: AdminOptions<Duration>): Promise<ClusterView>
  /**
   * Removes a node permanently. Drain the node first, as it must host no shard. For a node that will never return, pass `lost`: the node
   * must then be unreachable, and the cluster abandons its replicas.
   */
  removeNode(
    node: string,
    options?: AdminOptions<Duration> & { readonly lost?: boolean },
  ): Promise<ClusterView>
  /** Sets labels of a node; null removes one. Copies of a shard are spread over the values of `zone` and `host`. */
  label(
    node: string,
    labels: Readonly<Record<string, string | null>>,
    options?: AdminOptions<Duration>,
  ): Promise<ClusterView>
  /** Sets the number of copies of each shard. Three copies survive the loss of one node, and five the loss of two. */
  setCopies(copies: Copies, options?: AdminOptions<Duration>): Promise<ClusterView>
  /** Starts no new moves until `resume`. Running moves finish. */
  pause(options?: AdminOptions<Duration>): Promise<ClusterView>
  /** Lets moves begin again after `pause`. */
  resume(options?: AdminOptions<Duration>): Promise<ClusterView>
  /** Drops the moves that you ordered, and undoes the running ones where still possible. Automatic moves continue; `pause` stops those. */
  cancel(options?: AdminOptions<Duration>): Promise<ClusterView>
  /**
   * Transfers a shard's leadership to `node`, which must have a copy. The default is the node best suited to lead. The transfer finishes
   * shortly after the promise resolves, and clients wait meanwhile; `health` shows the new leader.
   */
  transferLeader(shard: number, node?: string, options?: AdminOptions<Duration>): Promise<void>
  /**
   * Creates a token and resolves with its secret, for `connect(url, { token })`. The cluster does not store the secret. If the outcome is
   * `unknown`, revoke the token and create another one.
   */
  createToken(name: string, grant: Grant, options?: AdminOptions<Duration>): Promise<string>
  /** Revokes a token. Connections that use it are closed within a second. */
  revokeToken(name: string, options?: AdminOptions<Duration>): Promise<ClusterView>
  /**
   * Resolves once no move is running or about to start. Check `waits` of the result, because a needed move may be blocked. While moves are
   * paused, it resolves as soon as none is running, and `next` lists the remaining ones. Rejects with `TIMEOUT` or `ABORTED`, or if no node
   * answers for a minute; the moves continue in any case.
   */
  settled(options?: SettledOptions<Duration>): Promise<ClusterView>
}
