/** Declares what the examples of the guides take from the reader's program. Give each name its real type: `any` would hide mistakes. */
export const surroundings = `
import type { Cache } from 'quorate'

declare global {
  const cache: Cache
  const dataDirectory: string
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
declare module '@prisma/client/runtime/client' {
  export class Decimal {
    constructor(text: string)
    times(factor: number): Decimal
    toFixed(digits: number): string
  }
}
declare module 'mongoose' {
  export namespace Types {
    class ObjectId {
      constructor(hex?: string)
      equals(other: ObjectId): boolean
    }
  }
  export class Schema {
    constructor(fields: object)
  }
  class Document {
    static hydrate(fields: object): Document
    _id: Types.ObjectId
    toObject(): object
  }
  export function model(name: string, schema: Schema): typeof Document
}
declare module 'sequelize' {
  export const DataTypes: { TEXT: object; DATE: object }
  export class Sequelize {
    constructor(options: object)
    define(name: string, fields: object, options: object): { findByPk(id: number): Promise<object | null> }
    close(): Promise<void>
  }
}
`
