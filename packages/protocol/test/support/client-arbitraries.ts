// Random frames between clients and nodes.
import * as fc from 'fast-check'
import {
  type ClientFrame,
  type ClientReply,
  type ClientRequest,
  type CopiedEntry,
  type CopyAnswer,
  type ShardCopyRequest,
  encodeSection,
  encodeValue,
  errorCodes,
  limits,
  type NearNotice,
  type RelaxedRead,
  type ScanSection,
  type ServerFrame,
} from '../../src/index.ts'
import {
  answer,
  bytes,
  clientSection,
  entryClass,
  features,
  group,
  identity,
  key,
  message,
  name,
  natural,
  positive,
  protocolRange,
  shardMap,
  value,
} from './arbitraries.ts'
import { watchNotice, watchRequest } from './watch-arbitraries.ts'

/** Milliseconds, some with a fraction. */
const milliseconds = fc.oneof(natural, fc.double({ min: 0, max: 2 ** 50, noNaN: true }).map(Math.abs))

export const relaxedRead: fc.Arbitrary<RelaxedRead> = fc.oneof(
  fc.constant({ consistency: 'lease' as const }),
  fc.record({ consistency: fc.constant('stale' as const), maxAge: fc.option(milliseconds) }),
)

export const scanSection: fc.Arbitrary<ScanSection> = fc
  .record({
    group,
    slots: fc.integer({ min: 1, max: 255 }).map((byte) => new Uint8Array(2048).fill(byte)),
    prefix: bytes(9),
    behind: fc.option(bytes(9)),
    returns: fc.constantFrom(null, 'keys' as const, 'counts' as const),
    limit: fc.integer({ min: 1, max: limits.scanEntries }),
  })
  .map(({ behind, returns, ...rest }) => ({
    ...rest,
    ...(returns !== null && { returns }),
    after: new Uint8Array(behind === null ? [] : [...rest.prefix, ...behind]),
  }))

const slots = fc.uint8Array({ minLength: 2048, maxLength: 2048 })

const copyRequest: fc.Arbitrary<ShardCopyRequest> = fc.oneof(
  fc.record({ type: fc.constant('begin' as const), group, slots }),
  fc.record({ type: fc.constantFrom('next' as const, 'end' as const), copy: natural }),
  fc.record({ type: fc.constant('raise' as const), group, ahead: fc.nat() }),
)

const copiedEntry: fc.Arbitrary<CopiedEntry> = fc.record({
  key,
  value: value.map(encodeValue),
  version: positive,
  expiresAt: natural,
  pinned: fc.boolean(),
  entryClass,
})

const copyAnswer: fc.Arbitrary<CopyAnswer> = fc.oneof(
  fc.record({
    type: fc.constant('begun' as const),
    copy: natural,
    index: fc.nat(),
    clock: fc.nat(),
    lastVersion: natural,
    slots,
    count: natural,
    bytes: natural,
  }),
  fc.record({
    type: fc.constant('entries' as const),
    entries: fc.array(copiedEntry, { maxLength: 5 }),
    isLast: fc.boolean(),
  }),
  fc.constant({ type: 'ended' as const }),
  fc.record({ type: fc.constant('raised' as const), lastVersion: natural, clock: fc.nat() }),
  fc.record({
    type: fc.constant('refused' as const),
    code: fc.constantFrom(...errorCodes),
    leader: fc.option(name),
    message,
  }),
)

const nearRead: fc.Arbitrary<ClientRequest> = fc
  .tuple(
    fc.record({ requestId: natural, group, how: fc.option(relaxedRead), wantsTracking: fc.boolean() }),
    fc.array(fc.tuple(key, natural), { minLength: 1, maxLength: 5 }),
  )
  .map(([{ requestId, how, wantsTracking, ...rest }, known]) => ({
    type: 'read',
    requestId,
    ...(how === null ? {} : { how }),
    section: { ...rest, keys: known.map(([one]) => one) },
    near: {
      versions: known.map(([, version]) => version),
      wantsTracking: wantsTracking && how?.consistency === 'lease',
    },
  }))

const headerRead: fc.Arbitrary<ClientRequest> = fc
  .tuple(
    natural,
    fc.option(relaxedRead),
    fc.record({ group, keys: fc.array(key, { minLength: 1, maxLength: 5 }) }),
  )
  .map(([requestId, how, section]) => ({
    type: 'read',
    requestId,
    ...(how === null ? {} : { how }),
    section,
    isHeaderRead: true,
  }))

const notice: fc.Arbitrary<NearNotice> = fc.oneof(
  fc.record({
    type: fc.constant('invalidation' as const),
    number: positive,
    holder: positive,
    key: fc.option(key),
  }),
  fc.record({
    type: fc.constant('renewed' as const),
    renewal: positive,
    holder: positive,
    leaderTime: natural,
  }),
)

