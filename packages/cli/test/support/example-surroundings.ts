/** Declares what the examples of the guides take from the reader's program. Give each name its real type: `any` would hide mistakes. */
export const surroundings = `
import type { Cache } from 'quorate'

declare global {
  const cache: Cache
  var quorate: Promise<Cache> | undefined
}
`

/**
 * Declares the database libraries, which the workspace lacks, as far as the examples use them. `npm run rows` compiles the same examples
 * against the real libraries.
 */
export const foreignModules = `
declare module 'pg' {
  export class Pool {
    // These are the columns that the example reads. The real rows are untyped.
    query(text: string, values?: unknown[]): Promise<{ rows: { warranty: { toPostgres(): string }; picture: Buffer }[] }>
    end(): Promise<void>
  }
}
declare module 'postgres-interval' {
  export default function Interval(text: string): { toPostgres(): string }
}
declare module 'postgres' {
  type Query = (text: TemplateStringsArray) => PromiseLike<Record<string, any>[]>
  export default function postgres(): Query & { end(): Promise<void> }
}
declare module 'drizzle-orm/pg-core' {
  export function integer(): number
  export function numeric(): string
  export function timestamp(options: { withTimezone: boolean }): Date
  export function pgTable<Row>(name: string, columns: Row): { row: Row }
}
declare module 'drizzle-orm/node-postgres' {
  type Select = { from<Row>(table: { row: Row }): PromiseLike<Row[]> }
  export function drizzle(options: { client: import('pg').Pool }): { select(): Select }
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
    constructor(options: { adapter: object })
    products: { findUniqueOrThrow(query: object): PromiseLike<{ price: Prisma.Decimal }> }
    $disconnect(): Promise<void>
  }
}
declare module 'mongoose' {
  export namespace Types {
    class ObjectId {
      constructor(hex?: string)
    }
  }
  export class Schema {
    constructor(fields: object)
  }
  interface Model {
    create(fields: object): Promise<{ _id: Types.ObjectId }>
    findById(id: Types.ObjectId): { select(fields: string): { lean(): PromiseLike<object | null> } }
  }
  export function model(name: string, schema: Schema): Model
  export function connect(uri: string): Promise<unknown>
  export function disconnect(): Promise<void>
}
declare module 'sequelize' {
  export const DataTypes: { TEXT: object; DATE: object }
  type Row = { get(options: { plain: true }): object }
  export class Sequelize {
    constructor(options: object)
    define(name: string, fields: object, options: object): { findByPk(id: number): Promise<Row | null> }
    close(): Promise<void>
  }
}
`
