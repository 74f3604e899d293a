// Keeps the recent work of each connection of both ports, for operators (docs/internals/node.md, "Clients' work"). No decision of the node
// depends on it.
//
// Connections count as one client if they share token and name, or token and host. The client's address is that of its busiest connection.
import {
  type ClientGroup,
  type ClientIdentity,
  groupKeyOf,
  mergeGroups,
  type ConnectionMeter,
} from '@quorate/protocol'

/** Work loses weight exponentially, and keeps 37 % of it after this long. */
const DECAY_MS = 5_000
/** The estimated work of accepting a connection, so that a loop of connects shows up. */
const CONNECT_US = 200
/** The closed connections of a group are forgotten this long after the last close, so that a client that has left hides no other. */
const CLOSED_MS = 3_000
/** Beyond this many groups of closed connections, the less busy half is forgotten. */
export const CLOSED_GROUPS_MAX = 256
/** The status lists this many groups, and reuses the list for this long, because any client can ask for it in a loop. */
const BUSIEST = { groups: 16, reusedMs: 1_000 }

/** The time of the last tick, in monotonic ms. */
interface TickTime {
  now: number
}

class RecentWork {
  readonly #time: TickTime
  /** The weighted sum of all work, as of `#at`. */
  #us = 0
  #at: number

  constructor(time: TickTime) {
    this.#time = time
    this.#at = time.now
  }

  get us(): number {
    return this.#us * Math.exp((this.#at - this.#time.now) / DECAY_MS)
  }

  get msPerSecond(): number {
    return this.us / DECAY_MS
  }

  add(us: number): void {
    if (this.#at !== this.#time.now) {
      this.#us = this.us
      this.#at = this.#time.now
    }
    this.#us += us
  }
}

/** The time of the last call, and of the last call of any other connection than that one. */
class LastCalls {
  readonly #time: TickTime
  #caller: ConnectionMeter | null = null
  #at: number | null = null
  #otherAt: number | null = null

  constructor(time: TickTime) {
    this.#time = time
  }

  record(caller: ConnectionMeter): void {
    if (caller !== this.#caller) {
      this.#otherAt = this.#at
      this.#caller = caller
    }
    this.#at = this.#time.now
  }

  msAgoExcept(own: ConnectionMeter): number | null {
    const at = own === this.#caller ? this.#otherAt : this.#at
    return at === null ? null : Math.round(this.#time.now - at)
  }
}

class Meter implements ConnectionMeter {
  /** Once the connection has closed, this is the work of all closed connections of its group. */
  work: RecentWork
  readonly #calls: LastCalls
  readonly #closed: (meter: Meter) => void

  constructor(work: RecentWork, calls: LastCalls, closed: (meter: Meter) => void) {
    this.work = work
    this.#calls = calls
    this.#closed = closed
  }

  get workMsPerSecond(): number {
    return rounded(this.work.msPerSecond)
  }

  charge(workUs: number): void {
    this.work.add(workUs)
  }

  recordCall(): void {
    this.#calls.record(this)
  }

  close(): void {
    this.#closed(this)
  }
}

export class ClientMeters {
  readonly #time: TickTime
  readonly #calls: LastCalls
  readonly #open = new Map<Meter, () => ClientIdentity>()
  /** By the key of their group. */
  #closed = new Map<
    string,
    { readonly identity: ClientIdentity; readonly work: RecentWork; readonly at: number }
  >()
  #busiest: { readonly at: number; readonly groups: readonly ClientGroup[] } | null = null

  constructor(now: number) {
    this.#time = { now }
    this.#calls = new LastCalls(this.#time)
  }

  /** The recent work of all clients. */
  get workMsPerSecond(): number {
    return [...this.#open.keys(), ...this.#closed.values()].reduce(
      (sum, { work }) => sum + work.msPerSecond,
      0,
    )
  }

  /** The first groups with at least a thousandth of a thread. */
  get busiest(): readonly ClientGroup[] {
    const { now } = this.#time
    if (this.#busiest === null || now - this.#busiest.at >= BUSIEST.reusedMs) {
      const busy = this.groups().filter(({ workMsPerSecond }) => workMsPerSecond >= 1)
      this.#busiest = { at: now, groups: busy.slice(0, BUSIEST.groups) }
    }
    return this.#busiest.groups
  }

  open(identify: () => ClientIdentity): ConnectionMeter {
    const meter = new Meter(new RecentWork(this.#time), this.#calls, this.#close)
    meter.charge(CONNECT_US)
    this.#open.set(meter, identify)
    return meter
  }

  /** Returns the time since any connection but `own` made a call, even one that has closed since. Null if none has. */
  othersCalledMsAgo(own: ConnectionMeter): number | null {
    return this.#calls.msAgoExcept(own)
  }

  /** Returns the groups that have connections or recent work, the busiest first. */
  groups(): ClientGroup[] {
    return mergeGroups([
      ...[...this.#open].map(([{ work }, identify]) => partOf(identify(), 1, work)),
      ...[...this.#closed.values()].map(({ identity, work }) => partOf(identity, 0, work)),
    ])
      .map((group) => Object.assign(group, { workMsPerSecond: rounded(group.workMsPerSecond) }))
      .filter(({ connections, workMsPerSecond }) => connections > 0 || workMsPerSecond > 0)
  }

  tick(now: number): void {
    this.#time.now = now
    for (const [key, { at }] of this.#closed) if (now - at >= CLOSED_MS) this.#closed.delete(key)
  }

  /** The work stays with the group, because a client that times out or is disconnected often comes back on a new connection. */
  readonly #close = (meter: Meter): void => {
    const identity = this.#open.get(meter)?.()
    if (identity === undefined) return
    this.#open.delete(meter)
    const key = groupKeyOf(partOf(identity, 0, meter.work))
    const group = this.#closed.get(key) ?? { identity, work: new RecentWork(this.#time) }
    const busiest = meter.work.us > group.work.us ? identity : group.identity
    this.#closed.set(key, { identity: busiest, work: group.work, at: this.#time.now })
    group.work.add(meter.work.us)
    meter.work = group.work
    if (this.#closed.size <= CLOSED_GROUPS_MAX) return
    const byWork = [...this.#closed].toSorted(([, one], [, other]) => other.work.us - one.work.us)
    this.#closed = new Map(byWork.slice(0, CLOSED_GROUPS_MAX / 2))
  }
}

/** Applications often number their connections, so names that differ only in numbers count as one. */
function partOf(
  { protocol, address, token, name, link }: ClientIdentity,
  connections: number,
  work: RecentWork,
): ClientGroup {
  const pattern = name?.replaceAll(/\d+/g, '*') ?? null
  return { protocol, address, token, name: pattern, link, connections, workMsPerSecond: work.msPerSecond }
}

const rounded = (value: number): number => Math.round(value * 100) / 100
