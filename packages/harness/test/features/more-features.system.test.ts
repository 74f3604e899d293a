// The columns of the feature table that run in the long tier (README.md).
import { moreColumns } from './columns/index.ts'
import { testColumns } from './table.ts'

testColumns(moreColumns)