export const clientFrame: fc.Arbitrary<ClientFrame> = fc.oneof(
  watchRequest,
  fc.oneof(
    fc.record({ type: fc.constant('renew' as const), renewal: positive, reads: natural }),
    fc.record({ type: fc.constant('invalidationAck' as const), upTo: positive }),
    fc.record({ type: fc.constant('release' as const), holders: fc.array(positive, { maxLength: 5 }) }),
  ),
  fc.record({ type: fc.constant('copy' as const), requestId: natural, request: copyRequest }),
  fc.record({ type: fc.constant('history' as const), requestId: natural, first: natural }),
  fc.record({
    type: fc.constant('readCorrection' as const),
    falseHits: natural,
    falseMisses: natural,
    unseenMisses: natural,
  }),
  fc
    .tuple(protocolRange, fc.option(identity), features)
    .map(([range, clusterId, bits]) => ({ type: 'hello' as const, ...range, clusterId, features: bits })),
  fc.record({ type: fc.constant('status' as const), requestId: natural }),
  fc.record({ type: fc.constant('operate' as const), requestId: natural, json: fc.string() }),
  fc.record({
    type: fc.constant('admin' as const),
    requestId: natural,
    request: fc.oneof(
      fc.record({ action: fc.constant('assign' as const), group, nodes: fc.array(name, { maxLength: 5 }) }),
      fc.record({ action: fc.constant('cancel' as const), group, change: natural }),
      fc.record({ action: fc.constant('remove' as const), node: name }),
    ),
  }),
  fc.record({
    type: fc.constant('requests' as const),
    mapEpoch: natural,
    requests: fc.array(
      fc.oneof(
        fc.record({
          type: fc.constant('write' as const),
          requestId: natural,
          group,
          section: clientSection.map(encodeSection),
        }),
        fc.record({
          type: fc.constant('read' as const),
          requestId: natural,
          section: fc.record({ group, keys: fc.array(key, { minLength: 1, maxLength: 5 }) }),
        }),
        fc.record({
          type: fc.constant('read' as const),
          requestId: natural,
          how: relaxedRead,
          section: fc.record({ group, keys: fc.array(key, { minLength: 1, maxLength: 5 }) }),
        }),
        fc.record({ type: fc.constant('scan' as const), requestId: natural, section: scanSection }),
        nearRead,
        headerRead,
      ),
      { maxLength: 5 },
    ),
  }),
)

export const reply: fc.Arbitrary<ClientReply> = fc.oneof(
  fc
    .tuple(natural, natural, positive, fc.array(fc.tuple(answer, fc.boolean()), { maxLength: 5 }))
    .map(([requestId, leaderTime, holder, given]) => ({
      type: 'answers' as const,
      requestId,
      leaderTime,
      answers: given.map(([one]) => one),
      grant: { holder, keys: given.map(([, isGranted]) => isGranted) },
    })),
  fc.record({
    type: fc.constant('answers' as const),
    requestId: natural,
    leaderTime: natural,
    answers: fc.array(answer, { maxLength: 5 }),
  }),
  fc.record({
    type: fc.constant('answers' as const),
    requestId: natural,
    leaderTime: natural,
    answers: fc.array(answer, { maxLength: 5 }),
    age: fc.option(milliseconds),
  }),
  fc.record({
    type: fc.constantFrom('refused' as const, 'open' as const),
    requestId: natural,
    code: fc.constantFrom(...errorCodes),
    leader: fc.option(name),
  }),
  fc.record({
    type: fc.constant('refused' as const),
    requestId: natural,
    code: fc.constantFrom(...errorCodes),
    leader: fc.option(name),
    leaderTime: natural,
  }),
)

const grants = fc.array(fc.record({ session: fc.record({ group, version: natural }), seal: identity }), {
  maxLength: 5,
})

export const serverFrame: fc.Arbitrary<ServerFrame> = fc.oneof(
  { weight: 2, arbitrary: watchNotice },
  {
    weight: 2,
    arbitrary: fc.record({ type: fc.constant('copied' as const), requestId: natural, answer: copyAnswer }),
  },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('grants' as const), grants }) },
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('replies' as const),
      mapEpoch: natural,
      replies: fc.array(fc.oneof({ weight: 3, arbitrary: reply }, { weight: 1, arbitrary: notice }), {
        maxLength: 5,
      }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('welcome' as const),
      protocol: positive,
      clusterId: identity,
      node: name,
      boot: natural,
      features,
      map: shardMap,
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('unwelcome' as const),
      code: fc.constantFrom(...errorCodes),
      message,
    }),
  },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('map' as const), map: shardMap }) },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('admin' as const),
      requestId: natural,
      change: fc.option(positive),
      reason: message,
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('operated' as const), requestId: natural, json: fc.string() }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('status' as const), requestId: natural, json: fc.json() }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('hints' as const),
      hints: fc.array(
        fc.record({
          from: group,
          to: group,
          leader: fc.option(name),
          slots: fc.array(fc.nat(limits.slots - 1), { maxLength: 5 }),
        }),
        { maxLength: 3 },
      ),
    }),
  },
)
