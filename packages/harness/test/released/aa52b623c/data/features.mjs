// This release stores no new kind of entry.
export * from '../../8d0eb5393/data/features.mjs'
