// Runs the recipe of docs/guide/observing.md, "OpenTelemetry", as it stands in the page, against the real SDK.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { context, type ContextManager, SpanStatusCode, trace } from '@opentelemetry/api'
import {
  InMemorySpanExporter,
  TracerProvider,
  type ReadableSpan,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace'
import { slotOf } from '@quorate/protocol'
import { createTestCache } from '@quorate/testing'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const harness = path.resolve(import.meta.dirname, '../..')
const exporter = new InMemorySpanExporter()
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] })

beforeAll(async () => {
  const page = readFileSync(path.join(harness, '../../docs/guide/observing.md'), 'utf8')
  const [, recipe = ''] = /^```mjs\n(.*?)^```$/ms.exec(page) ?? []
  // The file lies in the package, so that it finds the libraries.
  const parent = path.join(harness, 'node_modules/.cache')
  mkdirSync(parent, { recursive: true })
  const directory = mkdtempSync(path.join(parent, 'recipe-'))
  const file = path.join(directory, 'quorate-spans.mjs')
  writeFileSync(file, recipe)
  const { contextManager } = (await import(pathToFileURL(file).href)) as { contextManager: ContextManager }
  rmSync(directory, { recursive: true })
  // The recipe must work with the SDKs before 2.11, which lack this method.
  Object.assign(contextManager, { attach: undefined })
  context.setGlobalContextManager(contextManager.enable())
  trace.setGlobalTracerProvider(provider)
})
afterAll(() => provider.shutdown())

async function open() {
  const cache = await createTestCache({ timeout: '60s' })
  onTestFinished(() => cache.close())
  exporter.reset()
  return cache
}

function inSpan<T>(name: string, work: () => Promise<T>): Promise<T> {
  return trace.getTracer('application').startActiveSpan(name, (span) => work().finally(() => span.end()))
}

function childrenOf(parent: ReadableSpan | undefined): ReadableSpan[] {
  return exporter
    .getFinishedSpans()
    .filter((span) => span.parentSpanContext?.spanId === parent?.spanContext().spanId)
}

const named = (name: string): ReadableSpan | undefined =>
  exporter.getFinishedSpans().find((span) => span.name === name)
const msOf = (span: ReadableSpan | undefined): number =>
  span === undefined ? NaN : span.duration[0] * 1e3 + span.duration[1] / 1e6

test('each request gets the span of its own call, whose children are the commands and the query of its loader', async () => {
  const cache = await open()
  const request = (name: string) =>
    inSpan(name, async () => {
      const read = cache.getOrSet(`key ${name}`, () => inSpan('query', () => setImmediate(1)), {
        tags: [name],
      })
      await inSpan('beside', () => read)
      await inSpan('render', () => setImmediate())
    })
  await Promise.all([request('red'), request('blue')])
  expect(
    childrenOf(undefined)
      .map(({ name }) => name)
      .toSorted(),
  ).toEqual(['blue', 'red'])
  for (const [own, other] of [
    ['red', 'blue'],
    ['blue', 'red'],
  ] as const) {
    const [call, ...rest] = childrenOf(named(own))
    expect(rest.map(({ name }) => name)).toEqual(['beside', 'render'])
    expect(call).toMatchObject({
      name: 'call getOrSet',
      attributes: { 'db.system.name': 'quorate', 'quorate.outcome': 'loaded' },
      status: { code: SpanStatusCode.UNSET },
    })
    const children = childrenOf(call)
    expect(children.map(({ name }) => name)).toEqual(
      expect.arrayContaining(['command get', 'command set', 'query']),
    )
    const slots = children.map(({ attributes }) => attributes['quorate.slot'])
    expect(slots).toContain(slotOf(Buffer.from(`key ${own}`)))
    expect(slots).not.toContain(slotOf(Buffer.from(`key ${other}`)))
    for (const span of [call, ...children]) expect(span?.attributes['quorate.key']).toBeUndefined()
  }
})

test('the waits for a slow loader and for a lock lie within the spans of their calls', async () => {
  const cache = await open()
  const other = await cache.connect({ timeout: '60s' })
  const held = await other.lock('job')
  let finish: ((value: number) => void) | undefined
  const loading = other.getOrSet('key', () => new Promise<number>((resolve) => void (finish = resolve)))
  await cache.advanceTime(0)
  const request = inSpan('request', () =>
    Promise.all([cache.getOrSet('key', () => 2), cache.lock('job', () => 1)]),
  )
  await inSpan('slow', () => cache.advanceTime('1s'))
  finish?.(1)
  await Promise.all([loading, held.release(), request])
  const calls = childrenOf(named('request')).toSorted((one, two) => one.name.localeCompare(two.name))
  expect(calls).toMatchObject([
    { name: 'call getOrSet', attributes: { 'quorate.outcome': 'waited' } },
    { name: 'call lock', attributes: { 'quorate.outcome': 'waited' } },
  ])
  for (const call of calls) expect(msOf(call)).toBeGreaterThanOrEqual(msOf(named('slow')))
  expect(calls[1]?.attributes['quorate.wait_ms']).toBeGreaterThanOrEqual(1_000)
})

test('a failed call and its failed command are marked as errors', async () => {
  const cache = await open()
  await expect(cache.getOrSet('key', () => Promise.reject(new RangeError('no')))).rejects.toThrow('no')
  await cache.goAway()
  await expect(cache.incr('n')).rejects.toThrow('away')
  expect(named('call getOrSet')).toMatchObject({
    status: { code: SpanStatusCode.ERROR },
    attributes: { 'error.type': 'RangeError' },
  })
  const failed = {
    status: { code: SpanStatusCode.ERROR, message: 'not sent, because the test cache is away' },
    attributes: { 'error.type': 'CANNOT_CONNECT', 'quorate.outcome': 'not-done' },
  }
  expect([named('call incr'), ...childrenOf(named('call incr'))]).toMatchObject([failed, failed])
})
