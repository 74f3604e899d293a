/** Declares what the examples of the guides take from the reader's program. Give each name its real type: `any` would hide mistakes. */
export const surroundings = `
import type { Cache, Client } from 'quorate'

declare global {
  const cache: Client
  var quorate: Promise<Cache> | undefined
}
`

/**
 * Declares the libraries that the workspace lacks, as far as the examples use them. The harness's runs `rows` and `production` compile the
 * same examples against the real libraries.
 */
export const foreignModules = `
declare module 'pg' {
  export class Pool {
    constructor(options?: object)
    // These are the columns that the examples read. The real rows are untyped.
    query(text: string, values?: unknown[]): Promise<{ rows: { id: number; maker: number; warranty: { toPostgres(): string }; picture: Buffer }[] }>
    on(event: 'error', listener: (error: Error) => void): this
    end(): Promise<void>
  }
}
declare module 'pino' {
  const pino: { (options: object): object; stdSerializers: { err(error: Error): object } }
  export default pino
}
declare module 'postgres-interval' {
  export default function Interval(text: string): { toPostgres(): string }
}
declare module 'postgres' {
  type Query = (text: TemplateStringsArray) => PromiseLike<Record<string, any>[]>
  export default function postgres(): Query & { end(): Promise<void> }
}
declare module 'drizzle-orm/pg-core' {
  export function text(): string
  export function numeric(): string
  export function timestamp(options: { withTimezone: boolean }): Date
  export function pgTable<Row>(name: string, columns: Row): Row
}
declare module 'drizzle-orm/node-postgres' {
  type Select<Row> = { from(table: object): PromiseLike<Row[]> }
  export function drizzle(options: { client: import('pg').Pool }): { select<Row>(columns: Row): Select<Row> }
}
declare module '@prisma/adapter-pg' {
  export class PrismaPg {
    constructor(options: object)
  }
}
declare module '*/prisma/client.js' {
  export namespace Prisma {
    class Decimal {
      constructor(text: string)
      times(factor: number): Decimal
      toFixed(digits: number): string
    }
  }
  export class PrismaClient {
    constructor(options: { adapter: object; omit: object })
    products: { findUniqueOrThrow(query: object): PromiseLike<{ price: Prisma.Decimal }> }
    $disconnect(): Promise<void>
  }
}
declare module 'mongoose' {
  export class Schema {
    constructor(fields: object, options: object)
  }
  interface Document {
    id: string
    set(fields: object): this
    save(): Promise<this>
  }
  interface Model {
    create(fields: object): Promise<Document>
    findById(id: string): PromiseLike<Document | null>
  }
  export function model(name: string, schema: Schema): Model
  export function connect(uri: string): Promise<unknown>
  export function disconnect(): Promise<void>
}
declare module 'express' {
  interface Request {
    ip: string
    params: Record<string, string>
    body: { price: number }
  }
  interface Response {
    sendStatus(status: number): this
    json(body: unknown): this
  }
  type Handler = (request: Request, response: Response, next: () => void) => unknown
  interface Application {
    set(name: string, value: string): this
    use(handler: Handler): this
    param(name: string, handler: (...args: [...Parameters<Handler>, value: string]) => unknown): this
    get(route: string, ...handlers: Handler[]): this
    put(route: string, ...handlers: Handler[]): this
    listen(port: number, host: string): import('node:http').Server
  }
  const express: { (): Application; json(): Handler }
  export default express
}
declare module 'dataloader' {
  export default class DataLoader<Key, Value> {
    constructor(
      batch: (keys: readonly Key[]) => PromiseLike<Value[]>,
      options: { cache: boolean; batchScheduleFn: (run: () => void) => void },
    )
    load(key: Key): Promise<Value>
  }
}
declare module 'sequelize' {
  export const DataTypes: { TEXT: object }
  type Row = { update(fields: object): Promise<Row> }
  export class Sequelize {
    constructor(options: object)
    define(name: string, fields: object, options: object): { findByPk(id: number): Promise<Row | null> }
    close(): Promise<void>
  }
}
`
