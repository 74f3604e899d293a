// This release stores no new kind of entry.
export * from '../../81f21308/data/features.mjs'
